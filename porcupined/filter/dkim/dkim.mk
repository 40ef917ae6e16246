# SPDX-License-Identifier: GPL-2.0-or-later
DKIM := $(sources)
$(eval $(call library,dkim,$(DKIM)))
