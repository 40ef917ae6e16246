// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/property.h"

#include <errno.h>

#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

/* Each failed attempt means that another change has succeeded. */
#define PROPERTY_ATTEMPTS_MAX 64
#define ACCOUNT_ATTEMPTS_MAX 256 /* a thief's sessions may change the account as fast as they can */

static struct mail_call call_of(const struct properties *properties)
{
	return (struct mail_call){ .timeout_ms = properties->timeout_ms, .synced = properties->synced };
}

static int site_find(const struct properties *properties, struct store_account *out)
{
	struct mail_account find = { .call = call_of(properties), .address = QUEUE_ADDRESS, .account = out };

	mail_account(properties->mail, &find);
	return find.call.error;
}

static int site_open(const struct properties *properties, struct store_account *out)
{
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, { .flags = STORE_ACCOUNT_DISABLED, .address = QUEUE_ADDRESS } };
	struct mail_submit create = {
		.call = call_of(properties), .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1
	};
	const int ret = site_find(properties, out);

	if (ret != -ENOENT)
		return ret;
	mail_submit(properties->mail, &create);
	if (create.call.error && create.call.error != -EEXIST)
		return create.call.error;
	return site_find(properties, out);
}

int mail_site_open(struct mail *mail, struct store_account *out)
{
	return site_open(&(struct properties){ .mail = mail }, out);
}

static int properties_query(const struct properties *properties, enum mail_list_kind kind, const char *key,
			    property_visitor *visit, void *arg)
{
	struct store_account site;
	struct mail_list list = { .call = call_of(properties),
				  .kind = kind,
				  .account = properties->account ?: &site,
				  .key = key,
				  .each_property = visit,
				  .arg = arg };
	const int ret = properties->account ? 0 : site_find(properties, &site);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	mail_list(properties->mail, &list);
	return list.call.error;
}

int property_visit(struct properties properties, const char *key, property_visitor *visit, void *arg)
{
	const int ret = properties_query(&properties, MAIL_LIST_PROPERTY, key, visit, arg);

	return ret == -ENOENT ? 0 : ret;
}

int property_list(struct properties properties, const char *prefix, property_visitor *visit, void *arg)
{
	return properties_query(&properties, MAIL_LIST_PROPERTIES, prefix, visit, arg);
}

int property_list_keys(struct properties properties, const char *prefix, property_visitor *visit, void *arg)
{
	return properties_query(&properties, MAIL_LIST_KEYS, prefix, visit, arg);
}

struct reading {
	struct keel_buffer *value;
	uint64_t lsn;
};

static int reading_take(const struct store_property *property, void *arg)
{
	struct reading *reading = arg;

	reading->lsn = property->lsn;
	if (!reading->value)
		return 0;
	keel_buffer_clear(reading->value);
	return keel_buffer_append(reading->value, property->value, property->len);
}

int property_read(struct properties properties, const char *key, struct keel_buffer *value, uint64_t *lsn)
{
	struct reading reading = { .value = value };
	int ret;

	if (value)
		keel_buffer_clear(value);
	ret = property_visit(properties, key, reading_take, &reading);
	if (lsn)
		*lsn = reading.lsn;
	return ret;
}

int property_edit(struct properties properties, const struct store_property_edit *edits, size_t n)
{
	struct store_account site;
	struct mail_submit update = { .call.timeout_ms = properties.timeout_ms,
				      .command = MAIL_UPDATE,
				      .account = properties.account ?: &site,
				      .properties = edits,
				      .n_properties = n };
	const int ret = properties.account ? 0 : site_open(&properties, &site);

	if (ret)
		return ret;
	mail_submit(properties.mail, &update);
	return update.call.error;
}

int property_change(struct properties properties, const char *key,
		    int (*change)(struct property_draft *draft, void *arg), void *arg)
{
	for (unsigned attempt = 0; attempt < PROPERTY_ATTEMPTS_MAX; attempt++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
		struct property_draft draft = { 0 };
		struct store_property_edit edit;
		uint64_t lsn;
		int ret = property_read(properties, key, &draft.value, &lsn);

		if (!ret)
			ret = change(&draft, arg);
		value = draft.value;
		if (ret || value.failed)
			return ret ? ret : value.failed;
		if (draft.is_unchanged || (!lsn && !value.len))
			return 0;
		edit = (struct store_property_edit){ .property = { key, value.data, value.len, draft.expires, lsn },
						     .condition = lsn ? STORE_IF_SAME : STORE_IF_ABSENT,
						     .remove = !value.len };
		ret = property_edit(properties, &edit, 1);
		if (ret != -ESTALE && ret != -EEXIST)
			return ret;
	}
	return -EAGAIN;
}

static int lsn_take(const struct store_property *property, void *arg)
{
	struct store_property *wanted = arg;

	if (!strcmp(property->key, wanted->key))
		wanted->lsn = property->lsn;
	return 0;
}

int property_copy_refresh(struct properties site, const char *key, struct property_copy *copy,
			  int (*install)(const struct keel_buffer *value))
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	struct store_property stored = { .key = key };
	struct store_account account = { 0 };
	int ret = site_find(&site, &account);

	site.account = &account;
	/* A listing of keys spares the transfer of a large value. */
	if (!ret)
		ret = property_list_keys(site, key, lsn_take, &stored);
	if (ret && ret != -ENOENT)
		return ret;
	if (copy->is_installed && copy->lsn == stored.lsn && !memcmp(&copy->site, &account.id, sizeof(account.id)))
		return 0;
	ret = stored.lsn ? property_read(site, key, &value, &stored.lsn) : 0;
	if (!ret)
		ret = install(&value);
	if (!ret)
		*copy = (struct property_copy){ .site = account.id, .lsn = stored.lsn, .is_installed = true };
	return ret;
}

int mail_account_reload(struct mail *mail, struct store_account *account)
{
	char ref[ACCOUNT_REF_SIZE];
	struct mail_account find = { .address = ref, .account = account };

	account_ref_format(account, ref);
	mail_account(mail, &find);
	return find.call.error;
}

int mail_account_change(struct mail *mail, struct store_account *account,
			int (*change)(struct mail *mail, const struct store_account *account, void *arg), void *arg)
{
	int ret = -ESTALE;

	for (unsigned attempt = 0; ret == -ESTALE && attempt < ACCOUNT_ATTEMPTS_MAX; attempt++) {
		ret = mail_account_reload(mail, account);
		if (!ret)
			ret = change(mail, account, arg);
	}
	return ret;
}
