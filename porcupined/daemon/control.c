// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/control.h"

#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/admin/admin.h"
#include "porcupined/admin/audit.h"
#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/cluster/admin/replicas.h"
#include "porcupined/daemon/fronts/fronts.h"
#include "porcupined/daemon/order.h"
#include "porcupined/daemon/web/web.h"
#include "porcupined/discovery/discovery.h"
#include "porcupined/discovery/domain_state.h"
#include "porcupined/jobs/backup_watch.h"
#include "porcupined/jobs/jobs.h"
#include "porcupined/jobs/junk/junk.h"
#include "porcupined/jobs/milter_watch.h"
#include "porcupined/jobs/problem/problem_watch.h"
#include "porcupined/jobs/overview/storage.h"
#include "porcupined/jobs/undelete_space.h"
#include "porcupined/keys/acme/acme.h"
#include "porcupined/mail/value/version.h"
#include "porcupined/net/capacity.h"
#include "porcupined/net/listener.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/command/refusal.h"
#include "porcupined/node/dns/dns_health.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/store.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* ---- the node itself ------------------------------------------------------------------------------------ */

static json_t *store_part(const struct store_status *s)
{
	return json_pack("{s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:s}", "uuid", s->uuid,
			 "node", (json_int_t)s->node, "next_lsn", (json_int_t)s->next_lsn, "synced_lsn",
			 (json_int_t)s->synced_lsn, "indexed_lsn", (json_int_t)s->indexed_lsn, "segments",
			 (json_int_t)s->segments, "octets", (json_int_t)s->octets, "live_octets",
			 (json_int_t)s->live_octets, "quarantined", (json_int_t)s->quarantined, "accounts",
			 (json_int_t)s->accounts, "messages", (json_int_t)s->messages, "open_octets_read",
			 (json_int_t)s->open_octets_read, "missing_segments", (json_int_t)s->missing_segments, "state",
			 !s->writable             ? "good"
			 : s->writable == -ENOSPC ? "full"
						  : "read-only");
}

void control_status_run(struct keel_control_call *call, json_t *request, struct node *node,
			const struct principal *principal)
{
	struct store_status s;
	unsigned replicas = 0;
	json_t *ports = json_object(), *store;
	const int ret = node->member ? replicas_status(node->member, &s, &replicas) : store_get_status(node->store, &s);

	if (ret) {
		json_decref(ports);
		refusal_send(call, -EINVAL, "store: %s", strerror(-ret));
		return;
	}
	for (size_t i = 0; i < node->n_listeners; i++) {
		const unsigned port = listener_port(node, node->listeners[i].name);

		if (port)
			json_object_set_new(ports, node->listeners[i].name, json_integer(port));
	}
	web_ports_describe(ports);
	if (node_metrics_collect)
		node_metrics_collect();
	store = store_part(&s);
	storage_report(node, store, NULL);
	json_object_set_new(store, "scrub", member_scrub_describe_own());
	if (node->member)
		json_object_set_new(store, "replicas", json_integer(replicas));
	keel_control_ok(
		call,
		json_pack("{s:s, s:s, s:i, s:I, s:I, s:I, s:I, s:i, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}",
			  "version", OSNC_VERSION, "hostname", node->rules->hostname, "pid", (int)getpid(), "uptime",
			  (json_int_t)((uint64_t)time(NULL) - node->started), "sessions",
			  (json_int_t)capacity_sessions(node->capacity), "received", (json_int_t)node_metric.received,
			  "retrieved", (json_int_t)node_metric.retrieved, "loops", (int)fronts_loops(node), "ports",
			  ports, "store", store, "milter_failures", milter_watch_failures(), "certificate_problems",
			  acme_problems(node->acme), "undelete_warnings", undelete_space_warnings(),
			  "resolver_problems", dns_health_problems(), "processes", fronts_describe(node), "junk_filter",
			  junk_status(), "backup", backup_watch_status()));
}

void control_metrics_run(struct keel_control_call *call, json_t *request, struct node *node,
			 const struct principal *principal)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;

	keel_buffer_init(&text, 0);
	if (node_metrics_write(&text))
		refusal_send(call, -ENOMEM, "out of memory");
	else
		keel_control_ok(call, json_pack("{s:s}", "text", keel_buffer_text(&text)));
}

void control_stop_run(struct keel_control_call *call, json_t *request, struct node *node,
		      const struct principal *principal)
{
	keel_control_ok(call, json_pack("{s:b}", "changed", true));
	keel_service_stop(node->service);
}

void control_log_level_run(struct keel_control_call *call, json_t *request, struct node *node,
			   const struct principal *principal)
{
	const char *name = json_string_value(json_object_get(request, "level"));
	const enum keel_log_level before = keel_log_get_level();
	enum keel_log_level level = before;

	if (name && keel_log_level_parse(name, &level)) {
		refusal_send(call, -EINVAL, "no such level: %s (error, warning, notice, info, debug)", name);
		return;
	}
	if (name)
		keel_log_set_level(level);
	keel_control_ok(call, json_pack("{s:s, s:b}", "level", keel_log_level_name(level), "changed", level != before));
}

/* ---- the table ---- */

static const struct admin_verb node_verbs[] = {
#include "commands/node_verbs.h"
};

const struct admin_verb *control_verb_at(size_t index)
{
	if (index < KEEL_COUNT(node_verbs))
		return &node_verbs[index];
	index -= KEEL_COUNT(node_verbs);
	return index < admin_verbs_n ? &admin_verbs[index] : NULL;
}

const struct admin_verb *control_verb_find(const char *name)
{
	const struct admin_verb *verb;

	for (size_t i = 0; name && (verb = control_verb_at(i)); i++)
		if (!strcmp(verb->name, name))
			return verb;
	return NULL;
}

static const struct admin_verb *request_verb(json_t *request)
{
	return control_verb_find(json_string_value(json_object_get(request, "verb")));
}

static void verb_start(struct node *node, const struct admin_verb *verb, json_t *request,
		       struct keel_control_call *call, struct remote *remote)
{
	const struct principal *principal = remote ? remote->principal : NULL;

	if (verb->run) {
		order_start(node, verb, request, call, remote);
		return;
	}
	/* Beforehand, since these verbs can turn the log off. */
	if (access_is_change(verb, request))
		audit_log(AUDIT_STARTED, verb, request, call, principal, NULL);
	verb->start(call, request, node, principal);
}

/* ---- the console and the API ---- */

static void remote_end(void *arg, json_t *answer)
{
	struct remote *remote = arg;
	int error = 0;

	if (!answer)
		error = -ENOMEM;
	else if (!json_is_true(json_object_get(answer, "ok")))
		error = refusal_error(answer);
	remote->done(remote->arg, error, answer);
	free(remote);
}

static int remote_admit(const struct node *node, const struct admin_verb *verb, const struct principal *principal,
			json_t *request, struct keel_buffer *error)
{
	int ret;

	if (node->stopping || node->broken) {
		keel_buffer_puts(error, "the node is stopping");
		return -EBUSY;
	}
	if (!verb) {
		keel_buffer_puts(error, "unknown command");
		return -ENOENT;
	}
	if (!principal)
		return 0;
	ret = access_check(verb, principal, request, error);
	if (ret == -EACCES)
		audit_log(AUDIT_DENIED, verb, request, NULL, principal, keel_buffer_text(error));
	return ret;
}

void control_command_start(struct node *node, const struct principal *principal, json_t *request, command_done_fn *done,
			   void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *kept = json_incref(request); /* done() may release the caller's reference at once */
	const struct admin_verb *verb = request_verb(kept);
	const int ret = remote_admit(node, verb, principal, kept, &error);
	struct keel_control_call *call;
	struct remote *remote;

	if (ret) {
		done(arg, ret, refusal_new(ret, NULL, "%s", keel_buffer_text(&error) ?: strerror(-ret)));
		return;
	}
	remote = malloc(sizeof(*remote));
	call = remote ? keel_control_call_alloc(remote_end, remote) : NULL;
	if (!call) {
		free(remote);
		done(arg, -ENOMEM, NULL);
		return;
	}
	*remote = (struct remote){ principal, done, arg };
	verb_start(node, verb, kept, call, remote);
}

/* ---- the socket ---- */

static struct keel_control_verb *all;

static void socket_run(struct keel_control_call *call, json_t *request, void *node)
{
	verb_start(node, request_verb(request), request, call, NULL);
}

static int make_table(size_t *n)
{
	*n = KEEL_COUNT(node_verbs) + admin_verbs_n;
	all = calloc(*n, sizeof(*all));
	if (!all)
		return -ENOMEM;
	for (size_t i = 0; i < *n; i++)
		all[i] = (struct keel_control_verb){ control_verb_at(i)->name, socket_run, control_verb_at(i)->help };
	return 0;
}

static int find_group(const char *name, gid_t *out)
{
	const struct group *group;

	*out = (gid_t)-1;
	if (!*name)
		return 0;
	group = getgrnam(name);
	if (!group)
		return -ENOENT;
	*out = group->gr_gid;
	return 0;
}

int control_start(struct node *node, struct keel_buffer *error)
{
	const char *path = node->settings->control_path;
	int fd = keel_service_inherited(node->service, "control", 0);
	gid_t gid;
	size_t n;
	int ret;

	ret = find_group(node->settings->control_group, &gid);
	if (ret) {
		keel_buffer_printf(error, "control.group: no such group: %s", node->settings->control_group);
		return ret;
	}
	if (fd < 0 && !*path)
		return 0;
	ret = make_table(&n);
	if (ret)
		return ret;
	if (fd >= 0) {
		fd = dup(fd);
		if (fd < 0)
			return -errno;
	}
	ret = keel_control_new(node->base, path, fd, gid, all, n, node, &node->control);
	if (ret) {
		if (fd >= 0)
			close(fd);
		keel_buffer_printf(error, "cannot serve the control socket %s: %s%s", path, strerror(-ret),
				   ret == -ENOENT ? ": its directory is missing" : "");
	}
	return ret;
}

void control_stop(struct node *node)
{
	keel_control_free(&node->control);
	free(keel_take(all));
}
