# SPDX-License-Identifier: GPL-2.0-or-later
ADMIN := $(patsubst %,porcupined/admin/%.c,alias backup care domain queue user verb)
$(eval $(call library,admin,$(ADMIN)))
