/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a merge must know of all shards before it writes a record. LSNs are those of the merged store. */
#ifndef PORCUPINED_STORE_BACKUP_MERGE_H
#define PORCUPINED_STORE_BACKUP_MERGE_H

#include "porcupined/mail/value/hidden.h"
#include "porcupined/store/log/record.h"

/* A hold, or an entry of an outbox. */
struct merge_entry {
	uint64_t lsn;
	uint64_t shard_lsn;
	struct store_id body;
	struct store_id account; /* of an outbox entry: the recipient */
	uint16_t bucket, account_bucket;
};

struct merge_body {
	struct store_id id;
	bool written;
};

/* An account that gets mail from an outbox. */
struct merge_recipient {
	struct store_id id;
	bool exists;
	uint32_t last_uid;                   /* of its INBOX */
	uint32_t uidvalidity;                /* the highest that it has used */
	struct keel_buffer mailboxes;        /* struct merge_mailbox */
	char (*keywords)[STORE_KEYWORD_MAX]; /* NULL, or STORE_KEYWORDS names; an unused one is empty */
};

struct merge_mailbox {
	struct store_id id;
	uint64_t name_lsn, uses_lsn;
	uint32_t uses, last_uid;
	bool removed;
	char name[STORE_NAME_MAX];
};

/* A zeroed one is empty. */
struct merge_survey {
	struct keel_buffer holds, outbox; /* struct merge_entry */
	struct keel_buffer expunged;      /* LSNs of both */
	struct keel_buffer marks;
	struct keel_buffer bodies;     /* struct merge_body: those that an entry needs */
	struct keel_buffer recipients; /* struct merge_recipient */
	struct store_id queue;         /* the account of the outbound queue */
	uint16_t queue_bucket;
	bool has_queue;
};

/* Takes a record of a shard, whose LSNs are to rise by base. Returns 0 or -errno, as does the next one. */
int merge_survey_add(struct merge_survey *survey, const struct record *record, const uint8_t *payload, uint64_t base,
		     const char *queue_address);
/* Keeps the holds that exist and the hand-overs that have not arrived. The look-ups work from then on. */
int merge_survey_finish(struct merge_survey *survey);
void merge_survey_free(struct merge_survey *survey);

/* Each returns NULL if there is none. rows is holds or outbox. */
const struct merge_entry *merge_entry_find(const struct keel_buffer *rows, uint64_t lsn);
struct merge_body *merge_body_find(struct merge_survey *survey, const struct store_id *id);
struct merge_recipient *merge_recipient_find(struct merge_survey *survey, const struct store_id *id);

/* ---- merge_mailbox.c: pointers to mailboxes are valid until the next one is added ---- */

struct filing;

/* Takes what a record of the merged store says about its account's mailboxes and keywords. Returns 0 or -errno. */
int merge_mailbox_note(struct merge_survey *survey, const struct record *record, const uint8_t *payload);
/* Each returns NULL if there is none. */
struct merge_mailbox *merge_mailbox_find(const struct merge_recipient *recipient, const struct record_text *name);
struct merge_mailbox *merge_mailbox_choose(const struct merge_recipient *recipient, const struct filing *filing);
/* Returns the keyword's index. If it is new: sets *fresh and returns an unused one, or STORE_KEYWORDS if none is left. */
uint32_t merge_keyword_find(const struct merge_recipient *recipient, const struct record_text *name, bool *fresh);

/* Of the label before the delivered-to text of an outbox entry: account, bucket and peer, in hexadecimal. */
#define MERGE_LABEL_LENGTH 40

#endif
