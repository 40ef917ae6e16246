# SPDX-License-Identifier: GPL-2.0-or-later
ADMIN := $(patsubst %,porcupined/admin/%.c,alias alias_edit alias_plan backup care domain domain_dkim passwd_file queue script transfer user user_import verb)
ADMIN += $(patsubst %,porcupined/admin/%.c,list list_held list_members)
$(eval $(call library,admin,$(ADMIN)))
