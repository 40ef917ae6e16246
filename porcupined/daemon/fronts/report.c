// SPDX-License-Identifier: GPL-2.0-or-later
/* What a front has to tell: its log, its trace, its metrics and its state. */
#include <pthread.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/node/trace/event.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define WORD sizeof(uint64_t)
#define NAME_MAX_LEN 24
#define FIELD(name, is_gauge) \
	{ \
		offsetof(struct node_metrics, name), sizeof(node_metric.name), is_gauge \
	}

/* The core acts on some of its other metrics, so a front cannot change those. */
static const struct field {
	size_t offset, size;
	bool is_gauge;
} fields[] = {
	FIELD(smtp_sessions, true),     FIELD(lmtp_sessions, true),     FIELD(smtp_connections, false),
	FIELD(lmtp_connections, false), FIELD(closed_full, false),      FIELD(closed_login, false),
	FIELD(closed_slow, false),      FIELD(tls_handshakes, false),   FIELD(tls_failures, false),
	FIELD(received, false),         FIELD(received_octets, false),  FIELD(deliveries, false),
	FIELD(accept, false),           FIELD(smtp_refused, false),     FIELD(dkim_declined, false),
	FIELD(milter, false),           FIELD(milter_accepted, false),  FIELD(milter_rejected, false),
	FIELD(milter_deferred, false),  FIELD(milter_discarded, false), FIELD(milter_failed, false),
	FIELD(milter_junk, false),      FIELD(milter_held, false),      FIELD(scripts_run, false),
	FIELD(scripts_failed, false),   FIELD(verify_accepted, false),  FIELD(verify_excused, false),
	FIELD(verify_junk, false),      FIELD(verify_deferred, false),  FIELD(verify_refused, false),
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static const struct node_metrics *source;
static uint64_t collected[sizeof(struct node_metrics) / WORD];

/* ---- metrics ---- */

/* Adds what each word has gained. The gauges of a front that has ended are zero. */
static void metrics_add(bool has_ended)
{
	for (const struct field *field = fields; source && field < fields + KEEL_COUNT(fields); field++) {
		for (size_t i = field->offset / WORD; i < (field->offset + field->size) / WORD; i++) {
			const uint64_t value = has_ended && field->is_gauge ? 0 : ((const _Atomic uint64_t *)source)[i];

			((_Atomic uint64_t *)&node_metric)[i] += value - collected[i];
			collected[i] = value;
		}
	}
}

void front_metrics_collect(void)
{
	pthread_mutex_lock(&lock);
	metrics_add(false);
	pthread_mutex_unlock(&lock);
}

void front_metrics_open(const struct front *front)
{
	pthread_mutex_lock(&lock);
	memset(collected, 0, sizeof(collected));
	source = &front->shared->metrics;
	node_metrics_collect = front_metrics_collect;
	pthread_mutex_unlock(&lock);
}

void front_metrics_close(void)
{
	pthread_mutex_lock(&lock);
	metrics_add(true);
	source = NULL;
	pthread_mutex_unlock(&lock);
}

/* ---- the log and the trace ---- */

/* Keys and kinds are written without escapes. */
static void name_code(struct codec *c, const char **name)
{
	size_t len;

	codec_text(c, name);
	len = strspn(*name, "abcdefghijklmnopqrstuvwxyz0123456789_-");
	codec_require(c, len && len <= NAME_MAX_LEN && !(*name)[len]);
}

FRONT_HANDLER(log)
{
	const char *text = NULL, *pairs[LINK_PAIRS_MAX][2] = { 0 };
	const enum keel_log_level level = codec_number(&call->in, 0, KEEL_LOG_LEVELS - 1);
	unsigned n;

	codec_text(&call->in, &text);
	n = codec_number(&call->in, 0, LINK_PAIRS_MAX);
	for (unsigned i = 0; i < n; i++) {
		name_code(&call->in, &pairs[i][0]);
		codec_optional_text(&call->in, &pairs[i][1]);
	}
	if (front_call_parsed(call))
		keel_log_pairs(NULL, level, text, (const char *const(*)[2])pairs, n);
	return 0;
}

FRONT_HANDLER(trace)
{
	struct trace_event event = { 0 };

	name_code(&call->in, &event.kind);
#define X(member, key, compared) codec_optional_text(&call->in, &event.member);
	TRACE_FIELDS(X)
#undef X
	if (front_call_parsed(call))
		trace_event(call->front->fronts->node->trace, &event);
	return 0;
}

/* Requests are handled in order, so the reply alone says that the earlier ones have been. */
FRONT_HANDLER(barrier)
{
	front_call_parsed(call);
	return 0;
}

/* ---- status ---- */

uint64_t fronts_beat(const struct fronts *fronts)
{
	return fronts->beat;
}

static json_t *front_describe(const struct fronts *fronts)
{
	const int pid = fronts->pid;
	json_t *confinement = json_array();

	if (pid)
		json_array_append_new(confinement, json_string("no-new-privileges"));
	if (pid && fronts->confinement & LINK_SECCOMP)
		json_array_append_new(confinement, json_string("seccomp"));
	if (pid && fronts->confinement & LINK_LANDLOCK)
		json_array_append_new(confinement, json_string("landlock"));
	return json_pack("{s:s, s:i, s:o, s:I}", "name", FRONT_NAME, "pid", pid, "confinement", confinement, "restarts",
			 (json_int_t)fronts->restarts);
}

json_t *fronts_describe(struct fronts *fronts)
{
	json_t *processes = json_pack("[{s:s, s:i, s:[s*], s:i}]", "name", "core", "pid", (int)getpid(), "confinement",
				      prctl(PR_GET_DUMPABLE) == 1 ? NULL : "not-dumpable", "restarts", 0);

	if (fronts)
		json_array_append_new(processes, front_describe(fronts));
	return processes;
}
