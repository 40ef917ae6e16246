# SPDX-License-Identifier: GPL-2.0-or-later
ADMIN := $(sources)
$(eval $(call library,admin,$(ADMIN)))
