# SPDX-License-Identifier: GPL-2.0-or-later
HANDOVER_SRCS := $(sources)
$(eval $(call library,handover,$(HANDOVER_SRCS)))
