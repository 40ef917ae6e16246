# SPDX-License-Identifier: GPL-2.0-or-later
ROUTER_SRCS := $(sources)
$(eval $(call library,router,$(ROUTER_SRCS)))
