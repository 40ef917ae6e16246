# SPDX-License-Identifier: GPL-2.0-or-later
MAIL_SRCS := $(patsubst %,porcupined/mail/%.c,codec facts local local_command mail maildrop mirror quota replicated \
	resolve spool)
ROUTER_SRCS := $(patsubst %,porcupined/mail/%.c,request router router_binding router_call router_directory router_hold \
	router_link router_read router_resolve router_serve router_stream router_watch rows)
$(eval $(call library,mail,$(MAIL_SRCS) $(ROUTER_SRCS)))
