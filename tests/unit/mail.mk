# SPDX-License-Identifier: GPL-2.0-or-later
MAIL_USES := $(store_SRCS) porcupined/mail/value/address.c \
	$(patsubst %,tools/lib/keel/%.c,arena assert buffer cleanup cursor disk heap log metric pages post thread worker workqueue)
$(eval $(call unit,mail_local,tests/unit/store/local/local.c $(MAIL_SRCS) $(LOCAL_SRCS) $(MAIL_USES),$(store_PKGS) libevent libidn2 libsystemd,\
	-Xlinker --wrap=store_view_alias_find -lunistring))
$(eval $(call unit,mail_resolve,tests/unit/store/local/resolve.c $(MAIL_SRCS) $(LOCAL_SRCS) $(MAIL_USES),$(store_PKGS) libevent libidn2 libsystemd,-lunistring))
$(eval $(call unit,mail_maildrop,tests/unit/store/local/maildrop.c porcupined/store/local/maildrop.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,,))
$(eval $(call unit,mail_fault_gate,tests/unit/mail/fault_gate.c porcupined/mail/fault_gate.c,,-Xlinker --wrap=getrusage))
$(eval $(call unit,mail_page_pool,tests/unit/mail/page_pool.c porcupined/mail/page_pool.c $(patsubst %,tools/lib/keel/%.c,assert buffer pages),,))
