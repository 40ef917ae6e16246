/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Scheduling (RFC 6638) with iTIP messages (RFC 5546) in mail (RFC 6047): the messages that a user's change causes, and
 * the change that a received message causes. See Documentation/design/calendars.md. Pure.
 *
 * The functions return 0, -errno, or an enum content_fault with its cause in itip->why. Times are Unix seconds.
 */
#ifndef PORCUPINED_PROTOCOL_ITIP_ITIP_H
#define PORCUPINED_PROTOCOL_ITIP_ITIP_H

#include "porcupined/message/field.h"
#include "porcupined/protocol/calendar/lines.h"

#define ITIP_PRODUCT "-//OSNC//Porcupine//EN"
#define ITIP_MAILS_MAX 100u /* of one change */
#define ITIP_MAIL_BYTES_MAX (16u << 20)
#define ITIP_TAG_SIZE sizeof("\"0123456789abcdef\"")

enum itip_method { ITIP_REQUEST, ITIP_CANCEL, ITIP_REPLY, ITIP_METHOD_COUNT };

/* X(name, PARTSTAT, word in a subject) */
#define ITIP_ANSWERS(X) \
	X(NEEDS_ACTION, "NEEDS-ACTION", "Not answered") \
	X(ACCEPTED, "ACCEPTED", "Accepted") \
	X(TENTATIVE, "TENTATIVE", "Tentative") \
	X(DECLINED, "DECLINED", "Declined") \
	X(DELEGATED, "DELEGATED", "Delegated") \
	X(COMPLETED, "COMPLETED", "Completed") \
	X(IN_PROCESS, "IN-PROCESS", "In progress")

enum itip_answer {
#define X(name, partstat, word) ITIP_##name,
	ITIP_ANSWERS(X)
#undef X
		ITIP_ANSWER_COUNT
};

extern const char *const itip_method_names[ITIP_METHOD_COUNT], *const itip_answer_names[ITIP_ANSWER_COUNT];

struct itip_mail {
	const char *sender;
	struct keel_buffer recipients; /* addresses, each with a NUL */
	struct keel_buffer text;
};

/* For one decision. Set the first members and zero the rest. All inputs must outlast it, and it must not move. */
struct itip {
	int64_t now;
	const char *nonce;   /* letters and digits that make a Message-ID unique */
	const char *address; /* of the user, in whose name the decision is made */
	/* Whether the user has the address. Returns 1, 0 or -errno. */
	int (*owns)(void *arg, const char *address);
	/* The same for the address of a group that has the user as a member. */
	int (*is_member)(void *arg, const char *address);
	void *arg;
	bool omits_files; /* messages carry links to attachments, but not their content */

	struct keel_buffer data; /* the object to store; empty if the given bytes stay as they are */
	struct itip_mail mails[ITIP_MAILS_MAX];
	size_t n_mails;
	struct keel_buffer why;

	struct content content;
	size_t copied_lines, copied_bytes, mail_bytes;
	int error;
};

void itip_exit(struct itip *itip);

/* The address in the value of a line such as ATTENDEE, if mail can be sent to it; else NULL. */
const char *itip_address(struct content *content, const struct content_line *line);

/* ---- a stored copy ---- */

/* Lasts as long as the struct itip. */
struct itip_copy {
	const char *organizer; /* or NULL */
	const char *recipient; /* who has received or answered it as an invitation, or NULL */
	bool was_sent;         /* from this copy, or from one that it was made from */
	bool is_fresh;         /* a client may be about to delete the copy that it was made from */
	struct itip_object *object;
};

/* 'stored' is the time of the copy's last change. */
int itip_copy_read(struct itip *itip, struct message_text text, int64_t stored, struct itip_copy *out);
/* Whether the user is among the attendees. Returns 1, 0 or -errno. */
int itip_copy_lists_user(struct itip *itip, const struct itip_copy *copy);

/* ---- a client's change ---- */

/* What the request's condition shows of the version that the client has edited. */
enum itip_basis {
	ITIP_BASIS_UNKNOWN,
	ITIP_BASIS_TAG,     /* it may lack answers that have arrived since */
	ITIP_BASIS_CURRENT, /* it is the stored one */
};

struct itip_change {
	struct message_text before, after; /* empty for a new object, and for a deletion */
	enum itip_basis basis;
	bool is_reply_unwanted; /* Schedule-Reply: F */
};

/* Sets data and mails. Errors: -ESTALE, an attendee's copy from before the organizer's last update. */
int itip_change(struct itip *itip, const struct itip_change *change);
/*
 * Writes the quoted schedule tag (RFC 6638, 3.2.10), which stays the same when an answer arrives. Returns 0, -ENOMEM, or
 * -ENOENT for an object without an organizer.
 */
int itip_tag(const void *data, size_t len, char out[ITIP_TAG_SIZE]);

/* ---- a received message ---- */

struct itip_person {
	const char *name, *address; /* may be empty */
	enum itip_answer answer;
};

/* Lasts as long as the struct itip. */
struct itip_message {
	enum itip_method method;
	struct content_facts facts;
	struct message_text text; /* the iTIP object, without alarms */
	const char *from;         /* as the header claims it; may be empty */
	bool is_enclosed;         /* in an attached message, for which the sender does not vouch */

	/* Of the series, or else of the first instance. */
	const char *summary, *location;
	struct itip_person organizer, *attendees;
	size_t n_attendees;
	struct calendar_range time;
	bool has_time, is_all_day, recurs;

	struct itip_object *object;
};

/* Finds the iTIP object in a message (RFC 5322). Errors: -ENOENT. */
int itip_message_read(struct itip *itip, struct message_text mail, struct itip_message *out);

/* X(name, state for the webmail, explanation). Of several for the parts of one message, the first counts. */
#define ITIP_OUTCOMES(X) \
	X(ADDED, "new", "added the event") \
	X(UPDATED, "update", "updated the event") \
	X(CANCELLED, "cancel", "marked the event as cancelled") \
	X(ANSWERED, "reply", "recorded the answer") \
	X(CURRENT, "current", "no change: the calendar has this version") \
	X(APPLIED, "applied", "no change: the calendar already agrees") \
	X(OUTDATED, "outdated", "no change: the calendar has a later version") \
	X(NOT_FOUND, "foreign", "no change: the user organizes no such event") \
	X(OWN, "foreign", "no change: the user is the organizer") \
	X(COLLEAGUES, "foreign", "no change: the calendar has a colleague's copy of the event") \
	X(OTHER_ORGANIZER, "foreign", "no change: the stored event does not have this organizer") \
	X(UNPROVEN, "foreign", "no change: the sender is not proven") \
	X(UNKNOWN_SENDER, "foreign", "no change: the sender is neither a colleague nor known to the user") \
	X(NOT_ORGANIZER, "foreign", "no change: the sender is not the organizer") \
	X(NOT_ATTENDEE, "foreign", "no change: the sender is not an attendee")

enum itip_outcome {
#define X(name, state, explanation) ITIP_OUTCOME_##name,
	ITIP_OUTCOMES(X)
#undef X
};

static inline bool itip_outcome_changes(enum itip_outcome outcome)
{
	return outcome <= ITIP_OUTCOME_ANSWERED;
}

struct itip_receipt {
	struct message_text stored; /* the user's object with the message's UID, or empty */
	const char *sender;         /* proven, or NULL */
	bool is_known;              /* the sender may add an event */
	bool is_confirmed;          /* by the user, which replaces any proof */
	enum itip_answer answer;    /* that the user gives to a request, unless it is ITIP_NEEDS_ACTION */

	enum itip_outcome outcome;
	enum itip_answer own_answer; /* as stored before */
	bool is_from_stranger;       /* the From field names neither the organizer nor, in a reply, an attendee */
};

/* Sets data, and for an answer also mails. Call it once for a message that has been read. */
int itip_receive(struct itip *itip, const struct itip_message *message, struct itip_receipt *receipt);

#endif
