// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/dashboard.h"

#include <errno.h>
#include <event2/event.h>
#include <event2/http.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/cluster/admin/settings.h"
#include "porcupined/daemon/sampler.h"
#include "porcupined/admin/dashboard/page.h"
#include "porcupined/node/configuration.h"
#include "porcupined/node/http.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/web.h"

#define HTTP_TIMEOUT_SECONDS 30
#define HASH_LENGTH (KEEL_WEB_DIGEST_SIZE - 1)

/* A request that waits for the cluster's status. */
struct viewer {
	SLIST_ENTRY(viewer) link;
	struct evhttp_request *request;
	enum history_span span;
	char token[KEEL_WEB_DIGEST_SIZE];
};

struct dashboard {
	struct keel_worker_job job; /* in flight while there are viewers, so that they occupy one worker together */
	SLIST_HEAD(, viewer) viewers;
	json_t *status; /* the job's result */
	struct node *node;
	int fd; /* until http has taken it over */
	unsigned port;
	struct evhttp *http;
	struct keel_web *web;
	struct event *timer;
	struct sampler sampler;
};

/* The file is read for each request, so that a copy from another node takes effect at once. */
static int hash_get(const struct node *node, char hash[KEEL_WEB_DIGEST_SIZE])
{
	return settings_password_get(node->settings->dashboard_password_file, node->configuration->stored, hash);
}

static void login_show(const struct dashboard *dashboard, const struct keel_web_visit *visit, const char *error)
{
	struct dashboard_page page = { .node = dashboard->node->member_options->name, .token = visit->token };

	dashboard_page_login(&page, error);
	keel_web_reply(visit->request, error ? HTTP_FORBIDDEN : HTTP_OK, &page.html);
	keel_buffer_free(&page.html);
}

static void login_submit(const struct dashboard *dashboard, struct keel_web_visit *visit)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	const char *path = dashboard->node->settings->dashboard_password_file;
	char given[KEEL_WEB_DIGEST_SIZE], hash[KEEL_WEB_DIGEST_SIZE], client[KEEL_ENDPOINT_TEXT];
	const int ret = hash_get(dashboard->node, hash);
	uint64_t key;

	keel_endpoint_peer(evhttp_connection_get_addr(evhttp_request_get_connection(visit->request)), client, &key);
	keel_web_password_hash(keel_web_field(visit, "password"), given);
	if (ret) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot read dashboard.password_file", "path", path, "why",
				 ret == -EBADMSG ? "not a SHA-256 hash" : strerror(-ret), NULL);
		login_show(dashboard, visit,
			   ret == -ENOENT ? "This node has no password yet."
					  : "This node cannot read its password file; its log has the cause.");
	} else if (CRYPTO_memcmp(given, hash, HASH_LENGTH)) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "dashboard login failed", "client", client, NULL);
		login_show(dashboard, visit, "The password is wrong.");
	} else {
		keel_log(KEEL_LOG_NOTICE, "dashboard login", "client", client, NULL);
		keel_web_login(visit, "", hash);
		keel_web_redirect(visit, "/");
	}
}

/* A new password ends all sessions. */
static bool session_is_valid(const struct dashboard *dashboard, const struct keel_web_visit *visit)
{
	char hash[KEEL_WEB_DIGEST_SIZE];

	return visit->user && !hash_get(dashboard->node, hash) && !strcmp(hash, visit->credential);
}

static void status_fetch(struct keel_worker_job *job)
{
	struct dashboard *dashboard = KEEL_CONTAINER_OF(job, struct dashboard, job);

	dashboard->status = cluster_status_json(dashboard->node);
}

static void viewers_answer(struct keel_worker_job *job)
{
	struct dashboard *dashboard = KEEL_CONTAINER_OF(job, struct dashboard, job);
	struct viewer *viewer;

	while ((viewer = SLIST_FIRST(&dashboard->viewers))) {
		struct dashboard_page page = { dashboard->node->member_options->name, viewer->token, viewer->span };

		SLIST_REMOVE_HEAD(&dashboard->viewers, link);
		dashboard_page_overview(&page, dashboard->status, &dashboard->sampler.history, time(NULL));
		keel_web_reply(viewer->request, HTTP_OK, &page.html);
		keel_buffer_free(&page.html);
		free(viewer);
	}
	json_decref(keel_take(dashboard->status));
}

static void overview_request(struct dashboard *dashboard, const struct keel_web_visit *visit)
{
	const bool in_flight = !SLIST_EMPTY(&dashboard->viewers);
	struct viewer *viewer = malloc(sizeof(*viewer));
	struct node *node = dashboard->node;

	if (!viewer) {
		keel_http_reply(visit->request, HTTP_INTERNAL, "text/plain", "", 0);
		return;
	}
	*viewer =
		(struct viewer){ .request = visit->request, .span = history_span_find(keel_web_field(visit, "span")) };
	memcpy(viewer->token, visit->token, sizeof(viewer->token));
	SLIST_INSERT_HEAD(&dashboard->viewers, viewer, link);
	if (in_flight)
		return;
	dashboard->job = (struct keel_worker_job){ .run = status_fetch, .done = viewers_answer, .back = node->box };
	if (node->stopping || node->broken)
		viewers_answer(&dashboard->job);
	else
		keel_worker_submit(node->workers, KEEL_WORKER_QUICK, &dashboard->job);
}

static void visit_route(struct dashboard *dashboard, struct keel_web_visit *visit)
{
	static const char missing[] = "not found\n";
	const bool login = !strcmp(visit->path, "/login"), logout = !strcmp(visit->path, "/logout");

	if (visit->post ? !login && !logout
			: !login && strcmp(visit->path, "/") != 0 && strcmp(visit->path, "/dashboard.css") != 0) {
		keel_http_reply(visit->request, HTTP_NOTFOUND, "text/plain", missing, sizeof(missing) - 1);
	} else if (visit->post && !keel_web_form_is_own(visit)) {
		login_show(dashboard, visit, "The form has expired or came from another site.");
	} else if (login && visit->post) {
		login_submit(dashboard, visit);
	} else if (login) {
		login_show(dashboard, visit, NULL);
	} else if (logout) {
		keel_web_logout(visit);
		keel_web_redirect(visit, "/login");
	} else if (strcmp(visit->path, "/") != 0) {
		keel_web_reply_style(visit->request, dashboard_style);
	} else if (session_is_valid(dashboard, visit)) {
		overview_request(dashboard, visit);
	} else {
		keel_web_redirect(visit, "/login");
	}
}

static void dashboard_serve(struct evhttp_request *request, void *arg)
{
	struct dashboard *dashboard = arg;
	struct keel_web_visit visit;

	keel_web_visit_init(&visit, dashboard->web, request);
	visit_route(dashboard, &visit);
	keel_web_visit_exit(&visit);
}

static void dashboard_tick(evutil_socket_t fd, short what, void *sampler)
{
	sampler_tick(sampler);
}

int dashboard_bind(struct node *node, struct keel_buffer *error)
{
	struct dashboard *dashboard;
	int ret;

	if (!*node->settings->dashboard_listen)
		return 0;
	dashboard = node->dashboard = calloc(1, sizeof(*dashboard));
	if (!dashboard)
		return -ENOMEM;
	dashboard->node = node;
	dashboard->fd = -1;
	ret = keel_endpoint_listen(node->settings->dashboard_listen, &dashboard->fd, error);
	if (!ret)
		dashboard->port = keel_endpoint_port(dashboard->fd);
	return ret;
}

int dashboard_start(struct node *node)
{
	struct dashboard *dashboard = node->dashboard;
	char cookie[32], hash[KEEL_WEB_DIGEST_SIZE];

	if (!dashboard)
		return 0;
	/* Browsers share cookies among the ports of a host, such as SSH tunnels to several nodes. */
	keel_web_password_hash(node->member_options->name, hash);
	snprintf(cookie, sizeof(cookie), "porcupine_%.8s_%u", hash, dashboard->port);
	dashboard->web = keel_web_alloc(cookie, true);
	dashboard->http = node_http_new(node, HTTP_TIMEOUT_SECONDS, true);
	dashboard->timer = event_new(node->base, -1, EV_PERSIST, dashboard_tick, &dashboard->sampler);
	if (!dashboard->web || !dashboard->http || !dashboard->timer ||
	    event_add(dashboard->timer, &(struct timeval){ .tv_sec = 1 }) ||
	    !keel_http_add_socket(dashboard->http, dashboard->fd))
		return -ENOMEM;
	dashboard->fd = -1;
	evhttp_set_allowed_methods(dashboard->http, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST);
	evhttp_set_gencb(dashboard->http, dashboard_serve, dashboard);
	sampler_tick(&dashboard->sampler);
	keel_log(KEEL_LOG_NOTICE, "listening", "protocol", "dashboard", "port", KEEL_N(dashboard->port), NULL);
	return 0;
}

void dashboard_free(struct node *node)
{
	struct dashboard *dashboard = keel_take(node->dashboard);

	if (!dashboard)
		return;
	if (dashboard->timer)
		event_free(dashboard->timer);
	keel_http_free(dashboard->http);
	keel_web_free(&dashboard->web);
	keel_close_at(&dashboard->fd);
	free(dashboard);
}

unsigned dashboard_port(const struct node *node)
{
	return node->dashboard ? node->dashboard->port : 0;
}
