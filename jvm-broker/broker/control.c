// SPDX-License-Identifier: GPL-2.0-or-later
/* What dvmctl may ask a broker for. */
#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "jvm-broker/broker/broker.h"
#include "jvm-broker/broker/central/control.h"
#include "jvm-broker/broker/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

static void run_status(struct keel_control_call *call, json_t *request, void *arg)
{
	struct broker *b = arg;
	json_t *answers = json_object(), *classes = json_object();
	uint64_t objects, octets, kept, kept_size;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const bool overruled = keel_retired_describe(&broker_settings_table, b->settings, &text);
	json_t *releases;

	(void)request;
	cache_count(b->cache, &objects, &octets);
	cache_count(releases_cache(b->releases), &kept, &kept_size);
	releases = json_pack("{s:I, s:I, s:I}", "files", (json_int_t)kept, "bytes", (json_int_t)kept_size, "changes",
			     (json_int_t)broker_metric.release_changes);
	for (size_t i = 0; i < ORDER_OUTCOMES_N; i++)
		json_object_set_new(answers, order_counter(i), json_integer((json_int_t)broker_metric.outcomes[i]));
	for (size_t i = 0; i < CHANGE_OUTCOMES_N; i++)
		json_object_set_new(classes, change_counter(i), json_integer((json_int_t)broker_metric.classes[i]));
	keel_control_ok(call, json_pack("{s:s, s:s, s:I, s:s, s:b, s:I, s:I, s:I, s:o, s:o, s:o, s:s*}", "version",
					OSNC_VERSION, "mode", b->site->attest ? "attest" : "rewrite", "uptime",
					(json_int_t)((uint64_t)time(NULL) - b->started), "upstream",
					b->site->upstream.from, "verifies", b->site->world != NULL, "open",
					(json_int_t)broker_metric.open, "objects", (json_int_t)objects, "octets",
					(json_int_t)octets, "answers", answers, "classes", classes, "releases",
					releases, "retired", overruled ? keel_buffer_text(&text) : NULL));
}

/* ---- explain ------------------------------------------------------------------------------------------------------------------------------- */

static void on_ordered(void *arg, struct order_result *result)
{
	struct keel_control_call *call = arg;
	char digest[2 * DIGEST_MOST + 1];
	json_t *report;

	if (order_status(result->outcome) != 200) {
		keel_control_fail(call, "%s%s%s", order_text(result->outcome), *result->why ? ": " : "", result->why);
		return;
	}
	if (!product_is_verified(result->record->product)) {
		keel_control_fail(call, "the file contains no classes and is served unchanged");
		return;
	}
	report = json_deep_copy(result->report);
	if (!report) {
		keel_control_fail(call, "cannot read the file's report");
		return;
	}
	digest_text_of(&result->object->digests, DIGEST_SHA256, digest);
	json_object_set_new(report, "served", json_string(digest));
	json_object_set_new(report, "size", json_integer((json_int_t)result->object->size));
	keel_control_ok(call, report);
}

static void run_explain(struct keel_control_call *call, json_t *request, void *arg)
{
	const char *text = json_string_value(json_object_get(request, "path"));
	struct broker *b = arg;
	enum path_reason reason;
	struct path path;

	if (!text) {
		keel_control_fail(call, "path is missing");
		return;
	}
	reason = path_parse(text, &path);
	if (reason)
		keel_control_fail(call, "%s", path_reason_text(reason));
	else if (site_file(b->site, path.kind))
		keel_control_fail(call, "the broker generates this file itself");
	else
		orders_get(b->orders, b->site, &path, false, on_ordered, call);
}

/* ---- releases ---- */

struct drop {
	struct keel_worker_job job;
	struct keel_control_call *call;
	struct releases *releases;
	struct path prefix;
	uint64_t count;
	int error;
};

/* The slashes around the path are optional, and the root gives "". Fails the call if it returns false. */
static bool prefix_parse(struct keel_control_call *call, json_t *request, struct path *out)
{
	const char *text = json_string_value(json_object_get(request, "path")) ?: "";
	KEEL_AUTO_FREE char *url = wire_printf("/%s", text + strspn(text, "/"));
	enum path_reason reason;

	out->name[0] = '\0';
	if (!url[1])
		return true;
	if (path_has_suffix(url, "/"))
		url[strlen(url) - 1] = '\0';
	reason = path_parse(url, out);
	if (!reason || reason == PATH_DETACHED)
		return true;
	keel_control_fail(call, "%s", path_reason_text(reason));
	return false;
}

static void run_compare(struct keel_control_call *call, json_t *request, void *arg)
{
	struct broker *b = arg;
	struct path prefix;

	if (prefix_parse(call, request, &prefix))
		comparer_request(b->comparer, prefix.name, call);
}

static void drop_run(struct keel_worker_job *job)
{
	struct drop *drop = KEEL_CONTAINER_OF(job, struct drop, job);

	drop->error = releases_drop(drop->releases, drop->prefix.name, &drop->count);
}

static void drop_on_done(struct keel_worker_job *job)
{
	struct drop *drop = KEEL_CONTAINER_OF(job, struct drop, job);

	if (drop->error)
		keel_control_fail(drop->call, "cannot drop /%s: %s", drop->prefix.name, strerror(-drop->error));
	else if (!drop->count)
		keel_control_fail(drop->call, "no release is kept at or below /%s", drop->prefix.name);
	else
		keel_control_ok(drop->call, json_pack("{s:I}", "releases", (json_int_t)drop->count));
	free(drop);
}

static void run_drop(struct keel_control_call *call, json_t *request, void *arg)
{
	struct broker *b = arg;
	struct path prefix;
	struct drop *drop;

	if (!prefix_parse(call, request, &prefix))
		return;
	/* An unset variable in a script must not drop everything. */
	if (!*prefix.name) {
		keel_control_fail(call, "the path is empty; to drop all releases, run dvmctl broker flush");
		return;
	}
	drop = malloc(sizeof(*drop));
	if (!drop) {
		keel_control_fail(call, "out of memory");
		return;
	}
	*drop = (struct drop){ .job = { .run = drop_run, .done = drop_on_done, .back = b->box },
			       .call = call,
			       .releases = b->releases,
			       .prefix = prefix };
	keel_worker_submit(b->workers, KEEL_WORKER_CONTROL, &drop->job);
}

/* ---- the rest ------------------------------------------------------------------------------------------------------------------------------ */

struct flush {
	struct keel_worker_job job;
	struct keel_control_call *call;
	struct cache *cache;
	struct releases *releases;
	uint64_t n, dropped;
};

static void flush(struct keel_worker_job *job)
{
	struct flush *f = (struct flush *)(void *)job;

	f->n = cache_flush(f->cache);
	f->dropped = releases_flush(f->releases);
}

static void flushed(struct keel_worker_job *job)
{
	struct flush *f = (struct flush *)(void *)job;

	keel_log(KEEL_LOG_NOTICE, "emptied the cache", "objects", KEEL_N(f->n), "releases", KEEL_N(f->dropped), NULL);
	keel_control_ok(f->call,
			json_pack("{s:I, s:I}", "objects", (json_int_t)f->n, "releases", (json_int_t)f->dropped));
	free(f);
}

static void run_flush(struct keel_control_call *call, json_t *request, void *arg)
{
	struct broker *b = arg;
	struct flush *f = calloc(1, sizeof(*f));

	(void)request;
	if (!f) {
		keel_control_fail(call, "out of memory");
		return;
	}
	orders_forget_missing(b->orders);
	*f = (struct flush){ .job = { .run = flush, .done = flushed, .back = b->box },
			     .call = call,
			     .cache = b->cache,
			     .releases = b->releases };
	keel_worker_submit(b->workers, KEEL_WORKER_QUICK, &f->job);
}

static void run_policy(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	char digest[2 * DIGEST_SHA256_LEN + 1];
	struct broker *b = arg;

	(void)request;
	keel_buffer_init(&text, 0);
	policy_describe(b->settings, &text);
	keel_hex_encode(b->site->policy.digest, DIGEST_SHA256_LEN, digest);
	keel_control_ok(call, json_pack("{s:s, s:s}", "digest", digest, "text", keel_buffer_text(&text) ?: ""));
}

static void run_metrics(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	struct broker *b = arg;

	(void)request;
	keel_buffer_init(&text, 0);
	if (metrics_write(b->cache, &text) || !keel_buffer_text(&text))
		keel_control_fail(call, "out of memory");
	else
		keel_control_ok(call, json_pack("{s:s}", "text", keel_buffer_text(&text)));
}

static const struct keel_control_verb verbs[] = {
	{ "status", run_status, "Response, class and cache counters." },
	{ "explain", run_explain, "The report on a served JAR: path, as in its URL." },
	{ "flush", run_flush, "Empty the cache." },
	{ "compare", run_compare, "Compare kept releases with upstream: path, of a file or a directory." },
	{ "drop", run_drop, "Forget the first bytes of releases: path, of a file or a directory." },
	{ "policy", run_policy, "The active verification and rewriting policy." },
	{ "metrics", run_metrics, "All metrics in Prometheus text format." },
#define X(name, help) { #name, central_control_run, help },
	CENTRAL_VERBS(X)
#undef X
};

int control_start(struct broker *b, struct keel_buffer *error)
{
	const struct broker_settings *s = b->settings;
	gid_t gid = (gid_t)-1;
	int ret;

	if (!*s->control_path)
		return 0;
	if (*s->control_group) {
		const struct group *group = getgrnam(s->control_group);

		if (!group) {
			keel_buffer_printf(error, "control.group: group %s not found", s->control_group);
			return -EINVAL;
		}
		gid = group->gr_gid;
	}
	ret = keel_control_new(keel_service_base(b->service), s->control_path, -1, gid, verbs, KEEL_COUNT(verbs), b,
			       &b->control);
	if (ret)
		keel_buffer_printf(error, "control.path: %s: %s", s->control_path, strerror(-ret));
	return ret;
}
