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
	bool taken;
};

struct matcher {
	struct restore *restore;
	const struct store_account *account;
	struct keel_arena arena;
	struct keel_buffer candidates; /* by date and size */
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

static int message_compare(const void *a, const void *b)
{
	const struct store_message *x = a, *y = b;

	if (x->date != y->date)
		return x->date < y->date ? -1 : 1;
	return (x->size > y->size) - (x->size < y->size);
}

/* A damaged message comes before its replacement. */
static int candidate_order(const void *a, const void *b)
{
	const struct store_message *x = a, *y = b;
	const int order = message_compare(x, y);

	return order ? order : (x->lsn > y->lsn) - (x->lsn < y->lsn);
}

/* Sets *n to the number of the candidates with the message's date and size, and returns the first. */
static struct candidate *matcher_find(const struct matcher *matcher, const struct store_message *message, size_t *n)
{
	struct candidate *all = (void *)matcher->candidates.data;
	const size_t count = matcher->candidates.len / sizeof(*all);
	struct candidate *first = bsearch(message, all, count, sizeof(*all), message_compare);

	while (first && first > all && !message_compare(message, first - 1))
		first--;
	*n = 0;
	while (first && first + *n < all + count && !message_compare(message, first + *n))
		++*n;
	return first;
}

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

/* An interrupted restore may have left both the damaged message and its replacement, with one UIDL. */
static int matcher_take_uidl(struct matcher *matcher, const struct store_saved_message *message,
			     struct restore_match *match)
{
	size_t n;
	struct candidate *candidates = matcher_find(matcher, &message->entry, &n);
	int ret = 0;

	for (size_t i = 0; !ret && !match->present && i < n; i++)
		if (!candidates[i].taken && !strcmp(candidates[i].uidl, message->uidl))
			ret = candidate_take(matcher, &candidates[i], match);
	return ret;
}

static int candidate_compare(struct matcher *matcher, struct candidate *candidate,
			     const struct store_saved_message *message, struct restore_match *match)
{
	uint8_t digest[STORE_SAVED_DIGEST_SIZE];
	int ret;

	if (!memcmp(&candidate->message.body, &message->entry.body, sizeof(message->entry.body)))
		return candidate_take(matcher, candidate, match);
	ret = store_saved_digest(matcher->restore->saved, &message->body, digest);
	if (ret == -EBADMSG) /* reported when its bytes are read */
		return 0;
	if (!ret)
		ret = candidate_read(matcher, candidate);
	if (!ret && !candidate->error && !memcmp(digest, candidate->digest, sizeof(digest)))
		candidate->taken = match->present = true;
	return ret;
}

static int matcher_take_bytes(struct matcher *matcher, const struct store_saved_message *message,
			      struct restore_match *match)
{
	size_t n;
	struct candidate *candidates = matcher_find(matcher, &message->entry, &n);
	int ret = restore_progress(matcher->restore);

	for (size_t i = 0; !ret && !match->present && !match->damaged.lsn && i < n; i++)
		if (!candidates[i].taken)
			ret = candidate_compare(matcher, &candidates[i], message, match);
	return ret;
}

int restore_match(struct restore *restore, const struct store_saved_account *saved, const struct store_account *account,
		  const struct store_mailbox *mailboxes, size_t n, struct restore_match *matches)
{
	KEEL_CLEANUP(matcher_exit) struct matcher matcher = { .restore = restore, .account = account };
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++)
		if (mailboxes[i].usage.messages)
			ret = matcher_load(&matcher, &mailboxes[i].id);
	if (ret || !matcher.candidates.len)
		return ret;
	qsort(matcher.candidates.data, matcher.candidates.len / sizeof(struct candidate), sizeof(struct candidate),
	      candidate_order);
	for (size_t i = 0; !ret && i < saved->n_messages; i++)
		ret = matcher_take_uidl(&matcher, &saved->messages[i], &matches[i]);
	for (size_t i = 0; !ret && i < saved->n_messages; i++)
		ret = matcher_take_bytes(&matcher, &saved->messages[i], &matches[i]);
	return ret;
}
