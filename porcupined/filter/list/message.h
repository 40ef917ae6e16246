/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mail to and from a list: what a message says, what becomes of it, and the texts that the list sends. Pure. */
#ifndef PORCUPINED_FILTER_LIST_MESSAGE_H
#define PORCUPINED_FILTER_LIST_MESSAGE_H

#include "porcupined/filter/list/list.h"
#include "porcupined/message/field.h"

/* ---- reading ---- */

struct list_message {
	/* Borrowed. The header ends before the first line that is not a field; the body follows the empty line. */
	struct message_text text, header, body;
	struct message_text from, subject, message_id; /* raw values */
	char author[LIST_ADDRESS_SIZE];                /* the only address in From, if it is plain; else "" */
	bool replied;                                  /* a report or an automatic reply */
	bool generated;                                /* other automatic mail */
	bool from_list;                                /* any list has sent it */
	bool looped, looped_owner;                     /* this list has sent it: as a post or notice; to its owners */
	bool forged;                                   /* one of our nodes has found that it fails DMARC */
	bool spam;
};

struct list_arrival {
	const char *sender; /* "" is null */
	bool spam;
	bool (*is_our_host)(const char *name, void *arg); /* NULL: no host is */
	void *arg;
};

/* Returns 0 or -ENOMEM. */
int list_message_read(struct list_message *message, const struct list *list, const struct list_arrival *arrival,
		      const void *text, size_t n);
/* Appends a raw value as one line of UTF-8 without control characters, cut to max bytes. Returns 0 or -errno. */
int list_line_append(struct keel_buffer *out, struct message_text value, size_t max);

enum list_word { LIST_WORD_NONE, LIST_WORD_CONFIRM, LIST_WORD_APPROVE, LIST_WORD_REJECT };

/* The word that is the whole subject or the whole first unquoted line, which no auto-responder writes; or -errno. */
int list_message_word(const struct list_message *message);
/* Returns 1 if it is a DSN (RFC 3464) which says that the address is bad, 0 if not, or -errno. */
int list_message_is_hard_bounce(const struct list_message *message);

/* ---- deciding ---- */

/* X(name, stored and JSON name, whether a post is held for it instead of dropped, text) */
#define LIST_REASONS(X)                                                                                                \
	X(NONE, "none", false, "accepted")                                                                             \
	X(LOOP, "loop", false, "the list has sent this message")                                                       \
	X(AUTOMATIC, "automatic", false, "the message is automatic mail")                                              \
	X(DUPLICATE, "duplicate", false, "the same message was posted within a day")                                   \
	X(TOKEN, "token", false, "the address has expired or is not valid")                                            \
	X(NO_WORD, "no_word", false, "neither the subject nor the first line is the requested word")          \
	X(NO_EFFECT, "no_effect", false, "the request has no effect")                                                  \
	X(SOFT_BOUNCE, "soft_bounce", false, "the message is not a hard bounce")                                       \
	X(SHARED_BOUNCE, "shared_bounce", false, "posts bounce for all members in other domains")                      \
	X(LIMIT, "limit", false, "the limit on replies has been reached")                                              \
	X(FULL, "full", false, "the list has reached its limit of held messages or members")                               \
	X(NO_LIST, "no_list", false, "the list has been removed")                                                      \
	X(SPAM, "spam", true, "a filter has marked the message as spam")                                               \
	X(DMARC, "dmarc", true, "the message fails DMARC")                                                             \
	X(NO_AUTHOR, "no_author", true, "From does not have exactly one plain address")                                \
	X(ADDRESS, "address", true, "the message was sent to an unknown command address")                              \
	X(NOT_MEMBER, "not_member", true, "the author is not a member, or is not proven")                              \
	X(MODERATED, "moderated", true, "the list is moderated")                                                       \
	X(GENERATED, "generated", true, "the message is marked as bulk or automatic mail")                             \
	X(RATE, "rate", true, "the author has posted too often within an hour")                                        \
	X(RECIPIENTS, "recipients", true, "the members' aliases lead to too many recipients")                          \
	X(SUBSCRIPTION, "subscription", true, "subscriptions need approval")

enum list_reason {
#define X(name, key, held, text) LIST_REASON_##name,
	LIST_REASONS(X)
#undef X
		LIST_REASON_COUNT
};

extern const struct list_reason_row {
	const char *key;
	bool held;
	const char *text;
} list_reasons[LIST_REASON_COUNT];

/* Returns LIST_REASON_NONE for an unknown key. */
enum list_reason list_reason_find(const char *key);

/* What the list's records say about a post. */
struct list_standing {
	unsigned roles; /* of the author: a bit for each enum list_role */
	bool duplicate, over_rate, unknown_address;
};

enum list_reason list_post_decide(const struct list *list, const struct list_message *message,
				  const struct list_standing *standing);
/* Any reason drops a message to a command address. */
enum list_reason list_command_decide(enum list_command command, const struct list_message *message);
/* The command that a message to the posting address means: some only have "unsubscribe" as their subject. */
enum list_command list_post_command(const struct list_message *message);

/* ---- writing: all functions append text with CRLF, and return 0 or -errno ---- */

/* Of a new Date and Message-ID field. */
struct list_stamp {
	const char *id;
	uint64_t now;
};

/* The text that all members get. */
int list_post_write(struct keel_buffer *out, const struct list *list, const struct list_message *message,
		    const struct list_stamp *stamp);
/* A member's own fields, unfolded, with separator between them. url is the one-click listener's, or "". */
int list_member_fields_write(struct keel_buffer *out, const struct list *list, const char *id, uint64_t now,
			     const char *url, char separator);
/* A message to the owner address, as the owners get it. */
int list_forward_write(struct keel_buffer *out, const struct list *list, const struct list_message *message);
/* UTF-8 without control characters, as a display name (RFC 5322 3.2.5). */
int list_phrase_write(struct keel_buffer *out, const uint8_t *text, size_t n);

enum list_notice_kind {
	LIST_NOTICE_HELP,
	LIST_NOTICE_CLOSED,
	LIST_NOTICE_CONFIRM_JOIN,
	LIST_NOTICE_CONFIRM_LEAVE,
	LIST_NOTICE_WELCOME,
	LIST_NOTICE_GOODBYE,
	LIST_NOTICE_HELD,     /* to the author */
	LIST_NOTICE_REJECTED, /* likewise */
	LIST_NOTICE_FULL,     /* likewise */
	LIST_NOTICE_MODERATE,
	LIST_NOTICE_MISSED,    /* to the owners; person has a line for each member */
	LIST_NOTICE_SUSPENDED, /* to the owners */
	/* To the author of a reply to a token that lacks the requested word. */
	LIST_NOTICE_UNCLEAR_JOIN,
	LIST_NOTICE_UNCLEAR_LEAVE,
	LIST_NOTICE_UNCLEAR_VERDICT,
};

struct list_notice {
	enum list_notice_kind kind;
	struct list_stamp stamp;
	const char *person;                 /* whom it is sent to or about */
	const char *id;                     /* for the token */
	enum list_reason reason;            /* why the message is held */
	const struct list_message *message; /* that is held or rejected */
};

int list_notice_write(struct keel_buffer *out, const struct list *list, const struct list_notice *notice);

#endif
