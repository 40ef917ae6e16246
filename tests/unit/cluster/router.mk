# SPDX-License-Identifier: GPL-2.0-or-later
ROUTER_USES := $(MAIL_SRCS) $(LOCAL_SRCS) $(MAIL_WIRE) $(store_SRCS) porcupined/mail/value/address.c \
	$(patsubst %,tools/lib/keel/%.c,arena assert buffer cleanup cursor disk heap log metric pages post thread worker workqueue)
WRAP_MAIL_read := -Xlinker --wrap=store_account_find -Xlinker --wrap=getrusage
WRAP_MAIL_rename := -Xlinker --wrap=facts_add
$(foreach name,router hold read rename,$(eval $(call unit,mail_$(name),$(patsubst %,tests/unit/cluster/router/%.c,$(name) site) \
	$(ROUTER_SRCS) $(ROUTER_USES),$(store_PKGS) libevent libidn2 libsystemd,$(WRAP_MAIL_$(name)) -lunistring)))
$(eval $(call unit,mail_rows,tests/unit/mail/wire/rows.c \
	$(patsubst %,porcupined/%.c,mail/value/address mail/wire/rows mail/codec mail/value/query) \
	$(patsubst %,tools/lib/keel/%.c,arena assert buffer cleanup cursor log),libcrypto libidn2 libsystemd,-lunistring))
$(eval $(call unit,mail_admission,tests/unit/cluster/router/admission.c porcupined/cluster/router/router_admission.c \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cleanup heap log post thread worker),libevent libsystemd,))
