# SPDX-License-Identifier: GPL-2.0-or-later
OAUTH := $(sources)
$(eval $(call library,oauth,$(OAUTH)))
