// SPDX-License-Identifier: GPL-2.0-or-later
/* The notices of an entry that gets no further attempt. They quote nothing of it, since the service must not parse it. */
#include <err.h>
#include <inttypes.h>
#include <pwd.h>

#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/sendmail/spool.h"
#include "tools/sendmail/submit.h"

/* Without a reply of the node, the outcome has no code. */
static struct smtp_outcome notice_submit(const struct spool_entry *entry, const char *cause, const char *node,
					 const char *to)
{
	KEEL_CLEANUP(job_exit) struct job notice = { .socket = node };
	const struct smtp_outcome unsent = { .fate = SMTP_FATE_LATER };
	char name[NAME_MAX];

	spool_entry_name(entry, name);
	job_set_sender(&notice, "");
	keel_buffer_append(&notice.recipients, to, strlen(to) + 1);
	keel_buffer_printf(&notice.draft.header,
			   "To: <%s>\r\nSubject: Undelivered mail\r\nAuto-Submitted: auto-generated\r\n", to);
	keel_buffer_printf(&notice.draft.body, "A message of uid %" PRIu64 ", dated ", entry->uid);
	message_date_append(&notice.draft.body, entry->time_us / 1000000);
	keel_buffer_printf(&notice.draft.body,
			   ", may not have been sent:\r\n%s.\r\n"
			   "The log of porcupine-spool.service has the details, and mailq lists the message.\r\n"
			   "It stays in the file %s.invalid; see porcupine-sendmail(8).\r\n",
			   cause, name);
	if (notice.recipients.failed || notice.draft.header.failed || notice.draft.body.failed)
		return unsent;
	if (job_attempt(&notice, 0))
		return unsent;
	return *job_outcomes(&notice);
}

/* Only root can read the file, so the postmaster must know; the user's notice may fail. */
bool spool_notice_send(const struct spool_entry *entry, const char *cause, const char *node, bool is_expired)
{
	const struct smtp_outcome outcome = notice_submit(entry, cause, node, "postmaster");
	const struct passwd *user = getpwuid((uid_t)entry->uid);
	const bool is_last_attempt = is_expired && outcome.code;
	char name[NAME_MAX];

	spool_entry_name(entry, name);
	warnx("%s: %s", name, cause);
	if (outcome.fate != SMTP_FATE_TAKEN && outcome.code)
		warnx("%s: cannot notify the postmaster: %s %s", name, outcome.status, outcome.text);
	if (outcome_is_open(&outcome) && !is_last_attempt)
		return false;
	/* The mail for root is the postmaster's. */
	if (user && entry->uid)
		notice_submit(entry, cause, node, user->pw_name);
	return true;
}
