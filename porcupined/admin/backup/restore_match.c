// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Which messages of the backup an account has. Each of its messages stands for at most one of them, with the same date
 * and size: first the one with its UIDL, which a restore keeps; else one with its bytes, since a move changes the UIDL.
 * A match that cannot be read does not count: the backup's message replaces it.
 */
#include <errno.h>
#include <openssl/evp.h>
#include <stdlib.h>

#include "porcupined/admin/backup/restore.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

struct candidate {
	struct store_message message;
	const char *uidl;
	const uint8_t *digest; /* NULL: not read yet */
	int error;             /* of that read: -ENOENT or -EBADMSG */
	size_t n_taken;        /* of the first among equal ones: those that this pass has taken */
	bool taken;
};

struct matcher {
	struct restore *restore;
	const struct store_account *account;
	struct keel_arena arena;
	struct keel_buffer candidates; /* in this pass's order */
	int (*compare)(const struct candidate *a, const struct candidate *b);
};

static void matcher_exit(struct matcher *matcher)
{
	keel_arena_free(&matcher->arena);
	keel_buffer_free(&matcher->candidates);
}

static int candidate_add(struct matcher *matcher, const struct store_message *message, const char *uidl)
{
	char *text = keel_arena_take(&matcher->arena, *uidl ? strlen(uidl) + 1 : 2 * sizeof(message->id) + 1);

	if (!text)
		return -ENOMEM;
	if (*uidl)
		memcpy(text, uidl, strlen(uidl) + 1);
	else
		keel_hex_encode(message->id.octet, sizeof(message->id.octet), text);
	return keel_buffer_append(&matcher->candidates, &(struct candidate){ *message, text },
				  sizeof(struct candidate));
}

static int matcher_load(struct matcher *matcher, const struct store_id *mailbox)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer uidls = { 0 };
	struct mail_list list = {
		.kind = MAIL_LIST_MESSAGES, .account = matcher->account, .mailbox = *mailbox, .uidls = &uidls
	};
	int ret = admin_list(matcher->restore->admin->mail, &list);
	const char *uidl = (const char *)uidls.data;

	if (ret)
		return ret;
	for (size_t i = 0; !ret && i < list.n; i++, uidl += strlen(uidl) + 1)
		ret = candidate_add(matcher, &list.messages[i], uidl);
	free(list.messages);
	return ret;
}

/* ---- orders: each pass sorts the candidates by what it compares, since thousands can have one date and size ---- */

static int size_compare(const struct candidate *a, const struct candidate *b)
{
	if (a->message.date != b->message.date)
		return a->message.date < b->message.date ? -1 : 1;
	return (a->message.size > b->message.size) - (a->message.size < b->message.size);
}

static int uidl_compare(const struct candidate *a, const struct candidate *b)
{
	const int order = size_compare(a, b);

	return order ? order : strcmp(a->uidl, b->uidl);
}

static int body_compare(const struct candidate *a, const struct candidate *b)
{
	const int order = size_compare(a, b);

	return order ? order : restore_id_compare(&a->message.body, &b->message.body);
}

static int digest_compare(const struct candidate *a, const struct candidate *b)
{
	const int order = size_compare(a, b);

	return order ? order : memcmp(a->digest, b->digest, STORE_SAVED_DIGEST_SIZE);
}

/* A damaged message comes before its replacement. */
static int candidate_order(const void *a, const void *b, void *arg)
{
	const struct matcher *matcher = arg;
	const struct candidate *x = a, *y = b;
	const int order = matcher->compare(x, y);

	return order ? order : (x->message.lsn > y->message.lsn) - (x->message.lsn < y->message.lsn);
}

static struct candidate *matcher_candidates(const struct matcher *matcher, size_t *n)
{
	*n = matcher->candidates.len / sizeof(struct candidate);
	return (void *)matcher->candidates.data;
}

/* Drops the candidates that are taken, and sorts the others. */
static void matcher_sort(struct matcher *matcher, int (*compare)(const struct candidate *a, const struct candidate *b))
{
	size_t n, left = 0;
	struct candidate *all = matcher_candidates(matcher, &n);

	for (size_t i = 0; i < n; i++) {
		all[i].n_taken = 0;
		if (!all[i].taken)
			all[left++] = all[i];
	}
	matcher->candidates.len = left * sizeof(*all);
	matcher->compare = compare;
	qsort_r(all, left, sizeof(*all), candidate_order, matcher);
}

/* Returns the first candidate that equals the key and that no call in this pass has returned, or NULL. */
static struct candidate *matcher_next(const struct matcher *matcher, const struct candidate *key)
{
	size_t n, first = 0, next;
	struct candidate *all = matcher_candidates(matcher, &n);

	for (size_t end = n; first < end;) {
		const size_t middle = first + (end - first) / 2;

		if (matcher->compare(&all[middle], key) < 0)
			first = middle + 1;
		else
			end = middle;
	}
	if (first == n || matcher->compare(&all[first], key))
		return NULL;
	next = first + all[first].n_taken;
	if (next == n || matcher->compare(&all[next], key))
		return NULL;
	all[first].n_taken++;
	return &all[next];
}

/* ---- passes ---- */

static int read_digest(struct mail_read *read, uint8_t *digest)
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	bool hashed = context && EVP_DigestInit_ex(context, EVP_sha256(), NULL);

	while (hashed && mail_read_next(read) == MAIL_DONE && read->len)
		hashed = EVP_DigestUpdate(context, read->data, read->len);
	hashed = hashed && EVP_DigestFinal_ex(context, digest, NULL);
	EVP_MD_CTX_free(context);
	return hashed ? read->call.error : -ENOMEM;
}

int restore_message_digest(struct mail *mail, const struct store_account *account, const struct store_message *message,
			   uint8_t *digest)
{
	struct mail_read read = { .account = account, .mailbox = message->mailbox, .lsn = message->lsn };
	int ret;

	mail_read_open(mail, &read);
	ret = read.call.error ? read.call.error : read_digest(&read, digest);
	mail_read_close(&read);
	return ret;
}

static int candidate_read(struct matcher *matcher, struct candidate *candidate)
{
	uint8_t *digest;
	int ret;

	if (candidate->digest)
		return 0;
	digest = keel_arena_take(&matcher->arena, STORE_SAVED_DIGEST_SIZE);
	ret = digest ? restore_progress(matcher->restore) : -ENOMEM;
	if (!ret)
		ret = restore_message_digest(matcher->restore->admin->mail, matcher->account, &candidate->message,
					     digest);
	if (ret && ret != -ENOENT && ret != -EBADMSG)
		return ret;
	candidate->digest = digest;
	candidate->error = ret;
	return 0;
}

/* Takes a candidate that is the backup's message by its identifiers. */
static int candidate_take(struct matcher *matcher, struct candidate *candidate, struct restore_match *match)
{
	const int ret = candidate_read(matcher, candidate);

	candidate->taken = true;
	if (candidate->error == -EBADMSG)
		match->damaged = candidate->message;
	match->present |= !candidate->error;
	return ret;
}

static bool match_is_open(const struct restore_match *match)
{
	return !match->present && !match->damaged.lsn;
}

/* An interrupted restore may have left both the damaged message and its replacement, with one UIDL. */
static int matcher_take_uidl(struct matcher *matcher, const struct store_saved_message *message,
			     struct restore_match *match)
{
	const struct candidate key = { .message = message->entry, .uidl = message->uidl };
	struct candidate *candidate;
	int ret = 0;

	while (!ret && !match->present && (candidate = matcher_next(matcher, &key)))
		ret = candidate_take(matcher, candidate, match);
	return ret;
}

static int matcher_take_body(struct matcher *matcher, const struct store_saved_message *message,
			     struct restore_match *match)
{
	const struct candidate key = { .message = message->entry };
	struct candidate *candidate;
	int ret = 0;

	while (!ret && match_is_open(match) && (candidate = matcher_next(matcher, &key)))
		ret = candidate_take(matcher, candidate, match);
	return ret;
}

/* Reads the candidates that have the message's date and size. */
static int matcher_read_alike(struct matcher *matcher, const struct store_saved_message *message,
			      struct restore_match *match)
{
	const struct candidate key = { .message = message->entry };
	struct candidate *candidate;
	int ret = 0;

	while (!ret && match_is_open(match) && (candidate = matcher_next(matcher, &key)))
		ret = candidate_read(matcher, candidate);
	return ret;
}

static int matcher_take_bytes(struct matcher *matcher, const struct store_saved_message *message,
			      struct restore_match *match)
{
	uint8_t digest[STORE_SAVED_DIGEST_SIZE];
	int ret;

	if (!match_is_open(match))
		return 0;
	ret = restore_progress(matcher->restore);
	if (!ret)
		ret = store_saved_digest(matcher->restore->saved, &message->body, digest);
	if (ret) /* damage is reported when the bytes are read */
		return ret == -EBADMSG ? 0 : ret;
	match->present = matcher_next(matcher, &(struct candidate){ .message = message->entry, .digest = digest });
	return 0;
}

static void matcher_drop_unread(struct matcher *matcher)
{
	size_t n;
	struct candidate *all = matcher_candidates(matcher, &n);

	for (size_t i = 0; i < n; i++)
		all[i].taken |= !all[i].digest || all[i].error;
}

static const struct pass {
	int (*compare)(const struct candidate *a, const struct candidate *b);
	int (*run)(struct matcher *matcher, const struct store_saved_message *message, struct restore_match *match);
	bool needs_digests;
} passes[] = {
	{ .compare = uidl_compare, .run = matcher_take_uidl },
	{ .compare = body_compare, .run = matcher_take_body },
	{ .compare = size_compare, .run = matcher_read_alike },
	{ .compare = digest_compare, .run = matcher_take_bytes, .needs_digests = true },
};

int restore_match(struct restore *restore, const struct store_saved_account *saved, const struct store_account *account,
		  const struct store_mailbox *mailboxes, size_t n, struct restore_match *matches)
{
	KEEL_CLEANUP(matcher_exit) struct matcher matcher = { .restore = restore, .account = account };
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++)
		if (mailboxes[i].usage.messages)
			ret = matcher_load(&matcher, &mailboxes[i].id);
	for (const struct pass *pass = passes; matcher.candidates.len && pass < passes + KEEL_COUNT(passes); pass++) {
		if (pass->needs_digests)
			matcher_drop_unread(&matcher);
		matcher_sort(&matcher, pass->compare);
		for (size_t i = 0; !ret && matcher.candidates.len && i < saved->n_messages; i++)
			ret = pass->run(&matcher, &saved->messages[i], &matches[i]);
	}
	return ret;
}
