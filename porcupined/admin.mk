# SPDX-License-Identifier: GPL-2.0-or-later
ADMIN := $(patsubst %,porcupined/admin/%.c,alias alias_plan backup care domain queue user verb)
$(eval $(call library,admin,$(ADMIN)))
