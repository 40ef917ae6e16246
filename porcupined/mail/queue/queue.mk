# SPDX-License-Identifier: GPL-2.0-or-later
QUEUE := $(sources)
$(eval $(call library,queue,$(QUEUE)))
