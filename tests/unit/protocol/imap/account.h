/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An account in memory for tests of the IMAP engine. It takes no memory: a test may make the allocator fail. 'Another session' changes it by
 * the functions below; the session under test learns of that as from the real one.
 */
#ifndef TESTS_UNIT_PROTOCOL_IMAP_ACCOUNT_H
#define TESTS_UNIT_PROTOCOL_IMAP_ACCOUNT_H

#include "porcupined/protocol/imap/imap.h"

#define ACCOUNT_MAILBOXES 24
#define ACCOUNT_MESSAGES 4096
#define ACCOUNT_CHANGES 4096
#define ACCOUNT_OCTETS (1u << 20)
#define ACCOUNT_DATE 1136214245 /* of messages that do not say: 2006-01-02 15:04:05 */

struct account_mailbox {
	char name[IMAP_NAME_MAX]; /* "" = free */
	uint32_t uidvalidity, uidnext;
	uint64_t highestmodseq;
	uint32_t uses;
	uint32_t first_recent; /* UINT32_MAX: no message is ever recent */
};

struct account_message {
	struct imap_message m;
	uint8_t keywords[IMAP_KEYWORDS / 8]; /* those outside m.flags */
	size_t mailbox, at;                  /* at: in octets */
	bool gone;
};

struct account {
	struct account_mailbox mailboxes[ACCOUNT_MAILBOXES];
	struct account_message messages[ACCOUNT_MESSAGES]; /* by key */
	size_t count;
	char subscriptions[ACCOUNT_MAILBOXES][IMAP_NAME_MAX];
	char keywords[IMAP_KEYWORDS][IMAP_KEYWORD_MAX];
	uint64_t modseq, limit;
	uint32_t uidvalidity;

	uint8_t octets[ACCOUNT_OCTETS];
	size_t used;

	size_t open; /* mailbox, or ACCOUNT_MAILBOXES */
	struct imap_change changes[ACCOUNT_CHANGES];
	size_t changed;
	bool overflow;
	size_t batch; /* changes that one call gives; 0 = all */

	const struct account_message *reading;
	size_t read;  /* octets of it */
	size_t piece; /* octets that next() gives; 0 = all */
	size_t body;  /* where the message that comes begins */
	bool has_body;

	/* imap_session_attempt() */
	bool attempting;
	unsigned in_memory; /* calls that succeed before the others would have to wait */
	struct imap_message results[IMAP_ATTEMPT_MESSAGES];
	uint8_t outcomes[IMAP_ATTEMPT_MESSAGES];
	size_t submitted; /* messages of the change whose result() is due */
	int submit_error;

	unsigned yields, opens;

	char fails[32]; /* the function whose next call gives error */
	int error;
	unsigned calls;     /* that succeed before */
	const char *broken; /* a contract of imap.h that the engine did not keep */
};

/* An INBOX and nothing else. */
void account_init(struct account *a);
/* Its index. */
size_t account_add_mailbox(struct account *a, const char *name);
/* The octets are those at a->octets + at, up to a->used. */
struct imap_message *account_add_message(struct account *a, size_t mailbox, size_t at);
/* "\Seen $Junk": names as FLAGS has them. */
uint32_t account_flags(struct account *a, const char *names);

/* Another session, in the open mailbox. */
void account_arrive(struct account *a, size_t at);
void account_set_flags(struct account *a, uint32_t uid, uint32_t flags);
void account_expunge(struct account *a, uint32_t uid);
void account_remove_open(struct account *a);

/* For backend.c. */
struct imap_mailbox account_describe(const struct account *a, size_t mailbox);
/* False: there is none. */
bool account_rename(struct account *a, const char *from, const char *to);
int account_add_keyword(struct account *a, const char *name, unsigned *index);
struct account_message *account_find(struct account *a, uint64_t key);
void account_touch(struct account *a, struct account_message *one);
void account_tell(struct account *a, enum imap_change_kind kind, const struct account_message *one);
void account_drop(struct account *a, struct account_message *one);
void account_remove(struct account *a, size_t mailbox);

#endif
