// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/acme/record.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/keys/acme/batch.h"
#include "porcupined/mail/property.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define PREFIX "acme/"

const struct lease_type acme_lease = { .key = "acme-lease", .seconds = 10, .timeout_ms = ACME_CALL_TIMEOUT_MS };

static struct properties site_of(struct mail *mail)
{
	return (struct properties){ .mail = mail, .timeout_ms = ACME_CALL_TIMEOUT_MS };
}

int acme_lease_take(struct lease *lease)
{
	const int ret = lease_read(lease);

	return ret ? ret : lease_take(lease);
}

static int record_collect(const struct store_property *property, void *records)
{
	const char *key = property->key + strlen(PREFIX);
	json_int_t stamp;
	json_t *record;

	if (!strcmp(key, ACME_STAMP) && property->len >= sizeof(stamp)) {
		memcpy(&stamp, property->value, sizeof(stamp));
		record = json_integer(stamp);
	} else {
		record = json_loadb(property->value, property->len, 0, NULL);
	}
	return json_object_set_new(records, key, record) ? -EBADMSG : 0;
}

int acme_records_fetch(struct mail *mail, const json_t *known, json_t **out)
{
	json_auto_t *records = json_object();
	int ret = property_visit(site_of(mail), PREFIX ACME_STAMP, record_collect, records);

	*out = NULL;
	if (ret || acme_number(records, ACME_STAMP) == acme_number(known, ACME_STAMP))
		return ret;
	ret = property_list(site_of(mail), PREFIX, record_collect, records);
	if (!ret)
		*out = keel_take(records);
	return ret;
}

struct update {
	struct store_property_edit edits[ACME_BATCH_NAMES_MAX + 2]; /* with the stamp and the lease */
	char keys[ACME_BATCH_NAMES_MAX][STORE_PROPERTY_KEY_MAX];
	char *texts[ACME_BATCH_NAMES_MAX];
	size_t n;
};

static void update_exit(struct update *update)
{
	for (size_t i = 0; i < KEEL_COUNT(update->texts); i++)
		free(update->texts[i]);
}

static int update_add(struct update *update, const char *key, const json_t *record)
{
	const size_t i = update->n++;
	struct store_property_edit *edit = &update->edits[i];

	keel_assert(i < KEEL_COUNT(update->keys));
	snprintf(update->keys[i], sizeof(update->keys[i]), PREFIX "%s", key);
	*edit = (struct store_property_edit){ { update->keys[i] }, .remove = json_is_null(record) };
	if (edit->remove)
		return 0;
	update->texts[i] = json_dumps(record, JSON_COMPACT);
	if (!update->texts[i])
		return -ENOMEM;
	edit->property.value = update->texts[i];
	edit->property.len = strlen(update->texts[i]);
	return 0;
}

int acme_records_store(struct mail *mail, struct lease *lease, json_t *records)
{
	KEEL_CLEANUP(update_exit) struct update update = { 0 };
	int ret = records ? 0 : -ENOMEM;
	uint8_t stamp[16];
	const char *key;
	json_t *record;

	json_object_foreach(records, key, record)
		if (!ret)
			ret = update_add(&update, key, record);
	arc4random_buf(stamp, sizeof(stamp));
	update.edits[update.n++] = (struct store_property_edit){ { PREFIX ACME_STAMP, stamp, sizeof(stamp) } };
	if (!ret && lease)
		ret = lease_read(lease);
	if (ret)
		return ret;
	if (lease)
		update.edits[update.n++] = lease_renewal(lease);
	ret = property_edit(site_of(mail), update.edits, update.n);
	return ret == -EEXIST || ret == -ESTALE ? -EBUSY : ret;
}

int acme_record_store(struct mail *mail, struct lease *lease, const char *key, json_t *record)
{
	json_auto_t *records = json_pack("{s:O?}", key, record);

	return acme_records_store(mail, lease, records);
}
