// SPDX-License-Identifier: GPL-2.0-or-later
/* The users that the last synchronization has skipped. Any node may run one, so the record is the site's. */
#include <errno.h>

#include "porcupined/admin/directory/sync.h"
#include "porcupined/admin/verb.h"
#include "porcupined/admin/web_record.h"

#define SKIPPED_KEY "directory/skipped"
#define SKIPPED_MAX 200
#define TEXT_MAX 500

int provision_skipped_read(struct mail *mail, json_t **causes)
{
	return web_record_read(mail, NULL, SKIPPED_KEY, causes);
}

int sync_skipped_store(const struct sync *sync, const struct plan *plan)
{
	json_auto_t *causes = json_object(), *stored = NULL;
	struct mail *mail = sync->admin->mail;
	size_t n;
	const struct plan_change *skips = plan_changes_get(plan, PLAN_SKIP, &n);
	int ret = provision_skipped_read(mail, &stored);

	for (size_t i = 0; i < n && json_object_size(causes) < SKIPPED_MAX; i++) {
		json_auto_t *subject = skips[i].skips_user ? sync_text_cut(skips[i].address, TEXT_MAX) : NULL;

		if (subject)
			json_object_set_new(causes, json_string_value(subject), sync_text_cut(skips[i].why, TEXT_MAX));
	}
	if (ret || json_equal(causes, stored))
		return ret;
	return web_record_update(mail, NULL, SKIPPED_KEY, web_record_replace, causes);
}
