// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/sendmail/send.h"

#include <err.h>
#include <sysexits.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/sendmail/record.h"
#include "tools/sendmail/spool.h"

/* Returns true if the spool has the message for all recipients that are still open. */
static bool job_keep(struct job *job, const char *spool)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer record = { 0 };
	int ret;

	if (!*spool)
		return false;
	draft_add_date(&job->draft, (uint64_t)time(NULL));
	ret = record_encode(job, &record);
	if (!ret)
		ret = spool_submit(spool, &record);
	if (ret == -EDQUOT)
		warnx("cannot keep the message in the spool: it is full; see porcupine-sendmail(8)");
	else if (ret == -E2BIG)
		warnx("cannot keep the message in the spool: it has too many recipients; see porcupine-sendmail(8)");
	else if (ret && !socket_is_down(ret))
		warnx("cannot keep the message in the spool at %s: %s", spool, strerror(-ret));
	return !ret;
}

static bool job_has_open_recipient(const struct job *job)
{
	for (size_t i = 0; i < job->outcomes.len / sizeof(struct smtp_outcome); i++)
		if (outcome_is_open(&job_outcomes(job)[i]))
			return true;
	return false;
}

static int job_report(const struct job *job, bool is_kept)
{
	const struct smtp_outcome *outcome = job_outcomes(job);
	int status = EX_OK;

	for (const char *recipient = NULL; (recipient = job_recipient_next(job, recipient)); outcome++) {
		if (outcome->fate == SMTP_FATE_TAKEN)
			continue;
		if (outcome->fate != SMTP_FATE_REFUSED && is_kept) {
			warnx("kept in the spool for %s: %s %s", recipient, outcome->status, outcome->text);
			continue;
		}
		warnx("not sent to %s: %s %s", recipient, outcome->status, outcome->text);
		if (outcome->fate != SMTP_FATE_REFUSED)
			status = EX_TEMPFAIL;
		else if (status == EX_OK)
			status = !strcmp(outcome->status, "5.1.1") ? EX_NOUSER : EX_DATAERR;
	}
	return status;
}

int job_send(struct job *job, const char *spool)
{
	int ret = job_attempt(job, 0);
	bool is_kept = false;

	if (socket_is_down(ret))
		is_kept = job_keep(job, spool);
	if (socket_is_down(ret) && !is_kept && job->wait) {
		ret = job_attempt(job, job->wait);
		/* The spool may have started meanwhile. */
		if (socket_is_down(ret))
			is_kept = job_keep(job, spool);
	}
	if (is_kept) {
		warnx("kept in the spool until porcupined listens on %s", job->socket);
		return EX_OK;
	}
	if (ret) {
		job_warn(job, ret);
		return ret == -ENOMEM ? EX_OSERR : EX_TEMPFAIL;
	}
	if (job_has_open_recipient(job))
		is_kept = job_keep(job, spool);
	return job_report(job, is_kept);
}
