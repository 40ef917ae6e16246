// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/recent_mail.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/node/correspondent.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/problem/full.h"
#include "porcupined/node/problem/provider.h"
#include "porcupined/node/route.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/sha256.h"

#define MS 1000
#define AGE_MAX_SECONDS UINT32_MAX
#define FULL_KEPT_DELAYS 720 /* a day, as shipped */

_Static_assert(RESULT_ROUTE_SIZE == ROUTE_NAME_SIZE, "a result names its route");

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* Like the metrics, this outlasts a restart of the services. Times are monotonic. */
static struct {
	struct result_set results;
	struct provider_set providers;
	json_t *full;            /* see node/problem/full.h */
	uint64_t kept, diverted; /* the parts of these metrics that have been collected */
	bool accounts_fail;      /* a script or a quota has turned mail away, and no account has got any since */
} recent;

static uint32_t text_hash(const char *text)
{
	uint8_t digest[EVP_MAX_MD_SIZE] = { 0 };
	uint32_t hash;

	EVP_Digest(text, strlen(text), digest, NULL, keel_sha256(), NULL);
	memcpy(&hash, digest, sizeof(hash));
	return hash;
}

static int64_t now_ms(void)
{
	return (int64_t)keel_clock_ms(CLOCK_MONOTONIC);
}

static void failure_describe(struct result *result, const struct recent_attempt *attempt)
{
	const struct blame_attempt *outcome = &attempt->outcome;
	char cause[32], answer[2 * sizeof(result->answer)];

	/* The texts of one cause differ in addresses and IDs. */
	if (outcome->code)
		snprintf(cause, sizeof(cause), "%u %.12s", outcome->code, outcome->status);
	else
		snprintf(cause, sizeof(cause), "%.12s", outcome->status);
	snprintf(answer, sizeof(answer), "%.255s%s%s %.255s", attempt->server, *attempt->server ? ": " : "", cause,
		 outcome->text);
	problem_text_copy(result->answer, sizeof(result->answer), answer);
	result->cause = text_hash(cause);
	result->is_unanswered = !outcome->code;
}

static void provider_note(const struct recent_attempt *attempt, struct result result)
{
	/* Anyone can have mail forwarded or answered, and so could provoke the refusals. */
	const bool is_refusal = result.fate == RESULT_FAILED && attempt->is_own &&
				blame_attempt_is_refusal(&attempt->outcome);

	if (result.fate != RESULT_ACCEPTED && !is_refusal)
		return;
	provider_name_format(result.route, attempt->exchanger);
	provider_set_note(&recent.providers, &result);
}

void recent_mail_note_attempt(const struct recent_attempt *attempt)
{
	struct result result = { .kind = PROBLEM_SENDING_FAILS, .fate = attempt->fate, .tried = now_ms() };

	if (attempt->fate == RESULT_FAILED && !blame_attempt_counts(&attempt->outcome))
		result.fate = RESULT_EXCUSED;
	if (result.fate == RESULT_FAILED || result.fate == RESULT_HOP_DOWN)
		failure_describe(&result, attempt);
	problem_text_copy(result.route, sizeof(result.route), attempt->route);
	result.message = text_hash(attempt->message);
	result.address = text_hash(attempt->recipient);
	result.party = text_hash(attempt->party);
	result.date = result.tried;
	/* A next hop that is down says nothing about this message, and all about the present. */
	if (attempt->fate != RESULT_HOP_DOWN)
		result.date -= (int64_t)MIN(attempt->age, AGE_MAX_SECONDS) * MS;
	pthread_mutex_lock(&lock);
	result_set_add(&recent.results, &result);
	if (*attempt->exchanger)
		provider_note(attempt, result);
	pthread_mutex_unlock(&lock);
}

/* Accepted messages come from a counter, which costs their delivery no request to the core. */
static void accepted_collect(void)
{
	const uint64_t kept = node_metric.incoming_kept, diverted = node_metric.incoming_diverted;
	uint64_t accepted = kept - recent.kept;
	struct result result = { .kind = PROBLEM_RECEIVING_FAILS, .fate = RESULT_ACCEPTED };

	if (accepted)
		recent.accounts_fail = false;
	/* Forwarded mail and junk may pass while a script loses all other mail. */
	if (!recent.accounts_fail)
		accepted += diverted - recent.diverted;
	/* They precede a failure of the same millisecond. */
	result.date = result.tried = now_ms() - 1;
	for (uint64_t left = MIN(accepted, RESULTS_PER_PATH); left; left--) {
		result.message = result.address = arc4random();
		result_set_add(&recent.results, &result);
	}
	recent.kept = kept;
	recent.diverted = diverted;
}

/* A client cannot cause these, so they count for any sender. */
static bool reason_is_own_failure(enum smtp_reason reason)
{
	switch (reason) {
	case SMTP_REASON_EMPTY_NODE:
	case SMTP_REASON_UNVERIFIED:
	case SMTP_REASON_MILTER_FAILED:
	case SMTP_REASON_SIEVE_LATER:
	case SMTP_REASON_STORAGE:
	case SMTP_REASON_NO_SPACE:
		return true;
	default:
		return false;
	}
}

static bool reason_is_temporary(enum smtp_reason reason)
{
	static const bool are_temporary[SMTP_REASON_COUNT] = {
#define X(name, code, ...) [SMTP_REASON_##name] = (code) / 100 == 4,
		SMTP_REASONS(X)
#undef X
	};

	return are_temporary[reason];
}

static bool sender_is_believed(const struct turned_away *mail)
{
	/* A failure of DNS both defers the mail and prevents its proof. */
	if (mail->proof == TURNED_AWAY_UNRESOLVED)
		return mail->reason == SMTP_REASON_FROM_UNVERIFIED;
	return mail->proof == TURNED_AWAY_PROVEN;
}

/* Case and subaddresses do not make further senders. */
static uint32_t sender_hash(const char *sender)
{
	char canonical[ADDRESS_MAX];

	return text_hash(address_parse(sender, false, canonical) ? sender : canonical);
}

static void turned_away_add(const struct turned_away *mail)
{
	struct result result = { .kind = PROBLEM_RECEIVING_FAILS, .fate = RESULT_FAILED };
	char cause[64];

	/* A retry has no ID in common with the first attempt, so a sender counts once. So does a full account. */
	result.message = result.party = sender_hash(mail->sender);
	result.address = mail->account ? text_hash(mail->account) : result.message;
	snprintf(cause, sizeof(cause), "%.*s", (int)strcspn(mail->answer, ":"), mail->answer);
	result.cause = text_hash(cause) & ~(RESULT_CAUSE_FINAL | RESULT_CAUSE_DEFERRED);
	if (!reason_is_temporary(mail->reason))
		result.cause |= RESULT_CAUSE_FINAL;
	else if (!reason_is_own_failure(mail->reason))
		result.cause |= RESULT_CAUSE_DEFERRED;
	problem_text_copy(result.answer, sizeof(result.answer), mail->answer);
	if (node_metrics_collect)
		node_metrics_collect();
	pthread_mutex_lock(&lock);
	/* Earlier successes must not look like a recovery. */
	accepted_collect();
	recent.accounts_fail |= mail->is_by_account;
	result.date = result.tried = now_ms();
	result_set_add(&recent.results, &result);
	pthread_mutex_unlock(&lock);
}

static void full_account_note(const struct turned_away *mail)
{
	pthread_mutex_lock(&lock);
	if (!recent.full)
		recent.full = json_object();
	full_table_note(recent.full, mail->account, sender_hash(mail->sender), mail->size, now_ms());
	pthread_mutex_unlock(&lock);
}

bool recent_mail_note_turned_away(struct tally *tally, const struct turned_away *mail)
{
	if (mail->account)
		full_account_note(mail);
	if (!reason_is_own_failure(mail->reason)) {
		if (!correspondent_exists(tally, mail->sender))
			return false;
		if (!sender_is_believed(mail))
			return true;
	}
	turned_away_add(mail);
	return false;
}

json_t *recent_mail_report_full(int64_t delay_ms)
{
	json_t *table;

	pthread_mutex_lock(&lock);
	full_table_expire(recent.full, now_ms() - FULL_KEPT_DELAYS * delay_ms);
	table = json_deep_copy(recent.full);
	pthread_mutex_unlock(&lock);
	return table;
}

json_t *recent_mail_report(int64_t delay_ms)
{
	KEEL_CLEANUP(result_set_exit) struct result_set verdicts = { 0 };
	json_auto_t *more = NULL;
	json_t *rows;

	pthread_mutex_lock(&lock);
	accepted_collect();
	rows = result_set_encode(&recent.results, now_ms());
	provider_set_report(&recent.providers, now_ms(), delay_ms, &verdicts);
	pthread_mutex_unlock(&lock);
	more = result_set_encode(&verdicts, now_ms());
	json_array_extend(rows, more);
	return rows;
}
