# SPDX-License-Identifier: GPL-2.0-or-later
MAIL_USES := $(store_SRCS) porcupined/auth/address.c porcupined/auth/srs.c \
	$(patsubst %,tools/lib/keel/%.c,arena buffer cleanup cursor log metric post worker)
mail_unit = $(eval $(call unit,mail_$(1),tests/unit/mail/$(1).c $(2) $(MAIL_SRCS) $(MAIL_USES),$(store_PKGS) libevent libidn2 libsystemd,-lunistring))
$(call mail_unit,local,)
$(call mail_unit,router,tests/unit/mail/site.c $(ROUTER_SRCS))
$(call mail_unit,hold,tests/unit/mail/site.c $(ROUTER_SRCS))
