// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/guess.h"

#include <pthread.h>
#include <string.h>

#define MINUTE (60 * TALLY_SECOND)
#define DAY (MINUTE * 60 * 24)
#define KNOWN_TIME (30 * DAY)
#define WRONG_TIME DAY
/* Each account that logs in marks one of its client's slots. Accounts may share a slot, but none counts twice. */
#define CLIENT_SLOTS 256
#define SLOT_TIME (7 * DAY)
#define OFFICE_ACCOUNTS_MIN 3
#define QUEUED_MAX 4 /* logins of one client that wait for their turn: each keeps one of its connections */
#define UNHELD_MAX 2 /* concurrent logins that are answered without GUESS_HOLD_MS; mail clients open several sessions */

/* These numbers enter the keys, which nodes exchange. */
enum scope { SCOPE_CLIENT, SCOPE_USER, SCOPE_QUEUE };
enum counter {
	COUNTER_WRONG,   /* different wrong passwords */
	COUNTER_PENDING, /* hashes in flight */
	COUNTER_ANSWERS, /* wrong passwords, with the repeated ones */
};

/* The time in which one unit drains. The pending ones of a node that has died must go soon. */
static const uint64_t units[] = {
	[COUNTER_WRONG] = MINUTE,
	[COUNTER_PENDING] = 10 * TALLY_SECOND,
	[COUNTER_ANSWERS] = MINUTE,
};

/* Makes one step of the decision and the charge, which involve several buckets. */
static pthread_mutex_t guess_lock = PTHREAD_MUTEX_INITIALIZER;

static uint64_t counter_get(const struct guess *guess, const struct guess_bound *bound, enum counter counter,
			    uint64_t now)
{
	const uint64_t level = tally_level(guess->tally, TALLY_GUESSES, bound->key + counter, now);

	return (level + units[counter] - 1) / units[counter];
}

static void counters_add(const struct guess *guess, enum counter counter, int64_t count, uint64_t now)
{
	const uint64_t unit = units[counter];

	for (const struct guess_bound *bound = guess->bounds; bound < guess->bounds + GUESS_SUBJECTS; bound++) {
		const uint64_t key = bound->key + counter;

		if (bound->enforced)
			tally_add(guess->tally, TALLY_GUESSES, key, count * (int64_t)unit, now);
		/* A known client's mistakes count for the account, but since nothing stops them they run up no debt. */
		else if (bound->limit && counter != COUNTER_PENDING)
			tally_take(guess->tally, TALLY_GUESSES, key, unit, bound->limit * unit, now);
	}
}

/* Whether a counter has reached a limit, not counting 'own' units. */
static enum guess_verdict counters_check(const struct guess *guess, enum counter counter, uint64_t own, uint64_t now)
{
	for (enum guess_subject subject = 0; subject < GUESS_SUBJECTS; subject++) {
		const struct guess_bound *bound = &guess->bounds[subject];

		if (bound->enforced && counter_get(guess, bound, counter, now) >= bound->limit + own)
			return subject == GUESS_CLIENT ? GUESS_CLIENT_EXCEEDED : GUESS_ACCOUNT_EXCEEDED;
	}
	return GUESS_GRANTED;
}

/* The greater of the client's and the account's. */
static uint64_t counters_max(const struct guess *guess, enum counter counter, uint64_t now)
{
	uint64_t max = 0;

	for (const struct guess_bound *bound = guess->bounds; bound < guess->bounds + GUESS_SUBJECTS; bound++) {
		const uint64_t count = bound->enforced ? counter_get(guess, bound, counter, now) : 0;

		if (count > max)
			max = count;
	}
	return max;
}

/* Whether a limit would be exceeded if all pending passwords were wrong, and 'more' others. */
static bool pending_exceed(const struct guess *guess, uint64_t more, uint64_t own, uint64_t now)
{
	for (const struct guess_bound *bound = guess->bounds; bound < guess->bounds + GUESS_SUBJECTS; bound++) {
		uint64_t count = more;

		if (!bound->enforced)
			continue;
		count += counter_get(guess, bound, COUNTER_WRONG, now);
		count += counter_get(guess, bound, COUNTER_PENDING, now);
		if (count > bound->limit + own)
			return true;
	}
	return false;
}

/* A neighbour's failures, or those of strangers, do not count where the account has logged in. */
static void bounds_init(struct guess *guess, const struct guess_request *request, uint64_t client, uint64_t user,
			bool known)
{
	const uint64_t per_client = request->limits[GUESS_CLIENT], per_account = request->limits[GUESS_ACCOUNT];
	/* Guesses say nothing about a new password, so that starts afresh. */
	const uint64_t account = tally_key(user, request->hash, strlen(request->hash));

	guess->password_key = tally_key(account, request->password, strlen(request->password));
	if (known || request->trusted)
		client ^= account;
	/* Its own limit bounds a trusted client, and it must work after a crash has lost the known clients. */
	known |= request->trusted && per_client > 0;
	guess->bounds[GUESS_CLIENT] = (struct guess_bound){ client, per_client, per_client > 0 };
	guess->bounds[GUESS_ACCOUNT] = (struct guess_bound){ account, per_account, per_account && !known };
}

static void rates_init(struct guess *guess, const struct guess_request *request, uint64_t client, uint64_t user,
		       bool known)
{
	const uint64_t kind = request->is_token ? UINT64_MAX : 0;
	/* Tokens without a name are not those of one user. */
	const bool has_user = !request->is_token || *request->user;

	guess->buckets = request->buckets;
	/* The sum keeps a known user's share of the client's rate apart from the user's rate. */
	guess->rates[GUESS_CLIENT] = (struct guess_bound){ (known ? client + user : client) ^ kind,
							   request->rates[GUESS_CLIENT], !request->trusted };
	guess->rates[GUESS_ACCOUNT] =
		(struct guess_bound){ client ^ user ^ kind, request->rates[GUESS_ACCOUNT], has_user };
}

void guess_init(struct guess *guess, struct tally *tally, const struct guess_request *request, uint64_t now)
{
	const uint64_t client = tally_key(SCOPE_CLIENT, &request->client, sizeof(request->client));
	const uint64_t user = tally_key(SCOPE_USER, request->user, strlen(request->user));
	const bool known = tally_level(tally, TALLY_KNOWN_CLIENT, client ^ user, now) > 0;

	*guess = (struct guess){ .tally = tally,
				 .known_key = client ^ user,
				 .queue_key = client ^ SCOPE_QUEUE,
				 .client_key = client,
				 .slot_key = client + user % CLIENT_SLOTS,
				 .wait_until = now + request->wait_ms,
				 .is_pooled = !known && !request->trusted };
	if (request->name && *request->name)
		guess->name_key = client ^ tally_key(SCOPE_USER, request->name, strlen(request->name));
	rates_init(guess, request, client, user, known);
	if (!request->is_token)
		bounds_init(guess, request, client, user, known);
}

static bool bounds_are_set(const struct guess *guess)
{
	return guess->bounds[GUESS_CLIENT].limit || guess->bounds[GUESS_ACCOUNT].limit;
}

/* 'ask' is limits_left() or limits_take(). */
static bool rate_allows(const struct guess *guess, enum guess_subject subject, typeof(limits_take) *ask, uint64_t now)
{
	const struct guess_bound *rate = &guess->rates[subject];

	return !rate->enforced || ask(guess->buckets, rate->key, LIMITS_FAILURES, now, rate->limit);
}

static enum guess_verdict rates_ask(const struct guess *guess, typeof(limits_take) *ask, uint64_t now)
{
	if (!rate_allows(guess, GUESS_ACCOUNT, ask, now))
		return GUESS_USER_RATE_EXCEEDED;
	return rate_allows(guess, GUESS_CLIENT, ask, now) ? GUESS_GRANTED : GUESS_CLIENT_RATE_EXCEEDED;
}

enum guess_verdict guess_rates_check(const struct guess *guess, uint64_t now)
{
	return rates_ask(guess, limits_left, now);
}

void guess_rates_charge(const struct guess *guess, uint64_t now)
{
	rates_ask(guess, limits_take, now);
}

const char *guess_verdict_setting(enum guess_verdict verdict)
{
	static const char *const settings[] = {
		[GUESS_CLIENT_EXCEEDED] = "limits.guesses_per_client",
		[GUESS_ACCOUNT_EXCEEDED] = "limits.guesses_per_account",
		[GUESS_CLIENT_RATE_EXCEEDED] = "limits.failed_logins_per_minute",
		[GUESS_USER_RATE_EXCEEDED] = "limits.failed_logins_per_user",
	};

	return settings[verdict];
}

static bool password_is_repeated(const struct guess *guess, uint64_t now)
{
	return tally_level(guess->tally, TALLY_WRONG_PASSWORD, guess->password_key, now) > 0;
}

static enum guess_verdict repetition_charge(const struct guess *guess, uint64_t now)
{
	const enum guess_verdict verdict = counters_check(guess, COUNTER_ANSWERS, 0, now);

	if (verdict != GUESS_GRANTED)
		return verdict;
	counters_add(guess, COUNTER_ANSWERS, 1, now);
	tally_flush(guess->tally);
	return GUESS_REPEATED;
}

/* A cached password meets the same refusals and waits as any other, or they would give it away. */
static enum guess_verdict attempt_charge(struct guess *guess, bool cached, uint64_t now)
{
	const enum guess_verdict verdict = counters_check(guess, COUNTER_WRONG, 0, now);
	bool suspect;

	if (verdict != GUESS_GRANTED)
		return verdict;
	if (password_is_repeated(guess, now))
		return repetition_charge(guess, now);
	if (pending_exceed(guess, 1, 0, now))
		return GUESS_WAIT;
	suspect = counters_max(guess, COUNTER_WRONG, now) || counters_max(guess, COUNTER_PENDING, now) >= UNHELD_MAX;
	if (suspect && tally_is_shared(guess->tally))
		guess->hold_until = now + GUESS_HOLD_MS;
	if (cached)
		return GUESS_GRANTED;
	guess->pending = true;
	counters_add(guess, COUNTER_PENDING, 1, now);
	tally_flush(guess->tally);
	return GUESS_GRANTED;
}

/* Whether the wrong passwords drain below the limits in time, if no other login comes first. */
static bool turn_is_near(const struct guess *guess, uint64_t now)
{
	const uint64_t unit = units[COUNTER_WRONG];

	if (now >= guess->wait_until)
		return false;
	for (const struct guess_bound *bound = guess->bounds; bound < guess->bounds + GUESS_SUBJECTS; bound++) {
		const uint64_t level = tally_level(guess->tally, TALLY_GUESSES, bound->key + COUNTER_WRONG, now);

		if (bound->enforced && level > (bound->limit - 1) * unit + (guess->wait_until - now) * 1000)
			return false;
	}
	return true;
}

/* A device with a stale password would wait in vain. */
static bool queue_enter(struct guess *guess, uint64_t now)
{
	if (!turn_is_near(guess, now) || password_is_repeated(guess, now))
		return false;
	if (!guess->queued)
		guess->queued = limits_enter(guess->buckets, guess->queue_key, QUEUED_MAX);
	return guess->queued;
}

void guess_leave(struct guess *guess)
{
	if (guess->queued)
		limits_leave(guess->buckets, guess->queue_key);
	guess->queued = false;
}

enum guess_verdict guess_begin(struct guess *guess, bool cached, uint64_t now)
{
	enum guess_verdict verdict;

	verdict = guess_rates_check(guess, now);
	if (verdict == GUESS_GRANTED && bounds_are_set(guess)) {
		pthread_mutex_lock(&guess_lock);
		verdict = attempt_charge(guess, cached, now);
		pthread_mutex_unlock(&guess_lock);
	}
	if (guess_verdict_setting(verdict) && queue_enter(guess, now))
		return GUESS_WAIT;
	guess_leave(guess);
	return verdict;
}

/* Parallel guesses have all passed guess_begin(). Those beyond a rate get one answer, right or wrong. */
static void rates_settle(struct guess *guess, enum guess_outcome outcome, uint64_t now)
{
	if (outcome == GUESS_WRONG)
		guess->rate_verdict = rates_ask(guess, limits_take, now);
	else if (outcome == GUESS_UNCHARGED)
		guess->rate_verdict = rates_ask(guess, limits_left, now);
	else
		rate_allows(guess, GUESS_CLIENT, limits_take, now);
}

void guess_end(struct guess *guess, enum guess_outcome outcome, uint64_t now)
{
	bool urgent;

	rates_settle(guess, outcome, now);
	if (outcome == GUESS_UNDECIDED)
		outcome = GUESS_UNCHARGED;
	if (!guess->pending)
		return;
	pthread_mutex_lock(&guess_lock);
	/* Nothing waits for the refund of a single login. */
	urgent = outcome != GUESS_UNCHARGED || guess->hold_until || counters_max(guess, COUNTER_PENDING, now) > 1;
	/* Several sessions of one client may have tried a stale password at once. */
	guess->counted = outcome != GUESS_UNCHARGED && !password_is_repeated(guess, now);
	if (guess->counted)
		counters_add(guess, COUNTER_WRONG, 1, now);
	if (outcome != GUESS_UNCHARGED)
		counters_add(guess, COUNTER_ANSWERS, 1, now);
	if (outcome == GUESS_WRONG)
		tally_raise(guess->tally, TALLY_WRONG_PASSWORD, guess->password_key, WRONG_TIME, now);
	counters_add(guess, COUNTER_PENDING, -1, now);
	guess->pending = false;
	pthread_mutex_unlock(&guess_lock);
	if (urgent)
		tally_flush(guess->tally);
}

/* Nodes that have not yet heard of each other's charges grant too many attempts. Those get one answer, right or wrong. */
enum guess_verdict guess_release(const struct guess *guess, uint64_t now)
{
	enum guess_verdict verdict;

	if (now < guess->hold_until)
		return GUESS_WAIT;
	if (guess->rate_verdict != GUESS_GRANTED || !bounds_are_set(guess))
		return guess->rate_verdict;
	pthread_mutex_lock(&guess_lock);
	verdict = counters_check(guess, COUNTER_WRONG, guess->counted, now);
	if (verdict == GUESS_GRANTED && pending_exceed(guess, 0, guess->counted, now))
		verdict = GUESS_WAIT;
	pthread_mutex_unlock(&guess_lock);
	return verdict;
}

/* Every change is a message to all nodes. */
static void known_raise(struct tally *tally, uint64_t key, uint64_t time, uint64_t now)
{
	if (tally_level(tally, TALLY_KNOWN_CLIENT, key, now) < time - DAY)
		tally_raise(tally, TALLY_KNOWN_CLIENT, key, time, now);
}

void guess_remember(const struct guess *guess, uint64_t now)
{
	known_raise(guess->tally, guess->known_key, KNOWN_TIME, now);
	known_raise(guess->tally, guess->slot_key, SLOT_TIME, now);
	if (guess->name_key)
		known_raise(guess->tally, guess->name_key, KNOWN_TIME, now);
}

bool guess_locks_out_office(const struct guess *guess, enum guess_verdict verdict, uint64_t now)
{
	unsigned accounts = 0;

	if (verdict != GUESS_CLIENT_EXCEEDED && verdict != GUESS_CLIENT_RATE_EXCEEDED)
		return false;
	/* A device with a stale password would fail anyway. */
	if (!guess->is_pooled || password_is_repeated(guess, now))
		return false;
	for (unsigned slot = 0; slot < CLIENT_SLOTS && accounts < OFFICE_ACCOUNTS_MIN; slot++)
		accounts += tally_level(guess->tally, TALLY_KNOWN_CLIENT, guess->client_key + slot, now) > 0;
	return accounts == OFFICE_ACCOUNTS_MIN;
}
