/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Arguments with a syntax of their own. The compiler parses the constant ones and the run parses the rest, with the same
 * errors.
 */
#ifndef PORCUPINED_FILTER_SIEVE_ARGUMENT_H
#define PORCUPINED_FILTER_SIEVE_ARGUMENT_H

#include "porcupined/filter/sieve/task.h"

/* Returns the name of a mailbox as IMAP has it, or NULL if no mailbox can have it. */
const char *sieve_mailbox_normalize(struct sieve_task *task, struct message_text name);
/* The same; an invalid name skips the command. */
const char *sieve_mailbox_parse(struct sieve_task *task, struct message_text name);

/*
 * Appends the unquoted address and, if name is given, the display name of "a@b" or "Name <a@b>" (RFC 5228 2.4.2.3).
 * Returns whether the text is valid.
 */
bool sieve_address_read(struct message_text text, struct keel_buffer *address, struct keel_buffer *name);
/* Returns that address, or fails the task. */
const char *sieve_address_parse(struct sieve_task *task, struct message_text text);

struct sieve_mailto {
	const char *recipients[SIEVE_ACTIONS_MAX];
	size_t n;
	struct message_text subject, body; /* at is NULL for a missing one */
};

/* Reads a mailto URI (RFC 6068). Returns NULL, or the reason why it is invalid. */
const char *sieve_mailto_read(struct sieve_task *task, struct message_text uri, struct sieve_mailto *mailto);
/* Returns whether there is something to send. */
bool sieve_mailto_parse(struct sieve_task *task, struct message_text uri, struct sieve_mailto *mailto);
bool sieve_importance_check(struct sieve_task *task, struct message_text importance);

enum sieve_envelope_part { SIEVE_ENVELOPE_FROM, SIEVE_ENVELOPE_TO, SIEVE_ENVELOPE_AUTH };

enum sieve_envelope_part sieve_envelope_parse(struct sieve_task *task, struct message_text part);
/* Returns minutes east of UTC; for an invalid zone, local with a warning. */
int sieve_zone_parse(struct sieve_task *task, struct message_text zone, int local);

#define SIEVE_DATE_MAX 40
/* Writes a date part (RFC 5260 4.2) of a time in Unix seconds. Returns false with a warning for an unknown part. */
bool sieve_date_format(struct sieve_task *task, struct message_text part, int64_t time, int zone,
		       char out[SIEVE_DATE_MAX]);

bool sieve_field_name_check(struct sieve_task *task, struct message_text name);

struct sieve_regex;

/* Compiles a POSIX extended regular expression into the task's memory. One that exceeds a limit fails at its use. */
const struct sieve_regex *sieve_regex_compile(struct sieve_task *task, struct message_text pattern, bool caseless);
/* Searches the value. A match sets those of the first n captures that took part. */
bool sieve_regex_match(struct sieve_task *task, const struct sieve_regex *regex, struct message_text value,
		       struct message_text *captures, unsigned n);

#endif
