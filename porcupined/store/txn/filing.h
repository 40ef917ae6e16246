/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A struct store_filing on its way to the account's home: it follows the delivered-to text of an entry, in an outbox and
 * in a command. The commit thread replaces it with a mailbox and keywords.
 */
#ifndef PORCUPINED_STORE_TXN_FILING_H
#define PORCUPINED_STORE_TXN_FILING_H

#include "porcupined/mail/value/types.h"
#include "porcupined/store/log/record.h"

#define FILING_SEPARATOR STORE_FILING_SEPARATOR

/* The texts are borrowed. An empty mailbox is INBOX. */
struct filing {
	struct record_text mailbox, keywords;
	uint32_t uses;
	bool create;
};

/* Appends the filing to a delivered-to text, without the names that IMAP could not show. Returns 0 or -errno. */
int filing_append(struct keel_buffer *text, const struct store_filing *filing);
/* Cuts the filing off a delivered-to text. An absent or malformed one means INBOX. */
struct filing filing_take(struct record_text *text);
/* Cuts the first name off a filing's keywords. Returns false if none is left. */
bool filing_keyword_next(struct record_text *keywords, struct record_text *name);

#define FILING_DECODED_SIZE (STORE_NAME_MAX + 4)

/*
 * Unless it is told otherwise, Roundcube writes the names in a script in IMAP's modified UTF-7. Returns such a name
 * decoded into buffer; it is empty if the name is malformed.
 */
struct record_text filing_name_decode(const struct record_text *name, uint8_t buffer[FILING_DECODED_SIZE]);
/* Adds the account's keyword of that index to an entry's flags or to its set. STORE_KEYWORDS adds none. */
void filing_keyword_add(uint32_t index, uint32_t *flags, struct store_keyword_set *set);

/* Resolves the filings of one transaction. */
struct filer {
	struct store_txn *txn;
	struct MDB_txn *rows;
	bool alone;             /* the transaction begins its batch */
	struct store_txn *made; /* new mailboxes, subscriptions and keywords */
	void *accounts;         /* a tsearch(3) tree */
};

#define FILER_NOT_ALONE 1

/* An entry with its filing resolved. */
struct filer_entry {
	const struct record *record;
	struct record_entry entry;
	struct store_keyword_set keywords;
	bool fresh; /* the transaction creates its mailbox */
	bool filed, repeated;
};

/* Sets the entry's mailbox and keywords. Returns 0, -errno, or FILER_NOT_ALONE if it must begin a batch. */
int filer_place(struct filer *filer, const struct filing *filing, struct filer_entry *entry);
void filer_exit(struct filer *filer);

#endif
