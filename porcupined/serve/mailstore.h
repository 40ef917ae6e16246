/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An account's mail as the IMAP engine wants it: imap_backend over the mail interface. */
#ifndef PORCUPINED_SERVE_MAILSTORE_H
#define PORCUPINED_SERVE_MAILSTORE_H

#include "porcupined/protocol/imap/imap.h"
#include "porcupined/mail/mail.h"
#include "porcupined/serve/backlog.h"
#include "porcupined/serve/parse_cache.h"
#include "porcupined/serve/recent.h"
#include "porcupined/serve/removal.h"

struct mailstore {
	struct mail *mail;
	struct store_account account;
	uint64_t quota;            /* octets, 0 = none */
	struct allowance memory;   /* the caller sets it to what the session holds between two slices */
	struct parse_cache *cache; /* set by the caller of mailstore_begin() */
	bool nowait;               /* set by the caller during imap_session_attempt() */
	/* Set by the caller. */
	const struct connection *connection;
	/* Set by the caller: runs on the thread of box when a call that returned -EINPROGRESS has ended. */
	void (*submitted)(struct mailstore *m);
	struct keel_post_box *box;
	struct mailstore_change *change; /* of that call; owned */
	/* the open mailbox */
	struct mail_watch watch;
	struct recent_mark recent;
	uint32_t recent_stored; /* recent.first as the store is known to have it */
	struct backlog backlog;
	void (*changed)(void *arg); /* on any thread: must be short */
	void *arg;
	/* the message that is read */
	struct mail_read read;
	struct keel_buffer front;
	bool front_due;
	/* the messages that come */
	struct mail_body body;
	size_t bodies;
	bool quota_checked; /* before the last one came */
	bool quota_far;     /* and the next check needs no exact usage */
};

extern const struct imap_backend mailstore_backend; /* arg: struct mailstore */

/* changed: called after something has changed in the open mailbox, until mailstore_end(). memory: limits.memory_per_user.
 * Returns 0 or -ENOMEM. */
int mailstore_begin(struct mailstore *m, struct mail *mail, const struct store_account *account, uint64_t quota,
		    size_t memory, void (*changed)(void *arg), void *arg);
void mailstore_end(struct mailstore *m);
/* Both run a request for the session's account and return its error. */
int mailstore_list(struct mailstore *m, struct mail_list *request);
int mailstore_submit(struct mailstore *m, struct mail_submit *request);
/* The message as the engine knows it. */
static inline struct imap_message mailstore_message(const struct store_message *m)
{
	return (struct imap_message){ .key = m->lsn,
				      .modseq = m->modseq,
				      .date = m->date,
				      .size = m->size,
				      .uid = m->uid,
				      .flags = m->flags,
				      .keyword_digest = m->keyword_digest,
				      .previous_digest = m->previous_digest };
}

static inline struct store_keyword_set mailstore_keyword_set(const struct imap_flags *flags)
{
	struct store_keyword_set set;

	memcpy(set.bits, flags->keywords, sizeof(set.bits));
	return set;
}

/* mailstore_append.c: the backend's functions of these names. */
int mailstore_body_begin(void *arg, uint64_t octets);
int mailstore_body_data(void *arg, const uint8_t *data, size_t n);
void mailstore_body_drop(void *arg);
int mailstore_body_store(void *arg, const struct imap_mailbox *to, const struct imap_new_message *messages, size_t n,
			 uint32_t *uids);

/* mailstore_change.c: starts a copy of a MAIL_FLAGS, or of a MAIL_DELIVER to one mailbox. -EINPROGRESS, or an error. */
int mailstore_change_start(struct mailstore *m, const struct mail_submit *request);
/* The backend's result(). */
int mailstore_change_result(void *arg, struct imap_message *messages, size_t n, uint8_t *outcomes);

#endif
