// SPDX-License-Identifier: GPL-2.0-or-later
/* porcupined: from settings to a running node, and back in the opposite order. */
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/admin/admin.h"
#include "porcupined/mail/local.h"
#include "porcupined/message/charset.h"
#include "porcupined/daemon/check.h"
#include "porcupined/daemon/cluster.h"
#include "porcupined/daemon/control.h"
#include "porcupined/daemon/discovery.h"
#include "porcupined/daemon/review.h"
#include "tools/lib/keel/endpoint.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/node.h"
#include "porcupined/outbound/outbound.h"
#include "porcupined/node/tls.h"
#include "porcupined/node/parse_cache.h"
#include "porcupined/serve/imap_server.h"
#include "porcupined/serve/pop3_server.h"
#include "porcupined/serve/smtp_server.h"
#include "porcupined/store/store.h"
#include "porcupined/trace/trace.h"
#include "tools/lib/keel/certificate.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/paths.h"
#include "tools/lib/keel/service_timeout.h"

#define BEAT_LATE 10 /* seconds without a tick after which a loop is called stuck */

#define RETRY_FIRST_MS 2000
#define RETRY_MAX_MS 60000

static bool restart_broke; /* for the exit status, when the node is freed */

static const struct listener_kind kinds[] = {
	{ "smtp", &smtp_server_kind, offsetof(struct node_settings, smtp_listen), false },
	{ "submission", &submission_server_kind, offsetof(struct node_settings, submission_listen), false },
	{ "submissions", &submission_server_kind, offsetof(struct node_settings, submissions_listen), true },
	{ "lmtp", &lmtp_server_kind, offsetof(struct node_settings, lmtp_listen), false },
	{ "pop3", &pop3_server_kind, offsetof(struct node_settings, pop3_listen), false },
	{ "pop3s", &pop3_server_kind, offsetof(struct node_settings, pop3s_listen), true },
	{ "imap", &imap_server_kind, offsetof(struct node_settings, imap_listen), false },
	{ "imaps", &imap_server_kind, offsetof(struct node_settings, imaps_listen), true },
};

/* ---- as root ------------------------------------------------------------------------------------- */

/* The directory of path, for the user the node becomes. Parents are not made: /var/lib and /run are there. */
static int give_directory(const char *path, const struct passwd *owner, struct keel_buffer *error)
{
	char directory[4096];
	char *slash;
	struct stat st;

	snprintf(directory, sizeof(directory), "%s", path);
	slash = strrchr(directory, '/');
	if (!slash || slash == directory)
		return 0;
	*slash = '\0';
	if (!stat(directory, &st))
		return 0;
	if (mkdir(directory, 0755) || (owner && chown(directory, owner->pw_uid, owner->pw_gid))) {
		const int ret = -errno;

		keel_buffer_printf(error, "cannot make the directory %s: %s", directory, strerror(-ret));
		return ret;
	}
	keel_log(KEEL_LOG_NOTICE, "made a directory", "path", directory, NULL);
	return 0;
}

static int give_directories(const struct node_settings *s, struct keel_buffer *error)
{
	const struct passwd *owner = NULL;
	int ret;

	if (!geteuid() && *s->user)
		owner = getpwnam(s->user);
	ret = give_directory(s->store_path, owner, error);
	if (!ret)
		ret = give_directory(s->trace_path, owner, error);
	if (!ret && *s->control_path)
		ret = give_directory(s->control_path, owner, error);
	for (size_t i = 0; !ret && s->lmtp_listen && s->lmtp_listen[i]; i++)
		if (!strncmp(s->lmtp_listen[i], "unix:", 5))
			ret = give_directory(s->lmtp_listen[i] + 5, owner, error);
	return ret;
}

static int failed(const char *what, int ret, struct keel_buffer *error)
{
	const char *why = error->len ? keel_buffer_text(error) : NULL;

	keel_log(KEEL_LOG_ERROR, what, "why", why ? why : strerror(-ret), NULL);
	return ret;
}

static int on_bind(struct keel_service *service, const void *settings, void **state)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct node *node = calloc(1, sizeof(*node));
	int ret;

	keel_buffer_init(&error, 0);
	if (!node)
		return -ENOMEM;
	*state = node;
	node->service = service;
	node->settings = settings;
	node->control_fd = node->metrics_fd = node->autoconfig_fd = -1;
	node->started = (uint64_t)time(NULL);
	node->message_size = node->settings->message_size;
	ret = give_directories(node->settings, &error);
	if (!ret)
		ret = listeners_bind(node, kinds, KEEL_COUNT(kinds), &error);
	if (ret)
		return failed("cannot serve", ret, &error);
	if (*node->settings->autoconfig_listen)
		ret = keel_endpoint_listen(node->settings->autoconfig_listen, &node->autoconfig_fd, &error);
	if (ret)
		return failed("cannot serve autoconfig.listen", ret, &error);
	node->metrics_fd = keel_service_inherited(service, "metrics", 0);
	if (node->metrics_fd >= 0)
		node->metrics_fd = dup(node->metrics_fd);
	else if (*node->settings->metrics_listen)
		ret = keel_endpoint_listen(node->settings->metrics_listen, &node->metrics_fd, &error);
	return ret ? failed("cannot serve metrics", ret, &error) : 0;
}

/* ---- start ------------------------------------------------------------------------------------------ */

static int open_store(struct node *node, struct keel_buffer *error)
{
	const struct node_settings *s = node->settings;
	struct store_config config;

	store_config_defaults(&config);
	config.segment_size = s->store_segment_size;
	config.body_memory = s->store_body_memory;
	config.total_memory = s->store_total_memory;
	/* room for the trace in front of the largest message */
	config.message_size = s->message_size + 65536;
	config.reserve = s->store_reserve;
	config.compress = s->store_compress;
	config.background_compaction = s->store_compaction;
	config.create = true;
	return member_open(node->member_options, &config, &node->member, &node->store, error);
}

static int load_tls(const struct node_settings *s, struct tls **out, struct keel_buffer *error)
{
	char hostname[256] = "";
	bool made = false;
	int ret = 0;

	*out = NULL;
	if (!*s->tls_certificate)
		return 0;
	if (*s->hostname)
		snprintf(hostname, sizeof(hostname), "%s", s->hostname);
	else
		gethostname(hostname, sizeof(hostname) - 1);
	if (s->tls_self_signed)
		ret = keel_certificate_make(s->tls_certificate, s->tls_key, KEEL_CERTIFICATE_SERVER,
					    *hostname ? hostname : "localhost", &made, error);
	if (made)
		keel_log(KEEL_LOG_NOTICE, "made a self-signed certificate: replace it with one that clients can verify",
			 "certificate", s->tls_certificate, "key", s->tls_key, NULL);
	return ret ? ret : tls_new(s->tls_certificate, s->tls_key, out, error);
}

static int find_postmaster(struct node *node, struct rules *rules)
{
	const int ret = admin_postmaster(node->mail, rules->hostname, rules->own_postmaster);

	if (!ret && !*rules->postmaster)
		strcpy(rules->postmaster, rules->own_postmaster);
	return ret;
}

/* New rules for the settings, with the postmaster that the local domains give. */
static int make_rules(struct node *node, const struct node_settings *s, struct rules **out, struct keel_buffer *error)
{
	struct rules *rules;
	struct tls *tls;
	int ret = load_tls(s, &tls, error);

	if (ret)
		return ret;
	ret = rules_new(s, node->message_size, tls, &rules);
	if (ret) {
		tls_free(&tls);
		return ret;
	}
	ret = find_postmaster(node, rules);
	if (ret)
		rules_put(&rules);
	else
		*out = rules;
	return ret;
}

static int spread_rules(struct node *node, struct rules *rules)
{
	int ret = 0;

	for (size_t i = 0; !ret && i < node->n_loops; i++)
		ret = loop_set_rules(node->loops[i], rules);
	if (!ret)
		ret = outbound_set_rules(node->outbound, rules);
	if (ret)
		return ret;
	rules_put(&node->rules);
	node->rules = rules;
	return 0;
}

int node_refresh(struct node *node)
{
	struct tls *tls = tls_get(node->rules->tls);
	struct rules *rules = NULL;
	int ret = rules_new(node->settings, node->message_size, tls, &rules);

	if (ret)
		tls_free(&tls);
	else
		ret = find_postmaster(node, rules);
	if (!ret)
		ret = spread_rules(node, rules);
	if (ret) {
		rules_put(&rules);
		keel_log(KEEL_LOG_ERROR, "cannot refresh the rules", "why", strerror(-ret), NULL);
	}
	return ret;
}

static int start_loops(struct node *node)
{
	const long cores = sysconf(_SC_NPROCESSORS_ONLN);
	const size_t n = node->settings->loops ? node->settings->loops : cores > 0 ? (size_t)cores : 1;
	int ret;

	node->loops = calloc(n, sizeof(*node->loops));
	if (!node->loops)
		return -ENOMEM;
	for (; node->n_loops < n; node->n_loops++) {
		ret = loop_new(node, (unsigned)node->n_loops, node->rules, &node->loops[node->n_loops]);
		if (ret)
			return ret;
	}
	for (size_t i = 0; i < n; i++) {
		ret = loop_start(node->loops[i]);
		if (ret)
			return ret;
		node->loops_running++;
	}
	return 0;
}

static int start_workers(struct node *node)
{
	return keel_worker_pool_new(keel_worker_pool_size(node->settings->workers, sysconf(_SC_NPROCESSORS_ONLN)),
				    &node->workers);
}

static bool healthy(void *arg, struct keel_buffer *text)
{
	struct node *node = arg;
	const bool accepts = !node->stopping && !mail_writable(node->mail);
	struct cluster_health health;

	if (!node->stopping && node->member && member_health(node->member, &health, NULL)) {
		keel_buffer_printf(text, "%s\n", health.summary);
		return accepts && cluster_state_serves(health.state);
	}
	keel_buffer_puts(text, accepts ? "ok\n" : "no new mail is taken\n");
	return accepts;
}

static int start_rest(struct node *node)
{
	int ret = limits_new(&node->limits);

	if (!ret)
		ret = login_cache_new(node->settings->cache_entries, &node->logins);
	if (!ret)
		ret = parse_cache_new(node->settings->imap_cache_size, &node->parsed);
	if (!ret)
		ret = outbound_account(node);
	if (!ret)
		ret = outbound_start(node, &node->outbound);
	if (!ret)
		ret = start_loops(node);
	if (!ret && node->metrics_fd >= 0) {
		node->metrics_port = keel_endpoint_port(node->metrics_fd);
		evutil_make_socket_nonblocking(node->metrics_fd);
		ret = metrics_serve(node->base, node->metrics_fd, healthy, node, &node->metrics);
		if (!ret)
			node->metrics_fd = -1;
	}
	return ret;
}

/* A fresh node takes mail for its own name, at least for its postmaster. */
static int first_domain(struct node *node, struct keel_buffer *error)
{
	char hostname[256] = "";
	bool added;
	int ret;

	if (*node->settings->hostname)
		snprintf(hostname, sizeof(hostname), "%s", node->settings->hostname);
	else
		gethostname(hostname, sizeof(hostname) - 1);
	ret = admin_first_domain(&(struct admin){ .mail = node->mail, .store = node->store }, hostname, &added, error);
	if (added)
		keel_log(KEEL_LOG_NOTICE, "made the host's name a local domain, with its postmaster", "domain",
			 hostname, NULL);
	return ret;
}

/* The services: everything that depends on the open store. */
static int services_start(struct node *node, struct keel_buffer *error)
{
	int ret = open_store(node, error);

	if (ret)
		return failed("cannot open the store", ret, error);
	ret = start_workers(node);
	if (!ret)
		ret = node->member ? mail_replicated_new(node->store, node->workers, member_cluster(node->member),
							 &node->mail)
				   : mail_local_new(node->store, node->workers, &node->mail);
	if (!ret)
		ret = node->member ? member_start(node->member, node->mail, error) : first_domain(node, error);
	if (!ret)
		ret = make_rules(node, node->settings, &node->rules, error);
	if (!ret)
		ret = start_rest(node);
	return ret ? failed("cannot start", ret, error) : 0;
}

/* Ends every session and operation; the store stays open. node->stopping is set. */
static void services_halt(struct node *node)
{
	control_cancel(node);
	for (size_t i = 0; i < node->n_loops; i++) {
		loop_halt(node->loops[i]);
		loop_join(node->loops[i]);
	}
	/* Workers finish; their answers let go of readers; the store finishes; its answers let go of the rest. */
	member_halt(node->member);
	control_join(node);
	mail_stop(node->mail);
	keel_worker_pool_free(&node->workers);
	outbound_halt(node->outbound);
	for (size_t i = 0; i < node->n_loops; i++)
		keel_post_box_run(node->loops[i]->box);
	if (node->box)
		keel_post_box_run(node->box);
}

static void services_free(struct node *node)
{
	store_close(&node->store);
	outbound_free(&node->outbound);
	for (size_t i = 0; i < node->n_loops; i++)
		loop_free(&node->loops[i]);
	free(keel_take(node->loops));
	node->n_loops = node->loops_running = 0;
	rules_put(&node->rules);
	login_cache_free(&node->logins);
	parse_cache_free(&node->parsed);
	mail_free(&node->mail);
	member_free(&node->member);
	limits_free(&node->limits);
}

/* Errors that come back at once are retried at doubling intervals. */
static void restart_pace(struct node *node)
{
	unsigned *retry_ms = &node->member_options->retry_ms;
	const uint64_t now = loop_monotonic_ms();

	if (!node->restart_failed || now - node->restart_time > UINT64_C(2) * *retry_ms + RETRY_FIRST_MS)
		*retry_ms = RETRY_FIRST_MS;
	else if (*retry_ms < RETRY_MAX_MS)
		*retry_ms *= 2;
	node->restart_failed = false;
	node->restart_time = now;
}

static void on_restart(evutil_socket_t fd, short what, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct node *node = arg;
	struct keel_service_timeout timeout;
	int ret;

	if (node->stopping)
		return;
	keel_service_timeout_start(&timeout); /* this thread also serves the watchdog */
	keel_log(KEEL_LOG_NOTICE, "closing all sessions to open the store again", NULL);
	node->stopping = true;
	node->loops_running++; /* the end of the last loop must not end the daemon */
	services_halt(node);
	ret = node->restart_commit ? keel_take(node->restart_commit)(node, &error) : 0;
	if (ret)
		failed("cannot become a member", ret, &error);
	services_free(node);
	event_del(node->restart);
	restart_pace(node);
	keel_buffer_clear(&error);
	node->stopping = false;
	node->broken = services_start(node, &error) != 0;
	keel_service_timeout_stop(&timeout);
	if (node->broken)
		keel_service_stopped(node->service);
}

static void on_refresh(evutil_socket_t fd, short what, void *arg)
{
	struct node *node = arg;

	if (!node->stopping)
		node_refresh(node);
	review_start(node);
}

static int on_start(struct keel_service *service, const void *settings, void **state)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct node *node = *state;
	int ret;

	keel_buffer_init(&error, 0);
	node->base = keel_service_base(service);
	node->restart = event_new(node->base, -1, 0, on_restart, node);
	node->refresh = event_new(node->base, -1, 0, on_refresh, node);
	ret = node->restart && node->refresh ? keel_post_box_new(node->base, &node->box) : -ENOMEM;
	if (!ret)
		ret = cluster_options_init(node);
	if (ret)
		return ret;
	if (*node->settings->trace_path)
		ret = trace_open(node->settings->trace_path, node->settings->trace_size, node->base, &node->trace,
				 &error);
	if (ret)
		return failed("cannot start", ret, &error);
	restart_pace(node);
	message_charsets_hold(&node->charsets);
	ret = services_start(node, &error);
	if (ret)
		return ret;
	ret = discovery_start(node);
	if (!ret)
		ret = control_start(node, &error);
	if (ret)
		return failed("cannot start", ret, &error);
	for (size_t i = 0; i < node->n_listeners; i++) {
		const struct listener *l = &node->listeners[i];

		keel_log(KEEL_LOG_NOTICE, "listening", "protocol", l->name, l->path ? "path" : "port",
			 l->path ? l->path : KEEL_N(keel_endpoint_port(l->fd)), NULL);
	}
	keel_service_status(service, "serving %s", node->rules->hostname);
	return 0;
}

/* ---- changes ------------------------------------------------------------------------------------------ */

static int on_reload(struct keel_service *service, const void *settings, const void *old, void *state)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct node *node = state;
	struct rules *rules;
	int ret;

	keel_buffer_init(&error, 0);
	/* the host would stay until the next start, and be told the password for the new one */
	if (strcmp(node->settings->smarthost, ((const struct node_settings *)settings)->smarthost) != 0) {
		keel_buffer_puts(&error, "queue.smarthost has changed: that takes a restart");
		return failed("reload", -EINVAL, &error);
	}
	ret = make_rules(node, settings, &rules, &error);
	if (ret)
		return failed("reload", ret, &error);
	ret = spread_rules(node, rules);
	if (ret) {
		rules_put(&rules);
		return ret;
	}
	node->settings = settings;
	return 0;
}

static bool on_alive(struct keel_service *service, void *state)
{
	const struct node *node = state;
	const uint64_t now = loop_monotonic_ms() / 1000;

	for (size_t i = 0; i < node->n_loops; i++) {
		const uint64_t beat = atomic_load_explicit(&node->loops[i]->beat, memory_order_relaxed);

		if (beat + BEAT_LATE < now) {
			keel_log(KEEL_LOG_ERROR, "a loop is stuck", "loop", KEEL_N(i), "seconds", KEEL_N(now - beat),
				 NULL);
			return false;
		}
	}
	return true;
}

/* ---- the end -------------------------------------------------------------------------------------------- */

static void on_stop(struct keel_service *service, void *state)
{
	struct node *node = state;

	node->stopping = true;
	control_cancel(node);
	for (size_t i = 0; i < node->n_loops; i++)
		loop_drain(node->loops[i]);
	if (node->outbound)
		outbound_drain(node->outbound);
	if (!node->loops_running)
		keel_service_stopped(service);
}

static void on_end(struct keel_service *service, void *state)
{
	struct node *node = state;

	if (!node)
		return;
	node->stopping = true;
	restart_broke = node->broken;
	services_halt(node);
	control_stop(node);
	services_free(node);
	trace_close(&node->trace);
	message_charsets_release(&node->charsets);
	discovery_stop(node);
	metrics_end(&node->metrics);
	if (node->metrics_fd >= 0)
		close(node->metrics_fd);
	keel_post_box_free(&node->box);
	if (node->restart)
		event_free(node->restart);
	if (node->refresh)
		event_free(node->refresh);
	cluster_options_free(node);
	listeners_free(node);
	free(node);
}

int main(int argc, char **argv)
{
	static const char *const secrets[] = { "tls.certificate", "tls.key", "queue.smarthost_password_file", NULL };
	static const struct keel_service_face face = {
		.name = "porcupined",
		.summary = "Mail server for SMTP, LMTP, submission, POP3 and IMAP.",
		.default_config = OSNC_SYSCONFDIR "/porcupine/porcupined.conf",
		.offset_user = offsetof(struct node_settings, user),
		.offset_level = offsetof(struct node_settings, log_level),
		.validate = node_settings_validate,
		.secrets = secrets,
		.check = daemon_check,
		.bind = on_bind,
		.start = on_start,
		.reload = on_reload,
		.stop = on_stop,
		.end = on_end,
		.stop_seconds = 20,
		.alive = on_alive,
	};
	struct keel_service_face with_table = face;
	int status;

	with_table.settings = node_settings_table;
	status = keel_service_main(&with_table, argc, argv);
	return restart_broke ? 1 : status;
}
