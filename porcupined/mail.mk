# SPDX-License-Identifier: GPL-2.0-or-later
MAIL_SRCS := $(patsubst %,porcupined/mail/%.c,codec facts local local_command local_direct mail maildrop mirror quota replicated \
	resolve spool)
ROUTER_SRCS := $(patsubst %,porcupined/mail/%.c,request request_submit router rows) \
	$(patsubst %,porcupined/mail/router_%.c,account binding call directory hold link list read remote request resolve \
	serve stream watch)
$(eval $(call library,mail,$(MAIL_SRCS) $(ROUTER_SRCS)))
