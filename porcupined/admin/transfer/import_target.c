// SPDX-License-Identifier: GPL-2.0-or-later
/* The mailboxes of an import, and their UIDs. A UID never names another message than it did in the source. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "porcupined/admin/transfer/import.h"
#include "tools/lib/keel/cleanup.h"

/* Commits *txn unless building it failed with error; frees it either way. */
static int txn_commit(const struct transfer *t, struct store_txn **txn, int error)
{
	const int ret = error ? error : store_commit_wait(t->store, txn);

	store_txn_free(txn);
	return ret == -ENOENT ? -EIDRM : ret;
}

static int mailbox_create(const struct transfer *t, const char *name, bool subscribe, struct store_id *out)
{
	struct store_mailbox mailbox = { 0 };
	struct store_txn *txn = NULL;
	int ret = store_txn_new(t->store, &txn);

	snprintf(mailbox.name, sizeof(mailbox.name), "%s", name);
	if (!ret)
		ret = store_txn_mailbox(txn, t->account, &mailbox);
	if (!ret && subscribe)
		ret = store_txn_subscribe(txn, t->account, name, true);
	*out = mailbox.id;
	return txn_commit(t, &txn, ret);
}

static int mailbox_find(const struct transfer *t, const char *name, bool subscribe, struct store_id *out)
{
	int ret;

	do {
		ret = transfer_find(t, name, out);
		if (ret == -ENOENT)
			ret = mailbox_create(t, name, subscribe, out);
	} while (ret == -EEXIST); /* a client was faster */
	return ret;
}

/* The receipt that says that the mailbox has passed every UID of the source. */
static int target_receipt(const struct import_target *target, struct import_digest *out)
{
	char origin[32];

	snprintf(origin, sizeof(origin), "UIDVALIDITY %" PRIu32, target->uidvalidity);
	return import_receipt_make(target, origin, &(struct import_digest){ 0 }, out);
}

static int target_uids_adopt(struct import *im, struct import_target *target)
{
	const struct transfer *t = im->t;
	struct store_txn *txn = NULL;
	struct store_mailbox mailbox;
	struct import_digest receipt;
	int ret = store_mailbox_status(t->store, &t->account->id, &target->id, &mailbox);

	if (!ret)
		ret = target_receipt(target, &receipt);
	if (ret)
		return ret == -ENOENT ? -EIDRM : ret;
	target->resumed = import_receipt_take(im, &receipt);
	target->first_uid = mailbox.uidnext;
	target->keeps_uids = mailbox.uidvalidity == target->uidvalidity;
	if (target->keeps_uids || mailbox.uidnext != 1)
		return 0;
	ret = store_txn_new(t->store, &txn);
	if (!ret)
		ret = store_txn_mailbox_import(txn, t->account, &target->id, target->uidvalidity, 1);
	ret = txn_commit(t, &txn, ret);
	target->keeps_uids = !ret;
	return ret == -ENOTEMPTY || ret == -ESTALE ? 0 : ret;
}

int import_target_open(struct import *im, const char *name, bool subscribe, uint32_t uidvalidity, uint32_t uidnext,
		       struct import_target **out)
{
	struct import_target *target = calloc(1, sizeof(*target));
	int ret;

	if (!target)
		return -ENOMEM;
	*target = (struct import_target){
		.next = im->targets, .name = strdup(name), .uidvalidity = uidvalidity, .uidnext = uidnext
	};
	im->targets = *out = target;
	ret = target->name ? mailbox_find(im->t, name, subscribe, &target->id) : -ENOMEM;
	/* If two folders end up in one mailbox, the second must see the first. */
	for (const struct import_target *other = target->next; !ret && other; other = other->next)
		if (!memcmp(&other->id, &target->id, sizeof(target->id)))
			ret = import_batch_flush(im);
	if (!ret && uidvalidity)
		ret = target_uids_adopt(im, target);
	return ret || im->t->how->add == STORE_ADD_ALL ? ret : import_present_load(im, target);
}

int import_target_raise(struct import *im, struct import_target *target)
{
	struct import_digest receipt;
	struct import_change change = { .receipts = &receipt, .n_receipts = !target->resumed };
	int ret;

	if (!target->keeps_uids || target->raised)
		return 0;
	target->raised = true;
	if (target->resumed && target->uidnext <= target->first_uid)
		return 0;
	ret = target_receipt(target, &receipt);
	if (!ret)
		ret = store_txn_new(im->t->store, &change.txn);
	if (!ret)
		ret = store_txn_mailbox_raise(change.txn, im->t->account, &target->id, target->uidnext);
	/* The old server's clients have seen these messages, so they are not \Recent. */
	if (!ret && target->first_uid == 1)
		ret = store_txn_attribute(change.txn, im->t->account, &target->id, STORE_ATTRIBUTE_FIRST_RECENT,
					  target->uidnext);
	if (!ret)
		return import_batch_add(im, &change);
	store_txn_free(&change.txn);
	return ret;
}

static int target_finish(struct transfer *t, const struct import_target *target)
{
	/* After a complete import, only mail that reached the old server late can have lost its UID to other mail. */
	const bool mixed = !target->resumed && (target->overtaken || target->n_matched < target->n_present);
	struct store_txn *txn = NULL;
	int ret;

	if (target->uidvalidity && !target->keeps_uids && target->added)
		transfer_note(t,
			      "%s: UIDs were not kept, because the mailbox has held mail before; "
			      "IMAP clients will download it again",
			      target->name);
	if (target->renumbered && !mixed)
		transfer_note(t, "%s: %" PRIu64 " messages got new UIDs, because the mailbox has passed theirs",
			      target->name, target->renumbered);
	if (!target->renumbered || !mixed)
		return 0;
	transfer_note(t,
		      "%s: other mail has taken UIDs of the source, so the mailbox got a new UIDVALIDITY; "
		      "IMAP clients will download it again",
		      target->name);
	ret = store_txn_new(t->store, &txn);
	if (!ret)
		ret = store_txn_mailbox_renew(txn, t->account, &target->id);
	return txn_commit(t, &txn, ret);
}

int import_targets_finish(struct import *im)
{
	int ret = 0;

	for (const struct import_target *target = im->targets; !ret && target; target = target->next)
		ret = target_finish(im->t, target);
	return ret;
}

void import_targets_free(struct import *im)
{
	while (im->targets) {
		struct import_target *target = im->targets;

		im->targets = target->next;
		free(target->present);
		free(target->name);
		free(target);
	}
}
