# SPDX-License-Identifier: GPL-2.0-or-later
MAIL_LOCAL := $(patsubst %,porcupined/mail/%.c,local local_command mail maildrop quota)
$(eval $(call unit,mail_local,tests/unit/mail/local.c $(MAIL_LOCAL) $(store_SRCS) porcupined/auth/address.c \
	$(patsubst %,tools/lib/keel/%.c,buffer cleanup cursor log metric post worker),$(store_PKGS) libevent libidn2 libsystemd,-lunistring))
