# SPDX-License-Identifier: GPL-2.0-or-later
MAIL_SRCS := $(patsubst %,porcupined/mail/%.c,local local_command mail maildrop quota replicated resolve)
$(eval $(call library,mail,$(MAIL_SRCS)))
