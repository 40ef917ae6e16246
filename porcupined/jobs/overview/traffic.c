// SPDX-License-Identifier: GPL-2.0-or-later
/* Each node keeps its own counts and a copy of the next node's in a file. A request merges those of all nodes. */
#include "porcupined/jobs/overview/traffic.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/statvfs.h>
#include <time.h>

#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/jobs/overview/counts.h"
#include "porcupined/jobs/overview/storage.h"
#include "porcupined/jobs/problem/problem_watch.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define QUESTION "\ttraffic"
#define FILE_NAME "mail-counts"
#define FILE_VERSION 1
#define FILE_SIZE_MAX (16 << 20)
#define STEP_TICKS 12 /* a minute, as shipped */
#define ID_BYTES 8

/* Never held during I/O, so that a node with a stalled disk still answers. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	json_t *table, *run; /* NULL while the node starts or stops */
	char id[2 * ID_BYTES + 1];
	uint64_t counted[COUNT_KINDS]; /* the metrics that the run has */
	bool is_unsaved;
} own;

/* Requires the lock. */
static void own_update(void)
{
	uint64_t totals[COUNT_KINDS], amounts[COUNT_KINDS];

	if (node_metrics_collect)
		node_metrics_collect();
	totals[COUNT_JUNKED] = node_metric.local_junk;
	totals[COUNT_RECEIVED] = node_metric.local_wanted + totals[COUNT_JUNKED];
	totals[COUNT_SENT] = node_metric.remote_sent;
	totals[COUNT_BOUNCED] = node_metric.remote_bounced;
	totals[COUNT_REFUSED] = node_metric.incoming_refused;
	totals[COUNT_DISCARDED] = node_metric.incoming_discarded;
	for (size_t kind = 0; kind < COUNT_KINDS; kind++)
		amounts[kind] = totals[kind] - own.counted[kind];
	memcpy(own.counted, totals, sizeof(totals));
	own.is_unsaved |= counts_run_add(own.run, amounts, time(NULL));
	counts_expire(own.table, time(NULL));
	json_object_set(own.table, own.id, own.run);
}

/* ---- the file ---- */

static const char *path_format(const struct node *node, char out[PATH_MAX + sizeof("/" FILE_NAME)])
{
	snprintf(out, PATH_MAX + sizeof("/" FILE_NAME), "%s/" FILE_NAME, node->member_options->path);
	return out;
}

static int file_load(const char *path, json_t *table)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = FILE_SIZE_MAX };
	json_auto_t *file = NULL;
	const int ret = keel_disk_read(AT_FDCWD, path, &text);

	if (ret)
		return ret;
	file = json_loadb((const char *)text.data, text.len, 0, NULL);
	if (json_integer_value(json_object_get(file, "version")) != FILE_VERSION)
		return -EBADMSG;
	counts_merge(table, json_object_get(file, "runs"), NULL);
	return 0;
}

/* It is not synced: after a power cut, an older or damaged file shows as a gap. */
static void file_save(const struct node *node)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 3600 };
	char path[PATH_MAX + sizeof("/" FILE_NAME)];
	KEEL_AUTO_FREE char *text = NULL;
	json_auto_t *file = NULL;
	int ret;

	pthread_mutex_lock(&lock);
	if (own.table)
		own_update();
	if (own.table && own.is_unsaved)
		file = json_pack("{s:i, s:o}", "version", FILE_VERSION, "runs", json_deep_copy(own.table));
	if (file)
		own.is_unsaved = false;
	pthread_mutex_unlock(&lock);
	if (!file)
		return;
	path_format(node, path);
	text = json_dumps(file, JSON_COMPACT);
	ret = text ? keel_disk_replace(path, text, strlen(text), false) : -ENOMEM;
	if (!ret)
		return;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot save the counts of mail", "path", path, "error",
			 strerror(-ret), NULL);
	pthread_mutex_lock(&lock);
	own.is_unsaved = true;
	pthread_mutex_unlock(&lock);
}

void traffic_start(const struct node *node)
{
	char path[PATH_MAX + sizeof("/" FILE_NAME)];
	json_auto_t *table = json_object(), *run = NULL;
	const int ret = file_load(path_format(node, path), table);
	uint8_t id[ID_BYTES];

	if (ret && ret != -ENOENT)
		keel_log(KEEL_LOG_WARNING, "cannot read the counts of mail", "path", path, "error", strerror(-ret),
			 NULL);
	/* An empty node has had no mail. Any other without the file was upgraded, or has lost it. */
	run = counts_run_new(cluster_options_get(node).name, ret && !node->empty, time(NULL));
	if (!table || !run || getrandom(id, sizeof(id), 0) != sizeof(id))
		return;
	pthread_mutex_lock(&lock);
	keel_hex_encode(id, sizeof(id), own.id);
	own.table = keel_take(table);
	own.run = keel_take(run);
	own.is_unsaved = true;
	pthread_mutex_unlock(&lock);
	/* At once, or a crash before the first step would leave no sign. */
	file_save(node);
}

void traffic_stop(const struct node *node)
{
	pthread_mutex_lock(&lock);
	counts_run_close(own.run);
	own.is_unsaved = true;
	pthread_mutex_unlock(&lock);
	file_save(node);
	pthread_mutex_lock(&lock);
	json_decref(keel_take(own.table));
	json_decref(keel_take(own.run));
	pthread_mutex_unlock(&lock);
}

/* ---- between nodes ---- */

/* Returns NULL while the node starts. */
static json_t *report_build(const struct node *node)
{
	json_auto_t *space = json_object(), *shards = json_array();
	json_t *report = NULL;
	struct statvfs disk;

	pthread_mutex_lock(&lock);
	if (own.table) {
		own_update();
		report = json_pack("{s:s, s:o}", "running", own.id, "runs", json_deep_copy(own.table));
	}
	pthread_mutex_unlock(&lock);
	if (!report)
		return NULL;
	storage_report(node, space, shards);
	json_object_set(report, "space", space);
	json_object_set(report, "shards", shards);
	if (!statvfs(node->member_options->path, &disk))
		json_object_update_new(report,
				       json_pack("{s:I, s:I}", "free_bytes", (json_int_t)disk.f_bavail * disk.f_frsize,
						 "total_bytes", (json_int_t)disk.f_blocks * disk.f_frsize));
	return report;
}

bool traffic_answer(const struct node *node, const char *question, struct keel_buffer *answer)
{
	KEEL_AUTO_FREE char *text = NULL;
	json_auto_t *report = NULL;

	if (strcmp(question, QUESTION) != 0)
		return false;
	report = report_build(node);
	text = json_dumps(report, JSON_COMPACT);
	if (text)
		keel_buffer_puts(answer, text);
	return true;
}

/* Returns the next node in the map that can answer, as in a ring; or NULL. */
static const struct member_digest *successor_find(const struct member_digest *rows, unsigned count)
{
	unsigned self = 0;

	while (self < count && !rows[self].self)
		self++;
	for (unsigned i = 1; i < count; i++) {
		const struct member_digest *row = &rows[(self + i) % count];

		if (row->up)
			return row;
	}
	return NULL;
}

/* Returns NULL if the node does not answer. */
static json_t *report_fetch(struct member *member, const struct member_digest *row)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };

	if (!row->up || member_query_node(member, row->node, QUESTION, &answer))
		return NULL;
	return json_loadb((const char *)answer.data, answer.len, 0, NULL);
}

static void successor_copy(struct member *member)
{
	unsigned count = 0;
	KEEL_AUTO_FREE struct member_digest *rows = member_digests_get(member, &count);
	const struct member_digest *successor = rows ? successor_find(rows, count) : NULL;
	json_auto_t *report = NULL;

	if (!successor)
		return;
	report = report_fetch(member, successor);
	pthread_mutex_lock(&lock);
	if (own.table)
		own.is_unsaved |= counts_merge(own.table, json_object_get(report, "runs"), successor->name);
	pthread_mutex_unlock(&lock);
}

/* A full disk and a node that does not answer are problems of their own, so the job never fails. */
static enum job_outcome traffic_step(struct job_step *step)
{
	file_save(step->node);
	if (step->node->member)
		successor_copy(step->node->member);
	return JOB_DONE;
}

static uint64_t traffic_interval_get(const struct rules *rules)
{
	return STEP_TICKS * problem_tick_ms(rules);
}

const struct job_type traffic_job = { .name = "mail-counts",
				      .summary = "Saves the counts of the day's mail, and copies another node's.",
				      .interval_get = traffic_interval_get,
				      .delay_ms = UINT32_MAX,
				      .step = traffic_step };

/* ---- the whole site ---- */

struct survey {
	json_t *table, *disks;
	json_t *shards;  /* see storage_report() */
	json_t *running; /* the IDs of the runs that have answered */
	json_t *gaps;    /* texts by node */
};

/* Takes over report. Returns false if it is NULL or malformed. */
static bool survey_add(struct survey *survey, const char *node, json_t *report)
{
	json_auto_t *owned = report;
	const char *running = json_string_value(json_object_get(owned, "running"));
	json_t *disk;

	if (!running)
		return false;
	json_object_set_new(survey->running, running, json_true());
	counts_merge(survey->table, json_object_get(owned, "runs"), NULL);
	json_array_extend(survey->shards, json_object_get(owned, "shards"));
	if (json_integer_value(json_object_get(owned, "total_bytes")) <= 0)
		return true;
	disk = json_pack("{s:s, s:O, s:O}", "node", node, "free_bytes", json_object_get(owned, "free_bytes"),
			 "total_bytes", json_object_get(owned, "total_bytes"));
	json_object_update_missing(disk, json_object_get(owned, "space"));
	json_array_append_new(survey->disks, disk);
	return true;
}

/* After all answers, since any of them may have a copy of this node's counts. */
static json_t *silence_describe(const struct survey *survey, const struct member_digest *row)
{
	const time_t seen = counts_last_seen(survey->table, row->name);
	char date[32];
	struct tm fields;

	if (!seen || !gmtime_r(&seen, &fields) || !strftime(date, sizeof(date), "%F %H:%M UTC", &fields))
		return json_string("does not answer, and its counts are missing");
	return json_sprintf("does not answer, and its counts end at %s", date);
}

/* Returns false without a map. */
static bool survey_add_others(struct survey *survey, struct member *member)
{
	unsigned count = 0;
	KEEL_AUTO_FREE struct member_digest *rows = member_digests_get(member, &count);

	if (!rows)
		return false;
	for (unsigned i = 0; i < count; i++)
		if (!rows[i].self && !survey_add(survey, rows[i].name, report_fetch(member, &rows[i])))
			json_object_set_new(survey->gaps, rows[i].name, json_null());
	for (unsigned i = 0; i < count; i++)
		if (json_object_get(survey->gaps, rows[i].name))
			json_object_set_new(survey->gaps, rows[i].name, silence_describe(survey, &rows[i]));
	return true;
}

static json_t *survey_describe(const struct survey *survey)
{
	const int64_t now = time(NULL);
	json_t *missing = json_array(), *why;
	json_int_t totals[COUNT_KINDS];
	const char *node;

	counts_sum(survey->table, now, totals);
	counts_gaps_find(survey->table, survey->running, now, survey->gaps);
	json_object_foreach(survey->gaps, node, why)
		json_array_append_new(missing, json_pack("{s:s, s:O}", "node", node, "why", why));
	return json_pack("{s:{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o}, s:O, s:o}", "mail", "since",
			 (json_int_t)counts_since(now), "received", totals[COUNT_RECEIVED], "junked",
			 totals[COUNT_JUNKED], "refused", totals[COUNT_REFUSED], "discarded", totals[COUNT_DISCARDED],
			 "sent", totals[COUNT_SENT], "bounced", totals[COUNT_BOUNCED], "missing", missing, "disks",
			 survey->disks, "storage", storage_describe(survey->shards));
}

int traffic_describe(const struct node *node, json_t *result)
{
	json_auto_t *table = json_object(), *disks = json_array(), *running = json_object(), *gaps = json_object();
	json_auto_t *shards = json_array();
	struct survey survey = { .table = table, .disks = disks, .shards = shards, .running = running, .gaps = gaps };
	const struct member_options self = cluster_options_get(node);

	if (!table || !disks || !shards || !running || !gaps)
		return -ENOMEM;
	if (!survey_add(&survey, self.name, report_build(node)))
		return -EAGAIN;
	if (node->member && !survey_add_others(&survey, node->member))
		json_object_set_new(gaps, self.name, json_string("cannot ask the other nodes"));
	return json_object_update_new(result, survey_describe(&survey)) ? -ENOMEM : 0;
}
