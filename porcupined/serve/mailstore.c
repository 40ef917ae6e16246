// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/mailstore.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/message/message.h"
#include "porcupined/mail/quota.h"
#include "tools/lib/keel/cleanup.h"

#define CHANGES_MAX (100000u * sizeof(struct imap_change)) /* octets that wait for a client that does not ask */
#define AT_ONCE 20000u                                     /* messages that one transaction copies or moves */

_Static_assert((int)IMAP_STORE_TAKE == (int)STORE_TAKE && (int)IMAP_STORE_ADD == (int)STORE_ADD, "the same order");
_Static_assert((int)IMAP_OUTCOME_GONE == (int)STORE_GONE && (int)IMAP_OUTCOME_MODIFIED == (int)STORE_MODIFIED,
	       "the same order");
_Static_assert((int)IMAP_SEEN == (int)STORE_SEEN && (int)IMAP_DRAFT == (int)STORE_DRAFT, "the same bits");
_Static_assert(IMAP_KEYWORDS == STORE_KEYWORDS && IMAP_KEYWORD_MAX == STORE_KEYWORD_MAX, "the same room");
_Static_assert(IMAP_NAME_MAX == STORE_NAME_MAX, "the same room");

static struct imap_message shown(const struct store_message *m)
{
	return (struct imap_message){
		.key = m->lsn, .modseq = m->modseq, .date = m->date, .size = m->size, .uid = m->uid, .flags = m->flags
	};
}

/* ---- mailboxes -------------------------------------------------------------------------------------------- */

struct visit {
	int (*each)(const struct imap_mailbox *mailbox, void *arg);
	void *arg;
};

static int visit_one(const struct store_mailbox *m, void *arg)
{
	const struct visit *v = arg;
	struct imap_mailbox box = { .uidvalidity = m->uidvalidity,
				    .uidnext = m->uidnext,
				    .highestmodseq = m->highestmodseq,
				    .messages = m->usage.messages,
				    .octets = m->usage.octets,
				    .unseen = m->unseen,
				    .deleted = m->deleted };

	memcpy(box.id, m->id.octet, sizeof(box.id));
	strcpy(box.name, m->name);
	return v->each(&box, v->arg);
}

static int mailboxes(void *arg, int (*each)(const struct imap_mailbox *mailbox, void *each_arg), void *each_arg)
{
	struct mailstore *m = arg;

	return store_each_mailbox(m->store, &m->account.id, visit_one, &(struct visit){ each, each_arg });
}

static int subscriptions(void *arg, int (*each)(const char *name, void *each_arg), void *each_arg)
{
	struct mailstore *m = arg;

	return store_each_subscription(m->store, &m->account.id, each, each_arg);
}

/* Commits what was put into txn; ret: whether that went well. */
static int finish(struct mailstore *m, struct store_txn **txn, int ret)
{
	if (!ret)
		return store_commit_wait(m->store, txn);
	store_txn_free(txn);
	return ret;
}

struct others {
	const char *name;
	size_t n;
};

static int count_other(const char *name, void *arg)
{
	struct others *o = arg;

	return strcmp(name, o->name) != 0 && ++o->n == STORE_MAILBOXES ? -EMLINK : 0;
}

static int subscribe(void *arg, const char *name, bool on)
{
	struct mailstore *m = arg;
	struct store_txn *txn;
	int ret = on ? subscriptions(m, count_other, &(struct others){ .name = name }) : 0;

	if (!ret)
		ret = store_txn_new(m->store, &txn);
	return ret ? ret : finish(m, &txn, store_txn_subscribe(txn, &m->account, name, on));
}

static int make(struct mailstore *m, const char *name, struct store_mailbox *box)
{
	struct store_txn *txn;
	const int ret = store_txn_new(m->store, &txn);

	memset(box, 0, sizeof(*box));
	strcpy(box->name, name);
	return ret ? ret : finish(m, &txn, store_txn_mailbox(txn, &m->account, box));
}

static int create(void *arg, const char *name)
{
	struct store_mailbox box;

	return make(arg, name, &box);
}

static int remove_mailbox(void *arg, const struct imap_mailbox *mailbox)
{
	struct mailstore *m = arg;
	struct store_txn *txn;
	struct store_id id;
	const int ret = store_txn_new(m->store, &txn);

	memcpy(id.octet, mailbox->id, sizeof(id));
	return ret ? ret : finish(m, &txn, store_txn_mailbox_remove(txn, &m->account, &id));
}

static int quota(void *arg, uint64_t *used, uint64_t *limit)
{
	struct mailstore *m = arg;
	struct store_usage usage;
	const int ret = store_usage(m->store, &m->account.id, &usage);

	if (ret)
		return ret;
	*used = usage.octets;
	*limit = m->quota;
	return 0;
}

/* ---- copying and moving -------------------------------------------------------------------------------------- */

/* One transaction: all or none. reports: room for n. */
static int copy_some(struct mailstore *m, const struct store_message *messages, size_t n, const struct store_id *to,
		     bool move, struct store_message *reports)
{
	struct store_txn *txn;
	int ret = store_txn_new(m->store, &txn);

	if (ret)
		return ret;
	for (size_t i = 0; i < n && !ret; i++)
		ret = store_txn_copy(txn, &m->account, &messages[i], to, messages[i].flags);
	for (size_t i = 0; i < n && !ret && move; i++)
		ret = store_txn_expunge(txn, &m->account, &messages[i]);
	if (!ret)
		store_txn_report(txn, reports, n);
	return finish(m, &txn, ret);
}

/* In this order: a copy never has a UID below that of an earlier one. */
static int copy_all(struct mailstore *m, const struct store_message *messages, size_t n, const struct store_id *to,
		    bool move, uint32_t *uids)
{
	KEEL_AUTO_FREE struct store_message *reports = calloc(n < AT_ONCE ? n + 1 : AT_ONCE, sizeof(*reports));
	int ret = reports ? 0 : -ENOMEM;

	for (size_t at = 0; at < n && !ret; at += AT_ONCE) {
		const size_t some = n - at < AT_ONCE ? n - at : AT_ONCE;

		ret = copy_some(m, messages + at, some, to, move, reports);
		for (size_t i = 0; i < some && !ret && uids; i++)
			uids[at + i] = reports[i].uid;
	}
	return ret;
}

static int copy(void *arg, const struct imap_message *messages, size_t n, const struct imap_mailbox *to, bool move,
		uint32_t *uids)
{
	struct mailstore *m = arg;
	KEEL_AUTO_FREE struct store_message *list = calloc(n + 1, sizeof(*list));
	struct store_id id;
	uint64_t octets = 0;
	int ret = list ? 0 : -ENOMEM;

	memcpy(id.octet, to->id, sizeof(id));
	for (size_t i = 0; i < n && !ret; i++) {
		ret = store_message_find(m->store, &m->watch.mailbox, messages[i].key, &list[i]);
		octets += ret ? 0 : list[i].size;
	}
	if (!ret && !move && quota_exceeded(m->store, &m->account.id, m->quota, n, octets))
		ret = -EDQUOT;
	return ret ? ret : copy_all(m, list, n, &id, move, uids);
}

/* ---- renaming --------------------------------------------------------------------------------------------------- */

struct renaming {
	struct mailstore *m;
	struct store_txn *txn;
	const char *from, *to;
	bool found;
};

static int rename_one(const struct store_mailbox *box, void *arg)
{
	struct renaming *r = arg;
	const size_t n = strlen(r->from);
	struct store_mailbox changed = *box;

	if (strncmp(box->name, r->from, n) != 0 || (box->name[n] && box->name[n] != IMAP_DELIMITER))
		return 0;
	if (strlen(r->to) + strlen(box->name + n) >= sizeof(changed.name))
		return -ENAMETOOLONG;
	strcpy(changed.name, r->to);
	strcat(changed.name, box->name + n);
	r->found = true;
	return store_txn_mailbox(r->txn, &r->m->account, &changed);
}

/* RFC 3501 6.3.5: INBOX stays, its mail goes to the new mailbox; what lies below it stays, too. */
static int rename_inbox(struct mailstore *m, const char *to)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct store_mailbox box;
	size_t n;
	int ret = make(m, to, &box);

	if (!ret)
		ret = store_mailbox_list(m->store, &m->account.id, &list, &n);
	return ret ? ret : copy_all(m, list, n, &box.id, true, NULL);
}

static int rename_mailbox(void *arg, const char *from, const char *to)
{
	struct mailstore *m = arg;
	struct renaming r = { .m = m, .from = from, .to = to };
	int ret;

	if (!strcmp(from, "INBOX"))
		return rename_inbox(m, to);
	ret = store_txn_new(m->store, &r.txn);
	if (ret)
		return ret;
	ret = store_each_mailbox(m->store, &m->account.id, rename_one, &r);
	return finish(m, &r.txn, ret ? ret : r.found ? 0 : -ENOENT);
}

/* ---- the open mailbox --------------------------------------------------------------------------------------------- */

static void tell(struct store_watch *watch, enum store_event event, const struct store_message *message)
{
	static const enum imap_change_kind kinds[] = { [STORE_ARRIVED] = IMAP_ARRIVED,
						       [STORE_FLAGS] = IMAP_FLAGS,
						       [STORE_EXPUNGED] = IMAP_EXPUNGED,
						       [STORE_MAILBOX_GONE] = IMAP_REMOVED };
	struct mailstore *m = (struct mailstore *)(void *)((char *)watch - offsetof(struct mailstore, watch));
	struct imap_change change = { .kind = kinds[event] };

	if (message)
		change.message = shown(message);
	pthread_mutex_lock(&m->lock);
	if (m->changes.len >= CHANGES_MAX || keel_buffer_append(&m->changes, &change, sizeof(change)))
		m->overflow = true;
	pthread_mutex_unlock(&m->lock);
	m->changed(m->arg);
}

static void close_mailbox(void *arg)
{
	struct mailstore *m = arg;

	if (m->watching)
		store_unwatch(m->store, &m->watch);
	m->watching = m->overflow = false;
	keel_buffer_free(&m->changes);
}

static int open_mailbox(void *arg, const struct imap_mailbox *mailbox, struct keel_buffer *messages)
{
	struct mailstore *m = arg;
	KEEL_AUTO_FREE struct store_message *list = NULL;
	size_t n;
	int ret;

	close_mailbox(m);
	m->watch = (struct store_watch){ .tell = tell };
	memcpy(m->watch.mailbox.octet, mailbox->id, sizeof(m->watch.mailbox));
	/* first: what comes after the list is told, what comes before it may be told, too */
	store_watch(m->store, &m->watch);
	m->watching = true;
	ret = store_mailbox_list(m->store, &m->watch.mailbox, &list, &n);
	if (!ret)
		ret = keel_buffer_reserve(messages, n * sizeof(struct imap_message));
	for (size_t i = 0; i < n && !ret; i++) {
		const struct imap_message one = shown(&list[i]);

		ret = keel_buffer_append(messages, &one, sizeof(one));
	}
	if (ret)
		close_mailbox(m);
	return ret;
}

static int changes(void *arg, struct keel_buffer *out)
{
	struct mailstore *m = arg;
	bool overflow;

	pthread_mutex_lock(&m->lock);
	overflow = m->overflow;
	if (m->changes.len) {
		keel_buffer_append(out, m->changes.data, m->changes.len);
		keel_buffer_free(&m->changes);
	}
	pthread_mutex_unlock(&m->lock);
	return overflow ? -EOVERFLOW : out->failed;
}

static int message(void *arg, struct imap_message *message)
{
	struct mailstore *m = arg;
	struct store_message found;
	const int ret = store_message_find(m->store, &m->watch.mailbox, message->key, &found);

	if (ret)
		return ret;
	message->date = found.date;
	message->size = found.size;
	return 0;
}

static int keywords(void *arg, char names[IMAP_KEYWORDS][IMAP_KEYWORD_MAX])
{
	struct mailstore *m = arg;

	return store_keywords(m->store, &m->account.id, names);
}

static int add_keyword(void *arg, const char *name, unsigned *index)
{
	struct mailstore *m = arg;
	char names[STORE_KEYWORDS][STORE_KEYWORD_MAX];
	int ret;

	do {
		struct store_txn *txn;

		ret = store_keywords(m->store, &m->account.id, names);
		if (ret)
			return ret;
		for (*index = 0; *index < STORE_KEYWORDS; ++*index)
			if (!strcasecmp(names[*index], name))
				return 0;
		for (*index = 0; *index < STORE_KEYWORDS && *names[*index];)
			++*index;
		if (*index == STORE_KEYWORDS)
			return -ENOSPC;
		ret = store_txn_new(m->store, &txn);
		if (!ret)
			ret = finish(m, &txn, store_txn_keyword(txn, &m->account, *index, name));
	} while (ret == -EEXIST); /* another session was faster */
	return ret;
}

/* ---- messages ------------------------------------------------------------------------------------------------------- */

static int set_flags(void *arg, struct imap_message *messages, size_t n, enum imap_store_how how, uint32_t flags,
		     uint64_t unchanged_since, uint8_t *outcomes)
{
	struct mailstore *m = arg;
	KEEL_AUTO_FREE struct store_message *list = calloc(n + 1, sizeof(*list));
	int ret;

	if (!list)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		list[i].mailbox = m->watch.mailbox;
		list[i].lsn = messages[i].key;
	}
	ret = store_change_flags(m->store, &m->account, list, n, (enum store_change)how, flags, unchanged_since,
				 outcomes);
	for (size_t i = 0; i < n && !ret; i++) {
		messages[i].flags = list[i].flags;
		messages[i].modseq = list[i].modseq;
	}
	return ret;
}

static int expunge(void *arg, const struct imap_message *messages, size_t n)
{
	struct mailstore *m = arg;
	KEEL_AUTO_FREE struct store_message *list = calloc(n + 1, sizeof(*list));

	if (!list)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		list[i].mailbox = m->watch.mailbox;
		list[i].lsn = messages[i].key;
	}
	/* another session may have taken \Deleted back */
	return store_expunge_flagged(m->store, &m->account, list, n, STORE_DELETED);
}

static void read_end(void *arg)
{
	struct mailstore *m = arg;

	store_reader_free(&m->reader);
	m->front_due = false;
}

static int read_message(void *arg, const struct imap_message *message)
{
	struct mailstore *m = arg;
	/* where its entry is; the store finds the rest */
	const struct store_message entry = { .mailbox = m->watch.mailbox, .lsn = message->key };
	int ret;

	read_end(m);
	ret = store_reader_open(m->store, &entry, &m->reader);
	if (ret)
		return ret;
	keel_buffer_clear(&m->front);
	message_front_append(&m->front, store_reader_return_path(m->reader), store_reader_delivered_to(m->reader));
	m->front_due = m->front.len;
	if (m->front.failed)
		read_end(m);
	return m->front.failed;
}

static ssize_t next(void *arg, const uint8_t **data)
{
	struct mailstore *m = arg;

	if (m->front_due) {
		m->front_due = false;
		*data = m->front.data;
		return (ssize_t)m->front.len;
	}
	return store_reader_next(m->reader, true, data);
}

/* ---- a message that comes ------------------------------------------------------------------------------------------- */

static void body_drop(void *arg)
{
	struct mailstore *m = arg;

	store_body_free(&m->body);
}

static int body_begin(void *arg, uint64_t octets)
{
	struct mailstore *m = arg;
	const int ret = store_writable(m->store);

	body_drop(m);
	if (ret)
		return ret;
	return quota_exceeded(m->store, &m->account.id, m->quota, 1, octets) ? -EDQUOT
									     : store_body_new(m->store, &m->body);
}

static int body_data(void *arg, const uint8_t *data, size_t n)
{
	struct mailstore *m = arg;

	return store_body_append(m->body, data, n);
}

static int body_store(void *arg, const struct imap_mailbox *to, uint32_t flags, uint64_t date, uint32_t *uid)
{
	struct mailstore *m = arg;
	struct store_message report = { .uid = 0 };
	struct store_txn *txn;
	struct store_id id;
	/* no delivery brought it: nothing stands in front of it */
	const struct store_delivery d = { .account = m->account.id,
					  .bucket = m->account.bucket,
					  .date = date,
					  .size = store_body_size(m->body),
					  .flags = flags,
					  .return_path = "",
					  .delivered_to = "",
					  .mailbox = &id };
	int ret = store_txn_new(m->store, &txn);

	if (ret)
		return ret;
	memcpy(id.octet, to->id, sizeof(id));
	ret = store_txn_deliver(txn, &m->body, &d, 1);
	if (!ret)
		store_txn_report(txn, &report, 1);
	ret = finish(m, &txn, ret);
	if (!ret)
		*uid = report.uid;
	return ret;
}

const struct imap_backend mailstore_backend = {
	.mailboxes = mailboxes,
	.subscriptions = subscriptions,
	.subscribe = subscribe,
	.create = create,
	.rename = rename_mailbox,
	.remove = remove_mailbox,
	.quota = quota,
	.open = open_mailbox,
	.close = close_mailbox,
	.changes = changes,
	.message = message,
	.keywords = keywords,
	.add_keyword = add_keyword,
	.set_flags = set_flags,
	.expunge = expunge,
	.copy = copy,
	.read = read_message,
	.next = next,
	.read_end = read_end,
	.body_begin = body_begin,
	.body_data = body_data,
	.body_drop = body_drop,
	.body_store = body_store,
};

void mailstore_begin(struct mailstore *m, struct store *store, const struct store_account *account, uint64_t quota,
		     void (*changed)(void *arg), void *arg)
{
	memset(m, 0, sizeof(*m));
	m->store = store;
	m->account = *account;
	m->quota = quota;
	m->changed = changed;
	m->arg = arg;
	keel_buffer_init(&m->changes, 0);
	keel_buffer_init(&m->front, 0);
	pthread_mutex_init(&m->lock, NULL);
}

void mailstore_end(struct mailstore *m)
{
	close_mailbox(m);
	read_end(m);
	body_drop(m);
	keel_buffer_free(&m->front);
	pthread_mutex_destroy(&m->lock);
}
