// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/script/senders.h"

#include <errno.h>

#include "porcupined/mail/property.h"
#include "porcupined/mail/value/senders.h"
#include "tools/lib/keel/cleanup.h"

#define ATTEMPTS_MAX 64 /* each failed one means that another change has succeeded */

int senders_load(struct mail *mail, const struct store_account *account, struct keel_buffer *list)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	const int ret =
		property_read(properties_of(mail, account), account ? SENDERS_KEY : SITE_SENDERS_KEY, &value, NULL);

	return ret || !value.len ? ret : sender_list_parse(&value, list);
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

struct change {
	bool (*edit)(struct keel_buffer *list, void *arg);
	void *arg;
};

static int draft_change(struct property_draft *draft, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const struct change *change = arg;
	const int ret = draft->value.len ? sender_list_parse(&draft->value, &list) : 0;

	if (ret)
		return ret;
	draft->is_unchanged = !change->edit(&list, change->arg);
	keel_buffer_clear(&draft->value);
	return sender_list_format(&list, &draft->value) ? -ENOMEM : 0;
}

int site_list_change(struct mail *mail, bool (*edit)(struct keel_buffer *list, void *arg), void *arg)
{
	return property_change(properties_of_site(mail), SITE_SENDERS_KEY, draft_change, &(struct change){ edit, arg });
}
