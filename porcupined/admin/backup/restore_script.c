// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>

#include "porcupined/admin/backup/restore.h"
#include "porcupined/mail/script/script.h"

static int script_add(const struct restore *restore, const struct store_account *account,
		      const struct store_property *script)
{
	struct sieve_error invalid;

	if (restore->selection.dry_run)
		return restore_property_check_absent(restore, account, script->key);
	return script_put(restore->admin->mail, account, script->key + strlen(SCRIPT_KEY_PREFIX), script->value,
			  script->len, SCRIPT_EXCLUSIVE, &invalid);
}

int restore_scripts(struct restore *restore, const struct store_saved_account *saved,
		    const struct store_account *account)
{
	const size_t prefix = strlen(SCRIPT_KEY_PREFIX);

	for (size_t i = 0; i < saved->n_properties; i++) {
		const struct store_property *script = &saved->properties[i];
		int ret;

		if (strncmp(script->key, SCRIPT_KEY_PREFIX, prefix) != 0)
			continue;
		ret = script_add(restore, account, script);
		restore->scripts += !ret;
		if (!ret)
			restore_note(restore, "%s: the script %s is restored, but not active", account->address,
				     script->key + prefix);
		else if (ret == -EMLINK)
			restore_note(restore, "%s: the script %s is not restored: the account has %d scripts",
				     account->address, script->key + prefix, SCRIPT_COUNT_MAX);
		else if (ret != -EEXIST)
			return ret;
	}
	return 0;
}
