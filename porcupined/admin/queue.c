// SPDX-License-Identifier: GPL-2.0-or-later
/* The queue for mail that goes elsewhere: its entries are in the store, what came of the last try is known to the node only. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/admin/verb.h"
#include "porcupined/auth/address.h"
#include "porcupined/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

#define LIST_MOST 1000          /* entries in an answer: a line of the control socket holds a MiB */
#define HEADER_MOST (64u << 10) /* octets that are shown */

/* Which entries a request means. */
struct selection {
	uint64_t entry;   /* 0 = any */
	char domain[256]; /* "" = any */
};

struct entries {
	struct store_account account;
	struct store_message *messages; /* that were meant */
	size_t n;
};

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
		return admin_say(error, -EINVAL, "%s is neither an entry nor a domain", domain);
	else if (domain && *domain == '[')
		strncpy(out->domain, domain, sizeof(out->domain) - 1);
	else if (!domain && !harmless && !json_is_true(json_object_get(request, "all")))
		return admin_say(error, -EINVAL, "\"entry\", \"domain\" or \"all\" is missing");
	return 0;
}

/* Returns the error of the call. */
static int entry_open(const struct admin *admin, const struct entries *e, size_t index, struct mail_read *read)
{
	*read = (struct mail_read){ .account = &e->account, .mailbox = e->account.id, .lsn = e->messages[index].lsn };
	mail_read_open(admin->mail, read);
	return read->call.error;
}

static int is_meant(const struct admin *admin, const struct entries *e, size_t index, const struct selection *s,
		    bool *meant)
{
	KEEL_AUTO_FREE char *recipient = NULL;
	struct mail_read read;
	const char *at;
	int ret;

	*meant = !s->entry || s->entry == e->messages[index].lsn;
	if (!*meant || !*s->domain)
		return 0;
	ret = entry_open(admin, e, index, &read);
	if (!ret)
		recipient = strndup(read.delivered_to, strcspn(read.delivered_to, "\t"));
	at = recipient ? strrchr(recipient, '@') : NULL;
	*meant = at && !strcasecmp(at + 1, s->domain);
	mail_read_close(&read);
	/* one that has just gone is none */
	return read.call.outcome == MAIL_UNKNOWN ? ret : 0;
}

static int find_entries(const struct admin *admin, const struct selection *s, struct entries *out,
			struct keel_buffer *error)
{
	int ret = admin_account_find(admin->mail, QUEUE_ADDRESS, &out->account);
	struct mail_list list = { .kind = MAIL_LIST_MESSAGES, .account = &out->account, .mailbox = out->account.id };

	*out = (struct entries){ .account = out->account };
	/* a store that no node has had since there is a queue */
	if (ret == -ENOENT)
		return s->entry ? admin_say(error, ret, "no such entry") : 0;
	if (!ret)
		ret = admin_list(admin->mail, &list);
	out->messages = list.messages;
	for (size_t i = 0; i < list.n && !ret; i++) {
		bool meant;

		ret = is_meant(admin, out, i, s, &meant);
		if (meant)
			out->messages[out->n++] = out->messages[i];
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
		rows[i].entry = e->messages[i].lsn;
	if (admin->queue && n)
		admin->queue->ask(admin->queue->arg, rows, n, retry);
	*out = rows;
	return 0;
}

/* Sets *out, to NULL if the entry has gone or is damaged. Returns 0, or the error of an unknown outcome. */
static int show_entry(const struct admin *admin, const struct entries *e, size_t index, const struct admin_attempt *row,
		      json_t **out)
{
	const struct store_message *m = &e->messages[index];
	struct mail_read read;
	json_t *entry;

	*out = NULL;
	if (entry_open(admin, e, index, &read))
		return read.call.outcome == MAIL_UNKNOWN ? read.call.error : 0;
	entry = json_pack("{s:I, s:s, s:s%, s:I, s:I, s:b, s:b}", "entry", (json_int_t)m->lsn, "from", read.return_path,
			  "to", read.delivered_to, strcspn(read.delivered_to, "\t"), "size", (json_int_t)m->size,
			  "arrived", (json_int_t)m->date, "held", (m->flags & QUEUE_HELD) != 0, "warned",
			  (m->flags & QUEUE_WARNED) != 0);
	mail_read_close(&read);
	*out = entry;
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
	return 0;
}

/* The header of the message, unless it is no UTF-8. */
static void add_header(const struct admin *admin, const struct entries *e, json_t *entry)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	struct mail_read read;
	const char *end;

	keel_buffer_init(&text, 0);
	if (entry_open(admin, e, 0, &read))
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
		ret = admin_say(error, -EINVAL, "\"entry\" is missing");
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

static int flags_change(const struct admin *admin, struct entries *e, enum store_change how, uint32_t flags)
{
	KEEL_AUTO_FREE uint8_t *outcomes = malloc(e->n + 1);

	if (!outcomes)
		return -ENOMEM;
	return e->n ? admin_submit(admin->mail, &(struct mail_submit){ .command = MAIL_FLAGS,
								       .account = &e->account,
								       .messages = e->messages,
								       .n_messages = e->n,
								       .how = how,
								       .flags = flags,
								       .unchanged_since = UINT64_MAX,
								       .outcomes = outcomes })
		    : 0;
}

static int remove_all(const struct admin *admin, const struct entries *e)
{
	return e->n ? admin_submit(admin->mail, &(struct mail_submit){ .command = MAIL_PURGE,
								       .account = &e->account,
								       .messages = e->messages,
								       .n_messages = e->n })
		    : 0;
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
