/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A collection of an account, such as its address book, through the mail interface. See
 * Documentation/design/collections.md. The calls block, and a collection belongs to one thread at a time. Keep it between
 * requests: only its first use reads all headers.
 */
#ifndef PORCUPINED_MAIL_COLLECTION_COLLECTION_H
#define PORCUPINED_MAIL_COLLECTION_COLLECTION_H

#include "porcupined/mail/collection/journal.h"
#include "porcupined/mail/collection/plan.h"
#include "porcupined/mail/mail.h"
#include "porcupined/mail/value/collection_name.h"

#define COLLECTION_NAME_MAX 256u            /* with its NUL */
#define COLLECTION_QUOTA_MARGIN (16u << 20) /* so that mail that fills an account does not stop its collections */

struct collection {
	struct mail *mail;
	struct store_account account;
	char name[COLLECTION_NAME_MAX];

	/* As of the last call. */
	struct collection_table table;
	struct store_id mailbox; /* zero until the first change */
	struct collection_journal journal;
	uint64_t journal_lsn;
	uint64_t messages;
	uint32_t uidnext;
	uint64_t peeked; /* the stamp of a peek that no call has used yet, or 0 */

	/* Of the table. */
	uint64_t stamp; /* as in struct collection_token; 0 unless the table is whole */
	struct store_id table_mailbox;
	uint32_t table_uidnext;
};

/* A collection that does not exist reads as empty. The name has no MAIL_DELIMITER. */
void collection_init(struct collection *collection, struct mail *mail, const struct store_account *account,
		     const char *name);
void collection_exit(struct collection *collection);
/* Whether all nodes know collections. The other calls require that. */
bool collections_are_available(struct mail *mail);

/*
 * Sets collection->mailbox, and the token of the present state. Loads no table. The next call starts from that state,
 * so zero 'peeked' at the end of a request. Returns 0 or -errno.
 */
int collection_peek(struct collection *collection, char token[COLLECTION_TOKEN_SIZE]);
/* Brings the table up to date. Returns 0 or -errno. */
int collection_refresh(struct collection *collection);
/* Appends a row's data. Returns 0, -ENOENT if it has changed since the refresh, -EBADMSG or another -errno. */
int collection_read(const struct collection *collection, const struct collection_row *row, struct keel_buffer *out);

struct collection_sync {
	const char *token;
	int (*visit)(const struct resource *resource, void *arg); /* a nonzero result ends the call */
	void *arg;

	bool is_full; /* the token is unknown or outdated, so all resources are visited, and no deletions */
	char next[COLLECTION_TOKEN_SIZE];
};

/*
 * Visits the resources and deletions since the token, oldest first, or else all resources by name. Without a change, it
 * needs no table. Returns 0 or -errno.
 */
int collection_sync(struct collection *collection, struct collection_sync *sync);

struct collection_limits {
	uint64_t quota;        /* of the account, in bytes; 0 is unlimited */
	uint32_t keep_seconds; /* for which a deleted resource can be undeleted */
};

/*
 * Applies the changes in order, in as few transactions as possible, and sets their outcomes. Returns 0 or -errno; after an
 * error, some changes may have happened.
 */
int collection_change(struct collection *collection, struct collection_limits limits, struct collection_change *changes,
		      size_t n);

/* A message with its entries for the queue. */
struct collection_mail {
	const void *text;
	size_t len;
	const struct store_delivery *entries;
	size_t n_entries;
};

/* The same for one change, whose transaction also queues the mail. Nothing is queued unless the change is done. */
int collection_change_with_mail(struct collection *collection, struct collection_limits limits,
				struct collection_change *change, const struct collection_mail *mails, size_t n_mails);

#endif
