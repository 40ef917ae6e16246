// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Attempts: the first slice of a command, on a thread that must not wait. A command that meets its limits before it
 * has had an effect is rewound, and starts again in imap_session_work(). FETCH and SEARCH continue there instead.
 */
#include <errno.h>

#include "porcupined/protocol/imap/session.h"

#define ATTEMPT_LINE_MAX 1024u
#define ATTEMPT_BITMAPS_MAX (4u << 20) /* bytes that the sequence sets of a command may fill */

/* Every second byte of the line may begin a range, and every range may span the mailbox. */
static bool command_is_small(const struct imap_session *s)
{
	return s->command->attempts && s->line.len <= ATTEMPT_LINE_MAX &&
	       s->line.len / 2 * (imap_view_count(&s->view) / 8) <= ATTEMPT_BITMAPS_MAX;
}

bool imap_attempt_fits(const struct imap_session *s)
{
	size_t from = 0;

	for (unsigned n = 0; n <= IMAP_ATTEMPT_MESSAGES; n++) {
		from = imap_chosen_next(&s->chosen, from);
		if (from == SIZE_MAX)
			return true;
		from++;
	}
	return false;
}

bool imap_attempt_stop(struct imap_session *s, int error)
{
	/* After a submitted change, these errors are its result. */
	if (!s->attempting || s->submitted)
		return false;
	s->submitted = error == -EINPROGRESS;
	s->rewinding = error == -EAGAIN;
	return s->submitted || s->rewinding;
}

enum imap_attempt imap_session_attempt(struct imap_session *s, struct keel_buffer *out)
{
	uint8_t line[ATTEMPT_LINE_MAX]; /* parsing unquotes strings in place */
	const size_t start = out->len;

	if (s->mode != IMAP_MODE_WORK)
		return IMAP_ATTEMPT_ENDED;
	if (s->reporting || s->view.shared)
		return IMAP_ATTEMPT_WORK;
	if (!s->submitted && !s->may_resume && (s->begun || !command_is_small(s)))
		return IMAP_ATTEMPT_WORK;
	memcpy(line, s->line.data, s->line.len);
	s->attempting = true;
	imap_session_work(s, out);
	s->attempting = false;
	if (s->mode != IMAP_MODE_WORK)
		return IMAP_ATTEMPT_ENDED;
	if (s->submitted)
		return IMAP_ATTEMPT_SUBMITTED;
	if (s->rewinding) {
		memcpy(s->line.data, line, s->line.len);
		out->len = start;
		imap_command_rewind(s);
	}
	return IMAP_ATTEMPT_WORK;
}
