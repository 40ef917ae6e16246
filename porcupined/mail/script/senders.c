// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/script/senders.h"

#include <errno.h>

#include "porcupined/mail/value/senders.h"
#include "tools/lib/keel/cleanup.h"

#define ATTEMPTS_MAX 64 /* each failed one means that another change has succeeded */

struct loading {
	struct keel_buffer value;
	uint64_t lsn;
};

static int value_take(const struct store_property *property, void *arg)
{
	struct loading *loading = arg;

	loading->lsn = property->lsn;
	keel_buffer_clear(&loading->value);
	return keel_buffer_append(&loading->value, property->value, property->len);
}

static int list_load(struct mail *mail, const struct store_account *account, const char *key, struct keel_buffer *list,
		     uint64_t *lsn)
{
	struct loading loading = { 0 };
	struct mail_list request = {
		.kind = MAIL_LIST_PROPERTY, .account = account, .key = key, .each_property = value_take, .arg = &loading
	};
	int ret = 0;

	if (mail_list(mail, &request) == MAIL_DONE)
		ret = sender_list_parse(&loading.value, list);
	else if (request.call.error != -ENOENT)
		ret = request.call.error;
	keel_buffer_free(&loading.value);
	*lsn = loading.lsn;
	return ret;
}

int senders_load(struct mail *mail, const struct store_account *account, struct keel_buffer *list)
{
	return list_load(mail, account, SENDERS_KEY, list, &(uint64_t){ 0 });
}

/* The account's lsn guards against a concurrent change, and its new value outdates every node's cached index. */
static int senders_store(struct mail *mail, const struct store_account *account, struct keel_buffer *list)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 }, index = { 0 };
	struct mail_edit edit = { .kind = MAIL_EDIT_ACCOUNT, .account = *account };
	struct store_property_edit properties[] = { { .remove = !list->len }, { .remove = !list->len } };
	struct mail_submit request = { .command = MAIL_DIRECTORY,
				       .account = account,
				       .edits = &edit,
				       .n_edits = 1,
				       .properties = properties,
				       .n_properties = KEEL_COUNT(properties) };

	if (sender_list_format(list, &value) || sender_index_format(list, &index))
		return -ENOMEM;
	properties[0].property = (struct store_property){ .key = SENDERS_KEY, .value = value.data, .len = value.len };
	properties[1].property =
		(struct store_property){ .key = SENDERS_INDEX_KEY, .value = index.data, .len = index.len };
	edit.account.flags &= ~STORE_ACCOUNT_SENDERS;
	if (list->len)
		edit.account.flags |= STORE_ACCOUNT_SENDERS;
	mail_submit(mail, &request);
	return request.call.error == -EEXIST || request.call.error == -ENOENT ? -ESTALE : request.call.error;
}

/* By reference, since a session keeps its record through a rename. */
static int account_reload(struct mail *mail, const struct store_account *account, struct store_account *current)
{
	char reference[STORE_ADDRESS_MAX];
	struct mail_account find = { .address = reference, .account = current, .current = true };

	account_ref_format(account, reference);
	mail_account(mail, &find);
	return find.call.error == -ENOENT ? -ESRCH : find.call.error;
}

int senders_change(struct mail *mail, const struct store_account *account,
		   bool (*edit)(struct keel_buffer *list, void *arg), void *arg)
{
	int ret = -ESTALE;

	for (unsigned attempt = 0; ret == -ESTALE && attempt < ATTEMPTS_MAX; attempt++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
		struct store_account current;

		ret = account_reload(mail, account, &current);
		if (!ret)
			ret = senders_load(mail, &current, &list);
		if (!ret && edit(&list, arg))
			ret = senders_store(mail, &current, &list);
	}
	return ret == -ESTALE ? -EAGAIN : ret;
}

int site_list_load(struct mail *mail, const struct store_account *site, struct keel_buffer *list, uint64_t *lsn)
{
	return list_load(mail, site, SITE_SENDERS_KEY, list, lsn);
}

static int site_list_store(struct mail *mail, const struct store_account *site, const struct keel_buffer *list,
			   uint64_t lsn)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	struct store_property_edit edit = { .condition = lsn ? STORE_IF_SAME : STORE_IF_ABSENT, .remove = !list->len };
	struct mail_submit request = { .command = MAIL_UPDATE, .account = site, .properties = &edit, .n_properties = 1 };

	if (sender_list_format(list, &value))
		return -ENOMEM;
	edit.property =
		(struct store_property){ .key = SITE_SENDERS_KEY, .value = value.data, .len = value.len, .lsn = lsn };
	mail_submit(mail, &request);
	return request.call.error == -EEXIST ? -ESTALE : request.call.error;
}

int site_list_change(struct mail *mail, const struct store_account *site,
		     bool (*edit)(struct keel_buffer *list, void *arg), void *arg)
{
	int ret = -ESTALE;

	for (unsigned attempt = 0; ret == -ESTALE && attempt < ATTEMPTS_MAX; attempt++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
		uint64_t lsn;

		ret = site_list_load(mail, site, &list, &lsn);
		if (!ret && edit(&list, arg))
			ret = site_list_store(mail, site, &list, lsn);
	}
	return ret == -ESTALE ? -EAGAIN : ret;
}
