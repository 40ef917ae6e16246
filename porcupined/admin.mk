# SPDX-License-Identifier: GPL-2.0-or-later
ADMIN := $(patsubst %,porcupined/admin/%.c,alias alias_edit alias_plan backup care domain passwd_file queue script transfer user user_import verb)
$(eval $(call library,admin,$(ADMIN)))
