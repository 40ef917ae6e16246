// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/comparison.h"

#include <errno.h>
#include <event2/event.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "jvm-broker/broker/broker.h"
#include "jvm-broker/broker/maven.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define THREADS 2
#define FAILURES_MAX 3 /* timeouts or refusals in a row, after which a comparison leaves a repository alone */
#define FINDINGS_MAX 200
#define SCHEDULE_NAME "comparison" /* of the record that keeps the time of the last one across restarts */

struct comparer {
	struct broker *broker;
	struct keel_worker_pool *threads;
	struct event *tick;
	uint64_t scheduled_at; /* the start of the last scheduled comparison, in seconds since 1970 */
	bool is_scheduled_running;
	atomic_bool stopping;
};

struct comparison {
	struct keel_worker_job job;
	struct comparer *comparer;
	struct site *site;
	struct keel_control_call *call; /* NULL if it is scheduled */
	char prefix[PATH_MOST + 1];
	uint64_t since, started;
	int error;
	json_int_t unchanged, changed, unknown;
	json_int_t repaired; /* among the unchanged */
	json_t *findings;
	unsigned failures[]; /* by source */
};

/* A notice of an outage is not a replacement, whose remedy would drop the only good copy. */
static int content_compare(const void *data, size_t len, const char *path, const struct release *release,
			   struct keel_buffer *why)
{
	uint8_t digest[DIGEST_SHA256_LEN];

	digest_sha256(data, len, digest);
	if (!memcmp(digest, release->record.input, sizeof(digest)))
		return 0;
	if (maven_is_plausible(path, data, len))
		return -EEXIST;
	keel_buffer_puts(why, "the response differs, and does not look like a file with that suffix");
	return -EPROTO;
}

static int download_compare(struct comparison *c, struct upstream_download *d, const struct release *release,
			    bool is_damaged, struct keel_buffer *why)
{
	const size_t len = (size_t)lseek(d->fd, 0, SEEK_END);
	const void *data = "";
	int ret;

	if (len)
		data = mmap(NULL, len, PROT_READ, MAP_PRIVATE, d->fd, 0);
	if (data == MAP_FAILED)
		return -errno;
	ret = content_compare(data, len, d->name, release, why);
	if (!ret && is_damaged)
		ret = releases_keep(c->comparer->broker->releases, &c->site->upstream, d->name, &release->record, data,
				    len, &d->memo);
	if (len)
		munmap((void *)data, len);
	return ret;
}

/* Returns 0 if upstream has the first bytes, which then replace a damaged copy, -EEXIST if it has others, or an error. */
static int release_compare(struct comparison *c, const char *path, const struct release *release, bool is_damaged,
			   struct keel_buffer *why)
{
	struct cache_name record = release->record;
	struct upstream_download download = { .name = path, .cancel = &c->comparer->stopping, .record = &record };
	KEEL_AUTO_CLOSE int fd = -1;
	int ret;

	if (record.source == UPSTREAM_NO_SOURCE) {
		keel_buffer_puts(why, "the settings exclude its repository");
		return -EHOSTUNREACH;
	}
	if (c->failures[record.source] == FAILURES_MAX) {
		keel_buffer_puts(why, "its repository is not responding");
		return -EHOSTUNREACH;
	}
	ret = cache_spool(c->comparer->broker->cache, &fd);
	if (ret)
		return ret;
	download.fd = fd;
	if (is_damaged)
		record.validator[0] = '\0';
	ret = upstream_get_from(&c->site->upstream, record.source, &download, why);
	if (ret == -ETIMEDOUT || ret == -EHOSTUNREACH || ret == -EBUSY)
		c->failures[record.source]++;
	else
		c->failures[record.source] = 0;
	if (ret)
		return ret == FETCH_NOT_MODIFIED ? 0 : ret;
	return download_compare(c, &download, release, is_damaged, why);
}

/* Without its record, a request reads the whole copy before it serves it, and fetches a damaged one again. */
static void release_withdraw(struct comparison *c, const char *path)
{
	char name[PATH_MOST + 2];

	keel_log(KEEL_LOG_WARNING, "the copy of a release is damaged; fetching it again", "path", path, NULL);
	cache_remember(c->comparer->broker->cache, release_record_name(path, name),
		       &(struct cache_name){ .source = UPSTREAM_NO_SOURCE });
}

static void finding_add(struct comparison *c, const char *path, const char *state, const char *why)
{
	json_array_append_new(c->findings, json_pack("{s:s, s:s, s:s}", "path", path, "state", state, "why", why));
}

static void comparison_add(struct comparison *c, const char *path)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	KEEL_CLEANUP(release_close) struct release release;
	int ret = releases_find(c->comparer->broker->releases, &c->site->upstream, path, &release);
	bool is_damaged;

	/* It was dropped after the listing, or upstream.mutable names it by now. */
	if (ret == -ENOENT || !site_keeps_first_bytes(c->site, path))
		return;
	is_damaged = !ret && release.content.size && !release_is_intact(&release);
	if (is_damaged)
		release_withdraw(c, path);
	if (!ret)
		ret = release_compare(c, path, &release, is_damaged, &why);
	if (ret && is_damaged)
		keel_buffer_printf(&why, "%sthe kept copy is damaged", why.len ? "; " : "");
	if (!ret) {
		c->unchanged++;
		if (is_damaged && ++c->repaired <= FINDINGS_MAX)
			finding_add(c, path, "repaired", "the kept copy was damaged");
	} else if (ret == -EEXIST || ret == -ENOENT) {
		const char *change = ret == -EEXIST ? "replaced" : "removed";

		release_report_change(path, change);
		if (++c->changed <= FINDINGS_MAX)
			finding_add(c, path, change, why.len ? keel_buffer_text(&why) : "");
	} else if (++c->unknown <= FINDINGS_MAX) {
		finding_add(c, path, "unknown", why.len ? keel_buffer_text(&why) : strerror(-ret));
	}
}

static void schedule_save(const struct comparer *comparer, uint64_t started)
{
	const struct cache_name record = { .asked = started };

	/* A failure only shifts the first comparison after a restart. */
	cache_remember(releases_cache(comparer->broker->releases), SCHEDULE_NAME, &record);
}

static void comparison_run(struct keel_worker_job *job)
{
	struct comparison *c = KEEL_CONTAINER_OF(job, struct comparison, job);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer paths = { 0 };

	c->error = releases_list(c->comparer->broker->releases, c->prefix, c->since, &paths);
	for (size_t at = 0; !c->error && at < paths.len; at += strlen((const char *)paths.data + at) + 1) {
		comparison_add(c, (const char *)paths.data + at);
		if (c->comparer->stopping)
			c->error = -ECANCELED;
	}
	if (c->error)
		keel_log(KEEL_LOG_WARNING, "cannot compare releases with upstream", "why", strerror(-c->error), NULL);
	else if (paths.len)
		keel_log(c->unknown ? KEEL_LOG_WARNING : KEEL_LOG_NOTICE, "compared releases with upstream",
			 "unchanged", KEEL_N(c->unchanged), "changed", KEEL_N(c->changed), "unknown",
			 KEEL_N(c->unknown), NULL);
	if (!c->error && !c->call)
		schedule_save(c->comparer, c->started);
}

static void comparison_on_done(struct keel_worker_job *job)
{
	struct comparison *c = KEEL_CONTAINER_OF(job, struct comparison, job);

	if (!c->call)
		c->comparer->is_scheduled_running = false;
	else if (c->error)
		keel_control_fail(c->call, "cannot compare releases with upstream: %s", strerror(-c->error));
	else if (*c->prefix && c->unchanged + c->changed + c->unknown == 0)
		keel_control_fail(c->call, "no release is kept at or below /%s", c->prefix);
	else
		keel_control_ok(c->call, json_pack("{s:I, s:I, s:I, s:O}", "unchanged", c->unchanged, "changed",
						   c->changed, "unknown", c->unknown, "releases", c->findings));
	json_decref(c->findings);
	site_put(&c->site);
	free(c);
}

static bool comparison_start(struct comparer *comparer, const char *prefix, uint64_t since,
			     struct keel_control_call *call)
{
	struct broker *broker = comparer->broker;
	struct comparison *c = calloc(1, sizeof(*c) + broker->site->upstream.n * sizeof(*c->failures));

	if (!c)
		return false;
	c->job = (struct keel_worker_job){ .run = comparison_run, .done = comparison_on_done, .back = broker->box };
	c->comparer = comparer;
	c->site = site_get(broker->site);
	c->call = call;
	c->since = since;
	c->started = (uint64_t)time(NULL);
	c->findings = json_array();
	snprintf(c->prefix, sizeof(c->prefix), "%s", prefix);
	keel_worker_submit(comparer->threads, KEEL_WORKER_QUICK, &c->job);
	return true;
}

void comparer_request(struct comparer *comparer, const char *prefix, struct keel_control_call *call)
{
	if (!comparison_start(comparer, prefix, 0, call))
		keel_control_fail(call, "out of memory");
}

static void comparer_on_tick(evutil_socket_t fd, short events, void *arg)
{
	struct comparer *comparer = arg;
	const uint64_t interval = comparer->broker->settings->compare_interval, now = (uint64_t)time(NULL);

	/* If the clock was set back, the difference wraps and a comparison is due. */
	if (!interval || comparer->is_scheduled_running || now - comparer->scheduled_at < interval)
		return;
	if (!comparison_start(comparer, "", comparer->scheduled_at, NULL))
		return;
	comparer->is_scheduled_running = true;
	comparer->scheduled_at = now;
}

int comparer_alloc(struct broker *broker, struct comparer **out)
{
	struct comparer *comparer = calloc(1, sizeof(*comparer));
	struct cache_name record = { .asked = (uint64_t)time(NULL) };

	*out = comparer;
	if (!comparer)
		return -ENOMEM;
	comparer->broker = broker;
	if (cache_recall(releases_cache(broker->releases), SCHEDULE_NAME, &record))
		schedule_save(comparer, record.asked);
	comparer->scheduled_at = record.asked;
	comparer->tick = event_new(keel_service_base(broker->service), -1, EV_PERSIST, comparer_on_tick, comparer);
	if (!comparer->tick || event_add(comparer->tick, &(struct timeval){ .tv_sec = 1 }))
		return -ENOMEM;
	return keel_worker_pool_new_named("compare", THREADS, &comparer->threads);
}

void comparer_stop(struct comparer *comparer)
{
	comparer->stopping = true;
	if (comparer->tick)
		event_free(keel_take(comparer->tick));
	keel_worker_pool_free(&comparer->threads);
}

void comparer_free(struct comparer **comparer)
{
	free(keel_take(*comparer));
}
