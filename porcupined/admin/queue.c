// SPDX-License-Identifier: GPL-2.0-or-later
/* The queue for mail that goes elsewhere: its entries are in the store, what came of the last try is known to the node only. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/admin/verb.h"
#include "porcupined/auth/address.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

#define LIST_MOST 1000          /* entries in an answer: a line of the control socket holds a MiB */
#define HEADER_MOST (64u << 10) /* octets that are shown */

/* Which entries a request means. */
struct selection {
	uint64_t entry;   /* 0 = any */
	char domain[256]; /* "" = any */
};

struct entries {
	struct store_account account;   /* QUEUE_ADDRESS */
	struct store_message *messages; /* that were meant; those of one queue are adjacent */
	size_t n;
	size_t unreadable; /* queues of a cluster */
};

static struct store_account entry_account(const struct entries *e, size_t index)
{
	const struct store_id *mailbox = &e->messages[index].mailbox;

	return store_id_is_hidden(mailbox) ? store_hidden_account(STORE_QUEUE, store_hidden_bucket(mailbox))
					   : e->account;
}

static void free_entries(struct entries *e)
{
	free(e->messages);
}

/* One of "entry", "domain" and "all"; none is all only where that does no harm. */
static int take_selection(json_t *request, bool harmless, struct selection *out, struct keel_buffer *error)
{
	const json_t *entry = json_object_get(request, "entry");
	const char *domain = json_string_value(json_object_get(request, "domain"));

	*out = (struct selection){ .entry = 0 };
	if (json_is_integer(entry) && json_integer_value(entry) > 0)
		out->entry = (uint64_t)json_integer_value(entry);
	else if (domain && *domain != '[' && address_domain(domain, out->domain))
		return admin_say(error, -EINVAL, "\"%s\" is neither an entry nor a domain", domain);
	else if (domain && *domain == '[')
		strncpy(out->domain, domain, sizeof(out->domain) - 1);
	else if (!domain && !harmless && !json_is_true(json_object_get(request, "all")))
		return admin_say(error, -EINVAL, "an entry's number, a domain or \"all\" is required");
	return 0;
}

/* Returns the error of the call. *account must outlive the read. */
static int entry_open(const struct admin *admin, const struct entries *e, size_t index, struct store_account *account,
		      struct mail_read *read)
{
	*account = entry_account(e, index);
	*read = (struct mail_read){ .account = account, .mailbox = account->id, .lsn = e->messages[index].lsn };
	mail_read_open(admin->mail, read);
	return read->call.error;
}

static int is_meant(const struct admin *admin, const struct entries *e, size_t index, const struct selection *s,
		    bool *meant)
{
	KEEL_AUTO_FREE char *recipient = NULL;
	struct store_account account;
	struct mail_read read;
	const char *at;
	int ret;

	*meant = !s->entry || s->entry == mail_queue_number(&e->messages[index]);
	if (!*meant || !*s->domain)
		return 0;
	ret = entry_open(admin, e, index, &account, &read);
	if (!ret)
		recipient = strndup(read.delivered_to, strcspn(read.delivered_to, "\t"));
	at = recipient ? strrchr(recipient, '@') : NULL;
	*meant = at && !strcasecmp(at + 1, s->domain);
	mail_read_close(&read);
	/* one that has just gone is none */
	return read.call.outcome == MAIL_UNKNOWN ? ret : 0;
}

/* Adds the entries of one queue that are meant. */
static int entries_add(const struct admin *admin, const struct selection *s, const struct store_account *queue,
		       struct entries *out)
{
	struct mail_list list = { .kind = MAIL_LIST_MESSAGES, .account = queue, .mailbox = queue->id };
	int ret = admin_list(admin->mail, &list);
	struct store_message *grown = ret ? NULL : reallocarray(out->messages, out->n + list.n + 1, sizeof(*grown));

	if (grown)
		out->messages = grown;
	else if (!ret)
		ret = -ENOMEM;
	for (size_t i = 0; i < list.n && !ret; i++) {
		bool meant;

		out->messages[out->n] = list.messages[i];
		ret = is_meant(admin, out, out->n, s, &meant);
		out->n += meant;
	}
	free(list.messages);
	return ret;
}

static int entries_add_account(const struct admin *admin, const struct selection *s, struct entries *out)
{
	const int ret = admin_account_find(admin->mail, QUEUE_ADDRESS, &out->account);

	/* a store that no node has had since there is a queue */
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return entries_add(admin, s, &out->account, out);
}

static int entries_add_shard(const struct admin *admin, const struct selection *s, uint64_t first, struct entries *out)
{
	const struct store_account queue = store_hidden_account(STORE_QUEUE, (uint16_t)first);

	return first < STORE_BUCKETS ? entries_add(admin, s, &queue, out) : 0;
}

static int find_entries(const struct admin *admin, const struct selection *s, struct entries *out,
			struct keel_buffer *error)
{
	const uint64_t queue = s->entry >> MAIL_QUEUE_SHIFT;
	int ret = queue ? entries_add_shard(admin, s, queue - 1, out) : entries_add_account(admin, s, out);

	/* A shard that is down must not hide the others. */
	if (!s->entry && mail_shard_last(admin->mail, 0) < STORE_BUCKETS - 1) {
		out->unreadable = ret != 0;
		for (unsigned first = 0; first < STORE_BUCKETS;
		     first = mail_shard_last(admin->mail, (uint16_t)first) + 1u)
			out->unreadable += entries_add_shard(admin, s, first, out) != 0;
		return 0;
	}
	if (ret)
		return admin_say(error, ret, "cannot read the queue: %s", strerror(-ret));
	return s->entry && !out->n ? admin_say(error, -ENOENT, "no such entry") : 0;
}

/* ---- looking ----------------------------------------------------------------------------------------------- */

static int ask(const struct admin *admin, const struct entries *e, size_t n, bool retry, struct admin_attempt **out)
{
	struct admin_attempt *rows = calloc(n + 1, sizeof(*rows));

	if (!rows)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		rows[i].entry = mail_queue_number(&e->messages[i]);
	if (admin->queue && n)
		admin->queue->ask(admin->queue->arg, rows, n, retry);
	*out = rows;
	return 0;
}

/* Sets *out, to NULL if the entry has gone or is damaged. Returns 0, or the error of an unknown outcome. */
static int show_entry(const struct admin *admin, const struct entries *e, size_t index, const struct admin_attempt *row,
		      json_t **out)
{
	static const char *const jobs[] = {
		[QUEUE_JOB_ROUTE] = "local", [QUEUE_JOB_ONCE] = "reply", [QUEUE_JOB_LIST] = "list"
	};
	const struct store_message *m = &e->messages[index];
	const enum queue_job job = queue_flags_job(m->flags);
	struct store_account account;
	struct mail_read read;
	json_t *entry;

	*out = NULL;
	if (entry_open(admin, e, index, &account, &read))
		return read.call.outcome == MAIL_UNKNOWN ? read.call.error : 0;
	entry = json_pack("{s:I, s:s, s:s%, s:I, s:I, s:b, s:b}", "entry", (json_int_t)mail_queue_number(m), "from",
			  read.return_path, "to", read.delivered_to, strcspn(read.delivered_to, "\t"), "size",
			  (json_int_t)m->size, "arrived", (json_int_t)m->date, "held", (m->flags & QUEUE_HELD) != 0,
			  "warned", (m->flags & QUEUE_WARNED) != 0);
	mail_read_close(&read);
	*out = entry;
	if (entry && job && job < sizeof(jobs) / sizeof(*jobs))
		json_object_set_new(entry, "job", json_string(jobs[job]));
	if (entry && admin->queue && mail_replicated(admin->mail))
		json_object_set_new(entry, "under_way", json_boolean(row->busy || m->flags & QUEUE_CLAIMED));
	else if (entry && row->known)
		json_object_set_new(entry, "under_way", json_boolean(row->busy));
	if (!entry || !row->known)
		return 0;
	json_object_set_new(entry, "tries", json_integer(row->attempts));
	json_object_set_new(entry, "next_try", json_integer((json_int_t)row->pause));
	json_object_set_new(entry, "last_answer", json_string(row->said));
	return 0;
}

static int entry_compare(const void *left, const void *right)
{
	const struct store_message *a = left, *b = right;
	const uint64_t x = mail_queue_number(a), y = mail_queue_number(b);

	return a->date != b->date ? (a->date < b->date ? -1 : 1) : x < y ? -1 : x > y;
}

ADMIN_RUN(admin_queue_list)
{
	KEEL_CLEANUP(free_entries) struct entries e = { .n = 0 };
	KEEL_AUTO_FREE struct admin_attempt *rows = NULL;
	struct selection s;
	json_t *list;
	size_t n;
	int ret = take_selection(request, true, &s, error);

	if (!ret)
		ret = find_entries(admin, &s, &e, error);
	/* the oldest of all queues first */
	if (e.n && store_id_is_hidden(&e.messages[e.n - 1].mailbox))
		qsort(e.messages, e.n, sizeof(*e.messages), entry_compare);
	n = e.n < LIST_MOST ? e.n : LIST_MOST;
	if (!ret)
		ret = ask(admin, &e, n, false, &rows);
	if (ret)
		return ret;
	list = json_array();
	for (size_t i = 0; i < n; i++) {
		json_t *entry;

		ret = show_entry(admin, &e, i, &rows[i], &entry);
		if (ret) {
			json_decref(list);
			return admin_say(error, ret, "cannot read the queue: %s", strerror(-ret));
		}
		if (entry)
			json_array_append_new(list, entry);
	}
	*result = json_pack("{s:o, s:I}", "entries", list, "total", (json_int_t)e.n);
	if (e.unreadable)
		json_object_set_new(*result, "unreadable_queues", json_integer((json_int_t)e.unreadable));
	return 0;
}

/* The header of the message, unless it is no UTF-8. */
static void add_header(const struct admin *admin, const struct entries *e, json_t *entry)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	struct store_account account;
	struct mail_read read;
	const char *end;

	keel_buffer_init(&text, 0);
	if (entry_open(admin, e, 0, &account, &read))
		return;
	while (text.len < HEADER_MOST && mail_read_next(&read) == MAIL_DONE && read.len)
		keel_buffer_append(&text, read.data, read.len);
	mail_read_close(&read);
	if (text.len > HEADER_MOST)
		text.len = HEADER_MOST;
	end = text.len ? memmem(text.data, text.len, "\r\n\r\n", 4) : NULL;
	if (end)
		text.len = (size_t)(end - (const char *)text.data) + 2;
	json_object_set_new(entry, "header", json_stringn((const char *)text.data, text.len));
}

ADMIN_RUN(admin_queue_show)
{
	KEEL_CLEANUP(free_entries) struct entries e = { .n = 0 };
	KEEL_AUTO_FREE struct admin_attempt *rows = NULL;
	struct selection s;
	int ret = take_selection(request, false, &s, error);

	if (!ret && !s.entry)
		ret = admin_say(error, -EINVAL, "an entry's number is required (see porcupinectl queue list)");
	if (!ret)
		ret = find_entries(admin, &s, &e, error);
	if (!ret)
		ret = ask(admin, &e, 1, false, &rows);
	if (ret)
		return ret;
	ret = show_entry(admin, &e, 0, &rows[0], result);
	if (ret)
		return admin_say(error, ret, "cannot read the queue: %s", strerror(-ret));
	if (!*result)
		return admin_say(error, -ENOENT, "no such entry");
	add_header(admin, &e, *result);
	return 0;
}

/* ---- changing ------------------------------------------------------------------------------------------------- */

/* Runs the command for the entries of each queue. */
static int entries_submit(const struct admin *admin, const struct entries *e, const struct mail_submit *command)
{
	int ret = 0;

	for (size_t first = 0, end = 1; !ret && first < e->n; first = end++) {
		const struct store_account account = entry_account(e, first);
		struct mail_submit submit = *command;

		while (end < e->n && !memcmp(&e->messages[end].mailbox, &account.id, sizeof(account.id)))
			end++;
		submit.account = &account;
		submit.messages = e->messages + first;
		submit.n_messages = end - first;
		ret = admin_submit(admin->mail, &submit);
	}
	return ret;
}

static int flags_change(const struct admin *admin, struct entries *e, enum store_change how, uint32_t flags)
{
	KEEL_AUTO_FREE uint8_t *outcomes = malloc(e->n + 1);

	if (!outcomes)
		return -ENOMEM;
	return entries_submit(admin, e,
			      &(struct mail_submit){ .command = MAIL_FLAGS,
						     .how = how,
						     .flags = flags,
						     .unchanged_since = UINT64_MAX,
						     .outcomes = outcomes });
}

static int remove_all(const struct admin *admin, const struct entries *e)
{
	return entries_submit(admin, e, &(struct mail_submit){ .command = MAIL_PURGE });
}

static int retry_all(const struct admin *admin, struct entries *e)
{
	KEEL_AUTO_FREE struct admin_attempt *rows = NULL;
	int ret;

	/* The queue's owner may be another node, which learns of it through its watch. */
	if (mail_replicated(admin->mail)) {
		ret = flags_change(admin, e, STORE_ADD, QUEUE_RETRY);
		return ret ? ret : flags_change(admin, e, STORE_TAKE, QUEUE_RETRY | QUEUE_HELD);
	}
	ret = flags_change(admin, e, STORE_TAKE, QUEUE_HELD);
	/* the node hears of flags by itself, and in this order */
	return ret ? ret : ask(admin, e, e->n, true, &rows);
}

enum change { HOLD, RETRY, REMOVE };

static int change(const struct admin *admin, json_t *request, enum change what, json_t **result,
		  struct keel_buffer *error)
{
	KEEL_CLEANUP(free_entries) struct entries e = { .n = 0 };
	struct selection s;
	int ret = take_selection(request, false, &s, error);

	if (!ret)
		ret = find_entries(admin, &s, &e, error);
	if (ret)
		return ret;
	ret = what == REMOVE  ? remove_all(admin, &e)
	      : what == RETRY ? retry_all(admin, &e)
			      : flags_change(admin, &e, STORE_ADD, QUEUE_HELD);
	if (ret)
		return admin_change_failed(admin, ret, "not changed", error);
	if (e.unreadable)
		return admin_say(error, -EAGAIN,
				 "changed %zu entries, but %zu of the shards' queues cannot be read; "
				 "see porcupinectl cluster status",
				 e.n, e.unreadable);
	*result = json_pack("{s:I}", "entries", (json_int_t)e.n);
	return 0;
}

ADMIN_RUN(admin_queue_hold)
{
	return change(admin, request, HOLD, result, error);
}

ADMIN_RUN(admin_queue_retry)
{
	return change(admin, request, RETRY, result, error);
}

ADMIN_RUN(admin_queue_remove)
{
	return change(admin, request, REMOVE, result, error);
}
