// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/server_state.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/cluster/member/member.h"
#include "porcupined/front/net/http.h"
#include "porcupined/front/net/loop.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/web.h"

#define THREADS 4
#define JOIN_STEP_US 1000
#define PAGE_METHODS (EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST)

static struct console_server *server_alloc(struct node *node, bool is_portal)
{
	struct console_server *server = malloc(sizeof(*server));

	if (server)
		*server = (struct console_server){ .node = node, .is_portal = is_portal, .fd = -1 };
	return server;
}

struct console_server *console_server_alloc_portal(struct node *node)
{
	return server_alloc(node, true);
}

int console_server_bind(struct node *node, struct console_server **out, struct keel_buffer *error)
{
	struct console_server *server = *out = server_alloc(node, false);
	int ret;

	if (!server)
		return -ENOMEM;
	ret = keel_endpoint_listen(node->settings->dashboard_listen, &server->fd, error);
	if (!ret)
		server->port = keel_endpoint_port(server->fd);
	return ret;
}

static bool server_listen(struct console_server *server)
{
	server->http = node_http_new_console(server->node, SERVER_IDLE_SECONDS);
	if (!server->http || !keel_http_add_socket(server->http, server->fd))
		return false;
	server->fd = -1;
	evhttp_set_allowed_methods(server->http, PAGE_METHODS);
	evhttp_set_gencb(server->http, console_server_serve, server);
	keel_log(KEEL_LOG_NOTICE, "listening", "protocol", "dashboard", "port", KEEL_N(server->port), NULL);
	return true;
}

int console_server_start(struct console_server *server, const struct history *history)
{
	char cookie[32], hash[KEEL_WEB_DIGEST_SIZE];

	if (!server)
		return 0;
	/* Browsers share cookies among the ports of a host, such as SSH tunnels to several nodes. */
	keel_web_password_hash(server->node->member_options->name, hash);
	snprintf(cookie, sizeof(cookie), "porcupine_%.8s_%u", hash, server->port);
	server->history = history;
	server->web = keel_web_alloc(cookie, true);
	if (!server->web)
		return -ENOMEM;
	if (!server->is_portal && !server_listen(server))
		return -ENOMEM;
	return keel_worker_pool_new_named(server->is_portal ? "portal" : "console", THREADS, &server->pool);
}

void console_server_cancel(struct console_server *server)
{
	if (!server)
		return;
	server->cancelled = true;
	if (server->provider)
		oauth_provider_stop(server->provider);
}

void console_server_join(struct console_server *server)
{
	if (!server)
		return;
	/* Commands wait for this thread, and logins for the first loop, whose thread has ended. */
	while (!LIST_EMPTY(&server->requests)) {
		usleep(JOIN_STEP_US);
		keel_post_box_run(server->node->loops[0]->box);
		keel_post_box_run(server->node->box);
	}
	oauth_provider_free(&server->provider);
	server->cancelled = false;
}

void console_server_free(struct console_server **at)
{
	struct console_server *server = keel_take(*at);

	if (!server)
		return;
	keel_assert(LIST_EMPTY(&server->requests));
	keel_worker_pool_free(&server->pool);
	keel_http_free(server->http);
	keel_web_free(&server->web);
	keel_close_at(&server->fd);
	free(server);
}

unsigned console_server_port(const struct console_server *server)
{
	return server ? server->port : 0;
}
