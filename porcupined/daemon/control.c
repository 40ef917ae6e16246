// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/control.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/admin/admin.h"
#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/cluster/admin/settings.h"
#include "porcupined/daemon/configuration.h"
#include "porcupined/daemon/dashboard.h"
#include "porcupined/daemon/discovery.h"
#include "porcupined/daemon/empty.h"
#include "porcupined/daemon/key_watch.h"
#include "porcupined/cluster/admin/queue.h"
#include "porcupined/cluster/admin/replicas.h"
#include "porcupined/daemon/milter_watch.h"
#include "porcupined/daemon/reload.h"
#include "porcupined/daemon/review.h"
#include "porcupined/delivery/list/list.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/metrics.h"
#include "porcupined/outbound/outbound.h"
#include "porcupined/provision/provision.h"
#include "porcupined/store/store.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

#define LONG_AT_ONCE 4
#define THREADS_MAX 32 /* with the status requests, which must not be crowded out by long work */
#define PROGRESS_MS 250

/* A request under way. */
struct order {
	struct keel_worker_job job;
	struct node *node;
	struct keel_control_call *call;
	const struct admin_verb *verb;
	const struct cluster_verb *cluster; /* of which verb is a part, or NULL */
	json_t *request, *result;
	struct keel_buffer error;
	int ret;
	/* long ones */
	struct order *next;
	pthread_t thread;
	struct keel_post ended;
	_Atomic bool cancel;
	uint64_t told; /* monotonic ms of the last progress line */
	uint64_t default_quota;
	unsigned cost; /* of password hashes; the rules are the main thread's */
	struct store_mailbox_names mailboxes;
	char password_file[PATH_MAX];
	bool has_directory;
	bool threaded;
	bool hides_shares;
	int channel; /* to the client that performs the verb's file operations, or -1 */
};

struct progress {
	struct keel_post post;
	struct order *order;
	uint64_t done, total;
};

struct care {
	struct order *first;
	size_t n;
};

static void run_progress(struct keel_post *post)
{
	struct progress *p = (struct progress *)(void *)post;

	if (keel_control_gone(p->order->call))
		atomic_store(&p->order->cancel, true);
	else
		keel_control_progress(p->order->call, json_pack("{s:I, s:I}", "done", (json_int_t)p->done, "total",
								(json_int_t)p->total));
	free(p);
}

static int on_progress(uint64_t done, uint64_t total, void *arg)
{
	struct order *o = arg;
	const uint64_t now = loop_monotonic_ms();
	struct progress *p;

	if (atomic_load(&o->cancel))
		return 1;
	if (now - o->told < PROGRESS_MS)
		return 0;
	o->told = now;
	p = malloc(sizeof(*p));
	if (p) {
		*p = (struct progress){ .post.run = run_progress, .order = o, .done = done, .total = total };
		keel_post_send(o->node->box, &p->post);
	}
	return 0;
}

static void run_order(struct order *o)
{
	const struct admin_queue queue = outbound_admin(o->node->outbound);
	const struct admin admin = {
		.mail = o->node->mail,
		.store = o->node->store,
		.queue = &queue,
		.node = o->node,
		.cost = o->cost,
		.mailboxes = &o->mailboxes,
		.default_quota = o->default_quota,
		.undelete_seconds = o->node->undelete_seconds,
		.has_directory = o->has_directory,
		.hides_shares = o->hides_shares,
		.progress = o->threaded ? on_progress : NULL,
		.arg = o,
		.store_path = o->node->member_options->path,
		.password_file = o->password_file,
		.settings_restore = settings_restore,
		.queue_peers_ask = queue_peers_ask,
		.queue_domain_hold = queue_domain_hold,
		.channel = o->channel >= 0 ? &o->channel : NULL,
	};

	if (o->node->member)
		o->ret = replicas_verb_run(o->verb, &admin, o->request, &o->result, &o->error);
	else
		o->ret = o->verb->run(&admin, o->request, &o->result, &o->error);
	empty_review(o->node);
	/* A member looks for changes by itself, and its look can wait for a dead shard. */
	if (o->verb->domains && (!o->node->member || json_is_true(json_object_get(o->result, "changed"))))
		key_watch_notify(o->node);
}

static bool order_is_status(const struct order *order)
{
	return !strcmp(order->verb->name, "cluster.status");
}

/* Appends the entries that a request selects in the queue, as porcupinectl spells them. */
static void selection_describe(json_t *request, struct keel_buffer *out)
{
	static const char *const options[] = { "account", "sender" };
	const json_int_t entry = json_integer_value(json_object_get(request, "entry"));

	if (entry > 0)
		keel_buffer_printf(out, "%s%" JSON_INTEGER_FORMAT, out->len ? " " : "", entry);
	for (size_t i = 0; i < KEEL_COUNT(options); i++) {
		const char *value = json_string_value(json_object_get(request, options[i]));

		if (value)
			keel_buffer_printf(out, "%s--%s=%s", out->len ? " " : "", options[i], value);
	}
	if (!out->len)
		keel_buffer_puts(out, "all");
}

static void order_log(const struct order *order)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer what = { 0 };
	const char *object = json_string_value(json_object_get(order->request, "address"));
	const char *user = json_string_value(json_object_get(order->request, "user"));
	const char *new_address = json_string_value(json_object_get(order->request, "new_address"));

	if (!object)
		object = json_string_value(json_object_get(order->request, "domain"));
	if (object)
		keel_buffer_puts(&what, object);
	if (user && !strncmp(order->verb->name, "share.", strlen("share.")))
		keel_buffer_printf(&what, " with %s", user);
	if (new_address)
		keel_buffer_printf(&what, " to %s", new_address);
	if (!strncmp(order->verb->name, "queue.", strlen("queue.")))
		selection_describe(order->request, &what);
	object = keel_buffer_text(&what);
	keel_log(KEEL_LOG_NOTICE, "admin command succeeded", "verb", order->verb->name, "what", object ? object : "",
		 NULL);
}

/* Main thread: answers and frees. */
static void end_order(struct order *o)
{
	const char *why = o->error.len ? keel_buffer_text(&o->error) : NULL;

	keel_close_at(&o->channel);
	if (!o->ret && o->verb->domains && !o->node->stopping)
		node_refresh(o->node);
	if (!order_is_status(o))
		review_start(o->node);
	if (!o->ret && o->cluster && o->cluster->commit && !json_object_get(o->result, "recovery")) {
		o->node->restart_commit = o->cluster->commit;
		event_active(o->node->restart, 0, 0);
	}
	if (o->ret)
		keel_control_fail(o->call, "%s", why ? why : strerror(-o->ret));
	else
		keel_control_ok(o->call, keel_take(o->result));
	if (!o->ret && !o->verb->is_long && !strstr(o->verb->name, ".list") && !strstr(o->verb->name, ".show"))
		order_log(o);
	json_decref(o->request);
	json_decref(o->result);
	keel_buffer_free(&o->error);
	free(o);
}

static void job_run(struct keel_worker_job *job)
{
	run_order((struct order *)(void *)job);
}

static void job_done(struct keel_worker_job *job)
{
	end_order((struct order *)(void *)job);
}

static void run_ended(struct keel_post *post)
{
	struct order *o = KEEL_CONTAINER_OF(post, struct order, ended), **at = &o->node->care->first;

	while (*at != o)
		at = &(*at)->next;
	*at = o->next;
	o->node->care->n--;
	pthread_join(o->thread, NULL);
	end_order(o);
}

static void *run_thread(void *arg)
{
	struct order *o = arg;

	run_order(o);
	o->ended.run = run_ended;
	keel_post_send(o->node->box, &o->ended);
	return NULL;
}

/* The verbs that change this node's membership share their staged files. */
static bool order_conflicts(const struct order *order)
{
	if (!order->cluster || !order->cluster->commit)
		return false;
	for (const struct order *other = order->node->care->first; other; other = other->next)
		if (other->cluster && other->cluster->commit)
			return true;
	return order->node->restart_commit != NULL;
}

static bool order_is_surplus(const struct order *order)
{
	unsigned long_ones = 0;

	for (const struct order *other = order->node->care->first; other; other = other->next)
		long_ones += !order_is_status(other);
	return order->node->care->n >= THREADS_MAX || (!order_is_status(order) && long_ones >= LONG_AT_ONCE);
}

static const struct admin_verb *verb_find(const char *name)
{
	for (size_t i = 0; i < provision_verbs_n; i++)
		if (!strcmp(provision_verbs[i].name, name))
			return &provision_verbs[i];
	return admin_find(name);
}

static void run_admin(struct keel_control_call *call, json_t *request, void *arg)
{
	struct node *node = arg;
	const char *name = json_string_value(json_object_get(request, "verb"));
	struct order *o = calloc(1, sizeof(*o));
	int ret;

	if (!o) {
		keel_control_fail(call, "out of memory");
		return;
	}
	o->node = node;
	o->call = call;
	o->channel = -1;
	o->cost = node->rules->auth_cost;
	o->mailboxes = node->rules->default_mailboxes;
	o->default_quota = node->settings->quota;
	o->has_directory = node->rules->directory.n_servers > 0;
	o->hides_shares = !node->rules->imap.acl;
	snprintf(o->password_file, sizeof(o->password_file), "%s", node->settings->dashboard_password_file);
	o->cluster = cluster_verb_find(name);
	o->verb = o->cluster ? &o->cluster->verb : verb_find(name);
	o->request = json_incref(request);
	keel_buffer_init(&o->error, 0);
	if (node->stopping || (o->verb->is_long && order_is_surplus(o)) || order_conflicts(o)) {
		keel_buffer_puts(&o->error, node->stopping ? "the node is stopping"
							   : "too many commands of this kind are running");
		o->ret = -EBUSY;
		end_order(o);
		return;
	}
	if (!strcmp(name, "backup"))
		configuration_copy_check(node);
	if (!o->verb->is_long) {
		o->job = (struct keel_worker_job){ .run = job_run, .done = job_done, .back = node->box };
		keel_worker_submit(node->workers, KEEL_WORKER_CONTROL, &o->job);
		return;
	}
	if (json_is_true(json_object_get(request, "delegate"))) {
		o->channel = keel_control_channel_open(call);
		if (o->channel < 0) {
			o->ret = o->channel;
			keel_buffer_printf(&o->error, "cannot open a channel to the client: %s", strerror(-o->ret));
			end_order(o);
			return;
		}
	}
	o->threaded = true;
	o->next = node->care->first;
	node->care->first = o;
	node->care->n++;
	ret = keel_thread_start(&o->thread, "admin", run_thread, o);
	if (ret) {
		node->care->first = o->next;
		node->care->n--;
		o->ret = ret;
		end_order(o);
	}
}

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

static void run_status(struct keel_control_call *call, json_t *request, void *arg)
{
	struct node *node = arg;
	struct store_status s;
	unsigned replicas = 0;
	json_t *ports = json_object(), *store;
	const int ret = node->member ? replicas_status(node->member, &s, &replicas) : store_get_status(node->store, &s);

	if (ret) {
		json_decref(ports);
		keel_control_fail(call, "store: %s", strerror(-ret));
		return;
	}
	for (size_t i = 0; i < node->n_listeners; i++) {
		const unsigned port = listener_port(node, node->listeners[i].name);

		if (port)
			json_object_set_new(ports, node->listeners[i].name, json_integer(port));
	}
	if (node->metrics_port)
		json_object_set_new(ports, "metrics", json_integer(node->metrics_port));
	if (node->autoconfig_port)
		json_object_set_new(ports, "autoconfig", json_integer(node->autoconfig_port));
	if (dashboard_port(node))
		json_object_set_new(ports, "dashboard", json_integer(dashboard_port(node)));
	if (unsubscribe_port(node))
		json_object_set_new(ports, "unsubscribe", json_integer(unsubscribe_port(node)));
	store = store_part(&s);
	if (node->member)
		json_object_set_new(store, "replicas", json_integer(replicas));
	keel_control_ok(call, json_pack("{s:s, s:s, s:i, s:I, s:I, s:I, s:I, s:i, s:o, s:o, s:o}", "version",
					OSNC_VERSION, "hostname", node->rules->hostname, "pid", (int)getpid(), "uptime",
					(json_int_t)((uint64_t)time(NULL) - node->started), "sessions",
					(json_int_t)capacity_sessions(node->capacity), "received",
					(json_int_t)node_metric.received, "retrieved",
					(json_int_t)node_metric.retrieved, "loops", (int)node->n_loops, "ports", ports,
					"store", store, "milter_failures", milter_watch_failures()));
}

static void run_metrics(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;

	keel_buffer_init(&text, 0);
	if (node_metrics_write(&text))
		keel_control_fail(call, "out of memory");
	else
		keel_control_ok(call, json_pack("{s:s}", "text", keel_buffer_text(&text)));
}

static void run_stop(struct keel_control_call *call, json_t *request, void *arg)
{
	struct node *node = arg;

	keel_control_ok(call, NULL);
	keel_service_stop(node->service);
}

static void run_log_level(struct keel_control_call *call, json_t *request, void *arg)
{
	const char *name = json_string_value(json_object_get(request, "level"));
	enum keel_log_level level;

	if (name && keel_log_level_parse(name, &level)) {
		keel_control_fail(call, "no such level: %s (error, warning, notice, info, debug)", name);
		return;
	}
	if (name)
		keel_log_set_level(level);
	keel_control_ok(call, json_pack("{s:s}", "level", keel_log_level_name(keel_log_get_level())));
}

/* ---- the socket --------------------------------------------------------------------------------------------- */

static const struct keel_control_verb own[] = {
	{ "status", run_status, "report the node's state" },
	{ "domain.dns", discovery_dns_run, "the DNS records to publish for a local domain: domain" },
	{ "metrics", run_metrics, "report all metrics as Prometheus text" },
	{ "reload", reload_run, "reload the settings and the certificate" },
	{ "stop", run_stop, "stop the node" },
	{ "log_level", run_log_level, "show the log level, or set it: level" },
};

static struct keel_control_verb *all;

static int make_table(size_t *n)
{
	*n = KEEL_COUNT(own) + admin_verbs_n + cluster_verbs_n + provision_verbs_n;
	all = calloc(*n, sizeof(*all));
	if (!all)
		return -ENOMEM;
	memcpy(all, own, sizeof(own));
	for (size_t i = 0; i < admin_verbs_n; i++)
		all[KEEL_COUNT(own) + i] =
			(struct keel_control_verb){ admin_verbs[i].name, run_admin, admin_verbs[i].help };
	for (size_t i = 0; i < cluster_verbs_n; i++)
		all[KEEL_COUNT(own) + admin_verbs_n + i] =
			(struct keel_control_verb){ cluster_verbs[i].verb.name, run_admin, cluster_verbs[i].verb.help };
	for (size_t i = 0; i < provision_verbs_n; i++)
		all[*n - provision_verbs_n + i] =
			(struct keel_control_verb){ provision_verbs[i].name, run_admin, provision_verbs[i].help };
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

	node->care = calloc(1, sizeof(*node->care));
	if (!node->care)
		return -ENOMEM;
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

void control_cancel(struct node *node)
{
	for (struct order *o = node->care ? node->care->first : NULL; o; o = o->next) {
		atomic_store(&o->cancel, true);
		if (o->channel >= 0)
			shutdown(o->channel, SHUT_RDWR); /* a suspended client must not delay the stop */
	}
}

void control_join(struct node *node)
{
	/* each posts its end as its last act, so that running the box joins and answers */
	while (node->care && node->care->first) {
		usleep(1000);
		keel_post_box_run(node->box);
	}
}

void control_stop(struct node *node)
{
	keel_control_free(&node->control);
	free(keel_take(node->care));
	free(keel_take(all));
}
