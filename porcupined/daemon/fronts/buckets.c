// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The buckets that a front names for its recipients. The store takes them on trust, and a record in another bucket than
 * its account's goes to the wrong half of a split. So the core caches the buckets that it gives out, and looks up any other.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/daemon/fronts/calls.h"

/* The 50,000 members of the largest group nearly fit. Only the pages in use take memory. */
#define SET_BITS 14
#define WAYS 8
#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15)

struct bucket_row {
	struct store_id account;
	uint16_t bucket;
};

struct front_bucket_set {
	struct bucket_row rows[WAYS]; /* the newest first */
};

/* ---- the cache ---- */

static struct front_bucket_set *set_find(const struct front *front, const struct store_id *account)
{
	uint64_t halves[2];

	_Static_assert(sizeof(halves) == sizeof(*account), "all bytes count");
	memcpy(halves, account, sizeof(halves));
	return &front->buckets[(be64toh(halves[0]) ^ halves[1]) * GOLDEN_RATIO >> (64 - SET_BITS)];
}

/* Returns WAYS if the set lacks the row. */
static size_t set_search(const struct front_bucket_set *set, const struct bucket_row *row)
{
	for (size_t i = 0; i < WAYS; i++)
		if (set->rows[i].bucket == row->bucket &&
		    !memcmp(&set->rows[i].account, &row->account, sizeof(row->account)))
			return i;
	return WAYS;
}

static void row_add(struct front *front, struct bucket_row row)
{
	struct front_bucket_set *set;
	size_t replaced;

	if (!front->buckets)
		front->buckets = calloc(1u << SET_BITS, sizeof(*front->buckets));
	if (!front->buckets)
		return;
	set = set_find(front, &row.account);
	replaced = set_search(set, &row);
	if (replaced == WAYS)
		replaced--;
	memmove(set->rows + 1, set->rows, replaced * sizeof(*set->rows));
	set->rows[0] = row;
}

void front_buckets_note(struct front *front, const union mail_request *request)
{
	const struct mail_target *targets = NULL;
	size_t n = 0;

	if (!front_is_one_of(front, FRONT_DELIVERERS))
		return;
	if (request->call.op == MAIL_OP_ACCOUNT)
		row_add(front, (struct bucket_row){ request->account.account->id, request->account.account->bucket });
	if (request->call.op == MAIL_OP_RESOLVE && request->resolve.targets)
		targets = mail_targets_get(request->resolve.targets, &n);
	for (size_t i = 0; i < n; i++)
		if (targets[i].kind == MAIL_TARGET_ACCOUNT)
			row_add(front, (struct bucket_row){ targets[i].account, targets[i].bucket });
}

/* ---- a command ---- */

static void row_require(struct front_mail_call *state, struct bucket_row row)
{
	const struct front *front = state->job.call.front;
	const struct front_account *known = front_account_find(front, &row.account);

	if (known && known->account.bucket == row.bucket)
		return;
	if (!front->buckets || set_search(set_find(front, &row.account), &row) == WAYS)
		keel_buffer_append(&state->unconfirmed, &row, sizeof(row));
}

int front_buckets_collect(struct front_mail_call *state)
{
	const struct mail_submit *submit = &state->request.submit;

	/* The owner of a notice may be hidden, and the core has named it. */
	if (submit->account && !front_task_has_notice(state->job.call.front, submit))
		row_require(state, (struct bucket_row){ submit->account->id, submit->account->bucket });
	for (size_t i = 0; i < submit->n_deliveries; i++)
		if (!submit->deliveries[i].queued)
			row_require(state,
				    (struct bucket_row){ submit->deliveries[i].account, submit->deliveries[i].bucket });
	return state->unconfirmed.failed;
}

int front_buckets_confirm(struct front_mail_call *state)
{
	const struct bucket_row *rows = (const void *)state->unconfirmed.data;

	for (size_t i = 0; i < state->unconfirmed.len / sizeof(*rows); i++) {
		struct store_account account = { .id = rows[i].account, .bucket = rows[i].bucket };
		char ref[ACCOUNT_REF_SIZE];
		struct mail_account find = { .address = ref, .account = &account };

		account_ref_format(&account, ref);
		/* Also if the account has just been removed: the next attempt resolves its recipients again. */
		if (mail_account(state->job.node->mail, &find) != MAIL_DONE)
			return -EAGAIN;
		if (account.bucket != rows[i].bucket)
			return front_call_refuse(&state->job.call, "an account in another bucket");
	}
	return 0;
}
