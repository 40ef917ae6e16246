# SPDX-License-Identifier: GPL-2.0-or-later
MAIL_SRCS := $(sources)
$(eval $(call library,mail,$(MAIL_SRCS)))
