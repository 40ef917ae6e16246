# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,mail_local,tests/unit/mail/local.c $(MAIL_SRCS) $(store_SRCS) porcupined/auth/address.c porcupined/auth/srs.c \
	$(patsubst %,tools/lib/keel/%.c,arena buffer cleanup cursor log metric post worker),$(store_PKGS) libevent libidn2 libsystemd,-lunistring))
