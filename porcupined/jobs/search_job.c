// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Keeps the search index. A pass walks every account that has an index or much mail; between passes, only those that
 * searches have found wanting. See Documentation/design/imap.md.
 */
#include <errno.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "porcupined/cluster/admin/replicas.h"
#include "porcupined/jobs/jobs.h"
#include "porcupined/node/metrics.h"
#include "porcupined/search/catalog.h"
#include "porcupined/search/extractor.h"
#include "porcupined/search/search.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define PASS_MS 600000
#define TICK_MS 60000 /* between looks at the free space */
#define STEP_MS 100
#define PAGE_ACCOUNTS 1024
#define DISK_SHARE 20 /* the index leaves 1/20 of the file system free */

struct search_job {
	struct catalog catalog;
	struct search_rules rules; /* of the last pass */
	uint64_t pass_due;         /* mail_now() */
	uint64_t messages;         /* that this run has indexed */
	int error;                 /* its last */
};

/* ---- a pass ---- */

struct enrolment {
	struct search_account page[PAGE_ACCOUNTS];
	size_t n;
	char after[STORE_ADDRESS_MAX];
};

static int account_note(const struct store_account *account, void *arg)
{
	struct enrolment *enrolment = arg;

	enrolment->page[enrolment->n++] = (struct search_account){ account->id, account->bucket };
	memcpy(enrolment->after, account->address, sizeof(enrolment->after));
	return enrolment->n == PAGE_ACCOUNTS;
}

/* The account gets signatures from now on. Returns NULL if out of memory. */
static struct catalog_row *row_sign(struct catalog *catalog, const struct search_account *account)
{
	struct catalog_row *row = catalog_get(catalog, account);

	if (row && search_account_sign(account)) {
		keel_buffer_clear(&row->walk.done);
		row->is_repeated |= row->turn != CATALOG_REST;
	}
	return row;
}

static int store_enrol(struct search_job *job, struct store *store)
{
	struct enrolment enrolment = { 0 };
	int ret;

	do {
		char after[STORE_ADDRESS_MAX];

		memcpy(after, enrolment.after, sizeof(after));
		enrolment.n = 0;
		ret = store_each_account_after(store, after, account_note, &enrolment);
		for (const struct search_account *at = enrolment.page; at < enrolment.page + enrolment.n; at++) {
			struct store_usage usage = { 0 };

			store_usage(store, &at->id, &usage);
			if (usage.octets >= job->rules.index_above && !row_sign(&job->catalog, at))
				return -ENOMEM;
		}
	} while (ret > 0);
	return ret;
}

static int replica_enrol(struct mail_replica *replica, void *job)
{
	return store_enrol(job, replica->store);
}

/* The bound needs the sizes of all accounts before the first is extended. */
static int files_enrol(struct catalog *catalog)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer accounts = { 0 }, names = { 0 };
	int ret = search_accounts_list(&accounts);

	for (size_t at = 0; !ret && at < accounts.len; at += sizeof(struct search_account)) {
		struct catalog_row *row = catalog_get(catalog, (const void *)(accounts.data + at));
		uint64_t bytes = 0;

		keel_buffer_clear(&names);
		ret = row ? search_files_survey(&row->account, &names) : -ENOMEM;
		for (size_t i = 0; i < names.len / sizeof(struct segment_name); i++)
			bytes += ((const struct segment_name *)(const void *)names.data)[i].size;
		if (!ret)
			catalog_set_bytes(catalog, row, bytes);
	}
	return ret;
}

static int pass_begin(struct search_job *job, struct node *node)
{
	struct catalog_row *rows;
	size_t n;
	int ret = job->pass_due ? 0 : files_enrol(&job->catalog);

	if (ret)
		return ret;
	job->pass_due = mail_now() + PASS_MS;
	if (job->rules.index_above)
		ret = node->member ? replicas_each(node->member, replica_enrol, job) : store_enrol(job, node->store);
	rows = catalog_rows(&job->catalog, &n);
	for (size_t i = 0; i < n; i++)
		if (rows[i].turn == CATALOG_REST)
			catalog_set_turn(&job->catalog, &rows[i], CATALOG_DUE);
	return ret;
}

/* The client is busy listing the same mail, and the parse cache serves it for now; so the next pass is soon enough. */
static void listing_enrol(struct catalog *catalog, const struct search_account *account)
{
	struct catalog_row *row = catalog_get(catalog, account);

	if (!row || row->turn != CATALOG_REST)
		return;
	/* A file may have gone although no mailbox has changed. */
	keel_buffer_clear(&row->walk.done);
	/* If this fails, the pass meets the same error, and reports it. */
	if (!row->searched)
		search_account_add(account);
}

static void wishes_apply(struct catalog *catalog)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer wishes = { 0 };

	search_wishes_take(&wishes);
	for (size_t at = 0; at < wishes.len; at += sizeof(struct search_wish)) {
		const struct search_wish *wish = (const void *)(wishes.data + at);
		struct catalog_row *row;

		if (!wish->is_searched && !wish->is_urgent) {
			listing_enrol(catalog, &wish->account);
			continue;
		}
		row = wish->is_searched ? row_sign(catalog, &wish->account) : catalog_get(catalog, &wish->account);
		if (!row)
			continue;
		if (wish->is_searched)
			row->searched = mail_now() + 1;
		if (!wish->is_urgent)
			continue;
		/* A file may have gone although no mailbox has changed, also behind a walk that has begun. */
		if (row->turn == CATALOG_REST)
			keel_buffer_clear(&row->walk.done);
		else
			row->is_repeated = true;
		catalog_set_turn(catalog, row, CATALOG_URGENT);
	}
}

/* ---- room ---- */

/* Mail needs the disk more. The index grows only well below the limit, since new mail would soon evict it again. */
static uint64_t limit_read(const struct search_job *job, const struct node *node, bool grows)
{
	struct statvfs disk;
	uint64_t usable, spare;

	if (statvfs(node->member_options->path, &disk))
		return job->rules.index_size;
	usable = job->catalog.bytes + (uint64_t)disk.f_bavail * disk.f_frsize;
	spare = MAX(job->rules.disk_spare, (uint64_t)disk.f_blocks * disk.f_frsize / DISK_SHARE);
	if (grows)
		spare += spare / 2;
	return MIN(job->rules.index_size, usable > spare ? usable - spare : 0);
}

/* The row stays, so that the pointers to others do. */
static int row_evict(struct catalog *catalog, struct catalog_row *row)
{
	const int ret = search_account_remove(&row->account);

	keel_count(&node_metric.search_evicted);
	keel_buffer_free(&row->walk.done);
	row->walk = (struct search_walk){ 0 };
	catalog_set_bytes(catalog, row, 0);
	catalog_set_limited(catalog, row, true);
	return ret;
}

/* Without a claimant, only meets the limit. Returns false if that room cannot be had. */
static bool room_make(struct search_job *job, const struct node *node, const struct catalog_row *claimant)
{
	const uint64_t limit = limit_read(job, node, claimant), needed = claimant ? SEGMENT_BYTES_MAX : 0;

	while (job->catalog.bytes + needed > limit) {
		struct catalog_row *victim = needed > limit ? NULL
							    : catalog_victim(&job->catalog, claimant, mail_now());

		if (!victim)
			return false;
		job->error = row_evict(&job->catalog, victim) ?: job->error;
	}
	return true;
}

/* ---- one account ---- */

/* Returns -EREMOTE if the account is on other nodes, or -ENOTCONN if its replica does not serve yet. */
static int update_plan(struct search_update *update, struct node *node)
{
	struct mail_replica *replica;
	int ret;

	if (!node->member)
		return search_update_plan(update, node->store);
	replica = member_replica_get(node->member, update->account.bucket);
	if (!replica)
		return member_replica_is_due(node->member, update->account.bucket) ? -ENOTCONN : -EREMOTE;
	ret = search_update_plan(update, replica->store);
	member_replica_put(node->member, replica);
	return ret;
}

static int row_remove(struct catalog *catalog, struct catalog_row *row)
{
	const int ret = search_account_remove(&row->account);

	catalog_remove(catalog, row);
	return ret;
}

/* The other accounts go on. This one starts again with the next pass, which is brought forward. */
static int row_postpone(struct search_job *job, struct catalog_row *row, int error)
{
	keel_buffer_free(&row->walk.done);
	row->walk = (struct search_walk){ 0 };
	catalog_set_turn(&job->catalog, row, CATALOG_REST);
	job->pass_due = MIN(job->pass_due, mail_now() + TICK_MS);
	/* The cluster's status reports such a replica. */
	return error == -ENOTCONN ? 0 : error;
}

static int row_finish(struct search_job *job, struct catalog_row *row)
{
	struct catalog *catalog = &job->catalog;

	if (row->walk.error)
		return row_postpone(job, row, row->walk.error);
	catalog_set_limited(catalog, row, row->walk.is_limited);
	row->walk.is_limited = false;
	if (row->is_repeated) {
		row->is_repeated = false;
		keel_buffer_clear(&row->walk.done);
		return 0;
	}
	catalog_set_turn(catalog, row, CATALOG_REST);
	return row->bytes || row->is_limited ? 0 : row_remove(catalog, row);
}

static int row_advance(struct search_job *job, struct node *node, struct catalog_row *row)
{
	KEEL_CLEANUP(search_update_exit) struct search_update update = { node, row->account, &row->walk };
	int ret = update_plan(&update, node);

	if (ret == -EREMOTE)
		return row_remove(&job->catalog, row);
	if (!ret) {
		catalog_set_bytes(&job->catalog, row, update.bytes);
		ret = search_update_run(&update, update.action == SEARCH_EXTRACT && room_make(job, node, row));
		catalog_set_bytes(&job->catalog, row, update.bytes);
	}
	job->messages += update.messages;
	if (ret)
		return row_postpone(job, row, ret);
	return update.action == SEARCH_FINISH ? row_finish(job, row) : 0;
}

/* ---- the job ---- */

static void catalog_publish(const struct catalog *catalog)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 86400 };

	keel_gauge_set(&node_metric.search_bytes, (int64_t)catalog->bytes);
	keel_gauge_set(&node_metric.search_limited, (int64_t)catalog->limited);
	if (catalog->limited)
		keel_log_limited(
			&limit, KEEL_LOG_WARNING,
			"the search index is full, so some searches are slow; raise search.index_size or add disk space",
			"accounts", KEEL_N(catalog->limited), "bytes", KEEL_N(catalog->bytes), NULL);
}

/* Nothing would remove erased mail from an index that stayed. */
static enum job_outcome index_remove(struct search_job *job, struct job_step *step)
{
	const int ret = search_account_remove(NULL);

	catalog_free(&job->catalog);
	catalog_publish(&job->catalog);
	job->pass_due = 0;
	return ret ? job_fail(step, "cannot remove the search index: %s", strerror(-ret)) : JOB_IDLE;
}

static enum job_outcome run_end(const struct search_job *job, struct job_step *step)
{
	step->pause_ms = MIN(TICK_MS, MAX(job->pass_due, mail_now() + 1) - mail_now());
	if (job->error == -ELIBBAD)
		return job_fail(step, "libc or libunistring has been upgraded; restart the node to index new mail");
	return job->error ? job_fail(step, "cannot update the search index: %s", strerror(-job->error)) : JOB_DONE;
}

static enum job_outcome search_step(struct job_step *step)
{
	const struct search_rules *rules = &step->rules->search;
	const uint64_t start = mail_now();
	struct search_job *job = step->state;
	struct catalog_row *row;

	if (!rules->index_size)
		return index_remove(job, step);
	if (start >= job->pass_due || memcmp(rules, &job->rules, sizeof(*rules)) != 0) {
		job->rules = *rules;
		job->error = pass_begin(job, step->node);
	}
	if (step->begins_run)
		job->messages = 0;
	/* The sizes of the files are not known. */
	if (!job->pass_due)
		return job_fail(step, "cannot read the search index: %s", strerror(-job->error));
	wishes_apply(&job->catalog);
	room_make(job, step->node, NULL);
	while ((row = catalog_next(&job->catalog))) {
		job->error = row_advance(job, step->node, row) ?: job->error;
		if (mail_now() >= start + STEP_MS || scheduler_is_cancelled(step->node->scheduler))
			break;
	}
	catalog_publish(&job->catalog);
	job_progress(step, job->messages, 0);
	return row ? JOB_CONTINUE : run_end(job, step);
}

static void search_exit(struct node *node, void *state)
{
	struct search_job *job = state;

	catalog_free(&job->catalog);
}

const struct job_type search_job = {
	.name = "search-index",
	.summary = "Adds new mail to the search index, and removes erased mail.",
	.unit = "messages",
	.interval_ms = PASS_MS,
	.delay_ms = 5000,
	.retry_ms = TICK_MS,
	.state_size = sizeof(struct search_job),
	.step = search_step,
	.exit = search_exit,
};

static void search_job_wake(struct node *node)
{
	scheduler_wake(node->scheduler, &search_job);
}

void search_job_init(struct node *node)
{
	search_init(node, search_job_wake);
}

void search_job_configure(struct node *node)
{
	static struct search_rules known;

	search_index_enable(node->rules->search.index_size);
	extractors_cancel(false);
	if (known.disk_spare && memcmp(&known, &node->rules->search, sizeof(known)) != 0)
		search_job_wake(node);
	known = node->rules->search;
}

void search_job_cancel(void)
{
	search_index_enable(false);
	extractors_cancel(true);
}
