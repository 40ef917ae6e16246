// SPDX-License-Identifier: GPL-2.0-or-later
/* The calls that concern several shards. Each makes blocking calls, one shard after the other. */
#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/wire/rows.h"
#include "porcupined/mail/name.h"
#include "porcupined/mail/queue/queue.h"

static int step_run(const struct mail_call *outer, struct mail_call *step, uint16_t bucket)
{
	*step = (struct mail_call){
		.synced = outer->synced, .op = outer->op, .bucket = bucket, .deadline = outer->deadline
	};
	mail_call_run(&router_of(outer->mail)->core, step);
	return step->error;
}

int router_sync_all(struct mail_call *call)
{
	struct mail_host *host = router_of(call->mail)->host;
	int error = 0;

	for (unsigned bucket = 0; bucket < STORE_BUCKETS;) {
		struct mail_replica *replica = host->replica_get(host, (uint16_t)bucket);
		struct mail_route route;
		struct mail_call step;

		if (replica) {
			host->replica_put(host, replica);
			if (step_run(call, &step, (uint16_t)bucket))
				error = step.error;
		}
		host->route(host, (uint16_t)bucket, &route);
		bucket = (route.last > bucket ? route.last : bucket) + 1u;
	}
	return error;
}

/* ---- listings ---- */

#define SHARD_SPARE_ROWS 12

/* Names are spread by a hash, so a shard rarely has much more than its share of a page. */
static uint32_t shard_limit(struct mail_host *host, uint16_t bucket, uint32_t limit)
{
	struct mail_route route;
	uint64_t rows;

	host->route(host, bucket, &route);
	rows = (uint64_t)limit * (route.last + 1u - route.first) / STORE_BUCKETS;
	rows += rows / 4 + SHARD_SPARE_ROWS;
	return rows < limit ? (uint32_t)rows : limit;
}

static int shard_request(const struct mail_list *request, const struct store_query *query, bool kept,
			 struct rows_shard *shard)
{
	struct mail_list step = { .kind = request->kind, .kept = kept, .query = query };
	int ret;

	keel_buffer_clear(&shard->rows);
	rows_collect(&step, &shard->rows);
	ret = step_run(&request->call, &step.call, shard->first);
	shard->last = step.last;
	shard->limit = query ? query->limit : 0;
	return ret;
}

static int shard_list(const struct mail_list *request, struct rows_shard *shard)
{
	struct store_query query;

	if (!request->query)
		return shard_request(request, NULL, request->kept, shard);
	query = *request->query;
	query.limit = shard_limit(router_of(request->call.mail)->host, shard->first, query.limit);
	return shard_request(request, &query, false, shard);
}

/* Each answer names the buckets that it covers, and the next question begins after them, whatever the map says. */
static int shards_list(const struct mail_list *request, struct rows_rest *rest)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer shards = { 0 };
	struct rows_shard *all;
	int ret = 0;

	for (unsigned bucket = 0; !ret && bucket < STORE_BUCKETS;) {
		struct rows_shard shard = { .first = (uint16_t)bucket };

		ret = shard_list(request, &shard);
		bucket = shard.last + 1u;
		if (!ret)
			ret = keel_buffer_append(&shards, &shard, sizeof(shard));
		if (ret)
			keel_buffer_free(&shard.rows);
	}
	all = (struct rows_shard *)(void *)shards.data;
	if (!ret)
		ret = rows_merge(request, all, shards.len / sizeof(*all), rest);
	for (size_t i = 0; all && i < shards.len / sizeof(*all); i++)
		keel_buffer_free(&all[i].rows);
	return ret;
}

int router_directory_list(struct mail_call *call)
{
	struct mail_list request = *KEEL_CONTAINER_OF(call, struct mail_list, call);
	char after[STORE_ADDRESS_MAX];
	struct store_query query;
	struct rows_rest rest;
	int ret;

	if (!rows_are_directory(request.kind))
		return -EINVAL;
	if (!request.query)
		return shards_list(&request, &rest);
	query = *request.query;
	request.query = &query;
	while (!(ret = shards_list(&request, &rest)) && rest.limit) {
		query.after = memcpy(after, rest.after, sizeof(after));
		query.limit = rest.limit;
	}
	return ret;
}

/* ---- edits ---- */

enum edit_phase { PHASE_FIRST, PHASE_NAMES, PHASE_LAST, PHASE_DONE };

struct edit_run {
	struct mail_submit *request;
	uint8_t *phases;         /* of each edit */
	struct mail_edit *batch; /* the edits of one step */
	size_t *indexes;         /* of those in the request */
	bool changed;
};

/* Addresses depend on their domain, and forwarding depends on the secret in the queue's account. */
static enum edit_phase edit_phase(const struct mail_edit *edit)
{
	if (edit->kind == MAIL_EDIT_DOMAIN || !strcmp(edit->account.address, QUEUE_ADDRESS))
		return PHASE_FIRST;
	return edit->kind == MAIL_EDIT_DOMAIN_REMOVE ? PHASE_LAST : PHASE_NAMES;
}

/* Selects the edits in the shard of the most urgent one, but none whose phase must wait for another shard. */
static size_t batch_select(struct edit_run *run)
{
	const struct mail_submit *request = run->request;
	struct mail_host *host = router_of(request->call.mail)->host;
	uint8_t limit = PHASE_LAST;
	struct mail_route route;
	size_t first = 0, n = 0;

	for (size_t i = 1; i < request->n_edits; i++)
		if (run->phases[i] < run->phases[first])
			first = i;
	if (!request->n_edits || run->phases[first] == PHASE_DONE)
		return 0;
	host->route(host, request->edits[first].account.bucket, &route);
	for (size_t i = 0; i < request->n_edits; i++) {
		const uint16_t bucket = request->edits[i].account.bucket;

		if ((bucket < route.first || bucket > route.last) && run->phases[i] < limit)
			limit = run->phases[i];
	}
	for (size_t i = 0; i < request->n_edits; i++) {
		const uint16_t bucket = request->edits[i].account.bucket;

		if (i != first && (bucket < route.first || bucket > route.last || run->phases[i] > limit))
			continue;
		run->indexes[n] = i;
		run->batch[n++] = request->edits[i];
	}
	return n;
}

static int batches_run(struct edit_run *run)
{
	for (size_t n; (n = batch_select(run));) {
		struct mail_submit step = { .command = MAIL_DIRECTORY,
					    .edits = run->batch,
					    .n_edits = n,
					    .skips_lease = true,
					    .properties = run->request->properties,
					    .n_properties = run->request->n_properties };
		struct mail_call timing = run->request->call;
		int ret;

		/* With many shards, one timeout would not do for all. */
		timing.deadline = mail_now() + (timing.timeout_ms ? timing.timeout_ms : MAIL_TIMEOUT_MS);
		ret = step_run(&timing, &step.call, run->batch->account.bucket);
		if (ret == -EREMOTE)
			continue; /* the shard has split */
		if (ret)
			return ret;
		for (size_t i = 0; i < n; i++) {
			run->request->edits[run->indexes[i]] = run->batch[i];
			run->phases[run->indexes[i]] = PHASE_DONE;
		}
		run->changed = true;
	}
	return 0;
}

int router_directory_edit(struct mail_call *call)
{
	struct mail_submit *request = KEEL_CONTAINER_OF(call, struct mail_submit, call);
	const size_t n = request->n_edits;
	const bool revokes = !request->skips_lease && mail_edits_revoke(request->edits, n);
	struct edit_run run = { request, malloc(n + 1), calloc(n + 1, sizeof(*run.batch)),
				calloc(n + 1, sizeof(*run.indexes)) };
	int ret = run.phases && run.batch && run.indexes ? 0 : -ENOMEM;

	if (request->n_properties && n != 1)
		ret = -EINVAL;
	for (size_t i = 0; !ret && i < n; i++) {
		request->edits[i].account.bucket = mail_edit_bucket(&request->edits[i]);
		run.phases[i] = (uint8_t)edit_phase(&request->edits[i]);
	}
	if (!ret)
		ret = batches_run(&run);
	free(run.phases);
	free(run.batch);
	free(run.indexes);
	if (run.changed && revokes) {
		keel_worker_wait_begin();
		mail_leases_wait();
		keel_worker_wait_end();
	}
	/* Earlier batches stay, so a later failure is not a refusal. */
	return ret && run.changed ? -ETIMEDOUT : ret;
}
