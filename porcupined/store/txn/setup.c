// SPDX-License-Identifier: GPL-2.0-or-later
/* The records here have no guards: the account is new, or its record is known to be current. */
#include <errno.h>
#include <stdio.h>
#include <sys/random.h>

#include "porcupined/mail/value/account_setup.h"
#include "porcupined/store/state.h"
#include "porcupined/store/txn/renew.h"
#include "tools/lib/keel/cleanup.h"

static int property_put(struct store_txn *txn, const struct store_account *account, const struct store_property *given)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	const size_t key_len = strlen(given->key);
	struct txn_record row = { .record = { .type = RECORD_PROPERTY,
					      .bucket = account->bucket,
					      .account = account->id,
					      .object = store_new_id(txn->store) } };
	int ret;

	if (key_len >= STORE_PROPERTY_KEY_MAX)
		return -ENAMETOOLONG;
	if (given->len > STORE_PROPERTY_VALUE_MAX)
		return -EFBIG;
	ret = record_put_property(
		&payload, &(struct record_property){
				  given->expires, { given->key, (uint16_t)key_len }, given->value, given->len });
	if (ret)
		return ret;
	row.record.length = (uint32_t)payload.len;
	txn->filtering = true;
	return txn_record_append(txn, &row, payload.data);
}

static int mailbox_put(struct store_txn *txn, const struct store_account *account,
		       const struct account_setup_mailbox *given)
{
	struct store_mailbox mailbox = { .id = account->id, .uidvalidity = given->uidvalidity };
	int ret;

	if (given->uidvalidity > STORE_IMPORTED_MAX || given->uidnext > STORE_IMPORTED_MAX)
		return -EINVAL;
	if (snprintf(mailbox.name, sizeof(mailbox.name), "%s", given->name) >= (int)sizeof(mailbox.name))
		return -ENAMETOOLONG;
	if (strcmp(given->name, "INBOX") != 0 && getrandom(&mailbox.id, sizeof(mailbox.id), 0) != sizeof(mailbox.id))
		return -EIO;
	if (!mailbox.uidvalidity)
		mailbox.uidvalidity = (uint32_t)account->created;
	txn->modern = true;
	ret = txn_mailbox_put(txn, account, &mailbox);
	if (!ret && given->uses)
		ret = store_txn_attribute(txn, account, &mailbox.id, STORE_ATTRIBUTE_USES, given->uses);
	if (ret || !given->uidvalidity)
		return ret;
	ret = txn_mailbox_start(txn, account, &mailbox.id, given->uidvalidity, given->uidnext);
	if (ret || !given->first_recent)
		return ret;
	return store_txn_attribute(txn, account, &mailbox.id, STORE_ATTRIBUTE_FIRST_RECENT, given->first_recent);
}

int store_txn_account_setup(struct store_txn *txn, const struct store_account *account, bool is_new,
			    const struct account_setup *setup)
{
	int ret = 0;

	if (!is_new && (setup->n_mailboxes || setup->n_subscriptions))
		return -EINVAL;
	if (setup->n_mailboxes > STORE_MAILBOXES || setup->n_subscriptions > STORE_MAILBOXES ||
	    setup->n_properties > STORE_PROPERTIES_EXPIRING)
		return -EMLINK;
	for (size_t i = 0; !ret && i < setup->n_properties; i++) {
		if (!is_new && setup->properties[i].expires)
			return -EINVAL;
		ret = property_put(txn, account, &setup->properties[i]);
	}
	for (size_t i = 0; !ret && i < setup->n_mailboxes; i++)
		ret = mailbox_put(txn, account, &setup->mailboxes[i]);
	for (size_t i = 0; !ret && i < setup->n_subscriptions; i++)
		ret = store_txn_subscribe(txn, account, setup->subscriptions[i], true);
	return ret;
}
