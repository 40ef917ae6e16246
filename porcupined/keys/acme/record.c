// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/acme/record.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/keys/acme/batch.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define PREFIX "acme/"
#define LEASE_KEY "acme-lease"
#define LEASE_MS 10000

/* ---- properties of the site ---- */

static int site_find(struct mail *mail, struct store_account *site)
{
	struct mail_account find = { { .timeout_ms = ACME_CALL_TIMEOUT_MS }, QUEUE_ADDRESS, site };

	mail_account(mail, &find);
	return find.call.error;
}

static int site_read(struct mail *mail, enum mail_list_kind kind, const char *key,
		     int (*each)(const struct store_property *property, void *arg), void *arg)
{
	struct store_account site;
	struct mail_list list = { .kind = kind, .account = &site, .key = key, .each_property = each, .arg = arg };
	int ret = site_find(mail, &site);

	list.call.timeout_ms = ACME_CALL_TIMEOUT_MS;
	if (!ret) {
		mail_list(mail, &list);
		ret = list.call.error;
	}
	return ret == -ENOENT ? 0 : ret;
}

static int site_update(struct mail *mail, const struct store_property_edit *edits, size_t n)
{
	struct store_account site;
	struct mail_submit update = { .command = MAIL_UPDATE, .account = &site, .properties = edits, .n_properties = n };
	const int ret = site_find(mail, &site);

	if (ret)
		return ret;
	update.call.timeout_ms = ACME_CALL_TIMEOUT_MS;
	mail_submit(mail, &update);
	return update.call.error == -EEXIST || update.call.error == -ESTALE ? -EBUSY : update.call.error;
}

/* ---- the lease ---- */

struct holder {
	uint64_t id, lsn; /* 0: there is none */
};

static int holder_note(const struct store_property *property, void *arg)
{
	struct holder *holder = arg;

	holder->lsn = property->lsn;
	if (property->len == sizeof(holder->id))
		memcpy(&holder->id, property->value, sizeof(holder->id));
	return 0;
}

/* Fills in the edit that takes or renews the lease. */
static int lease_prepare(struct mail *mail, struct acme_lease *lease, struct store_property_edit *edit)
{
	struct holder holder = { 0 };
	const int ret = site_read(mail, MAIL_LIST_PROPERTY, LEASE_KEY, holder_note, &holder);

	if (ret)
		return ret;
	*edit = (struct store_property_edit){ { LEASE_KEY, &lease->id, sizeof(lease->id), .lsn = holder.lsn },
					      holder.lsn ? STORE_IF_SAME : STORE_IF_ABSENT };
	if (holder.id == lease->id)
		return 0;
	/* Another node has had it meanwhile, and may have changed any record. */
	if (lease->held)
		return -EBUSY;
	if (holder.lsn != lease->seen_lsn) {
		lease->seen_lsn = holder.lsn;
		lease->seen_time = mail_now();
	}
	return holder.lsn && mail_now() < lease->seen_time + LEASE_MS ? -EBUSY : 0;
}

void acme_lease_init(struct acme_lease *lease)
{
	*lease = (struct acme_lease){ 0 };
	arc4random_buf(&lease->id, sizeof(lease->id));
}

int acme_lease_take(struct mail *mail, struct acme_lease *lease)
{
	struct store_property_edit edit;
	int ret = lease_prepare(mail, lease, &edit);

	if (!ret)
		ret = site_update(mail, &edit, 1);
	if (!ret)
		lease->held = true;
	return ret;
}

void acme_lease_release(struct mail *mail, struct acme_lease *lease)
{
	struct store_property_edit edit;

	if (lease->held && !lease_prepare(mail, lease, &edit)) {
		edit.remove = true;
		edit.property.len = 0;
		site_update(mail, &edit, 1); /* after a failure, the lease runs out */
	}
	lease->held = false;
}

/* ---- records ---- */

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
	int ret = site_read(mail, MAIL_LIST_PROPERTY, PREFIX ACME_STAMP, record_collect, records);

	*out = NULL;
	if (ret || acme_number(records, ACME_STAMP) == acme_number(known, ACME_STAMP))
		return ret;
	ret = site_read(mail, MAIL_LIST_PROPERTIES, PREFIX, record_collect, records);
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

int acme_records_store(struct mail *mail, struct acme_lease *lease, json_t *records)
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
		ret = lease_prepare(mail, lease, &update.edits[update.n++]);
	if (ret)
		return ret;
	return site_update(mail, update.edits, update.n);
}

int acme_record_store(struct mail *mail, struct acme_lease *lease, const char *key, json_t *record)
{
	json_auto_t *records = json_pack("{s:O?}", key, record);

	return acme_records_store(mail, lease, records);
}
