// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/dashboard.h"

#include <errno.h>
#include <event2/event.h>
#include <stdlib.h>

#include "porcupined/daemon/sampler.h"
#include "porcupined/front/web/server.h"
#include "tools/lib/keel/cleanup.h"

struct dashboard {
	struct console_server *server;
	struct event *timer;
	struct sampler sampler;
};

static void dashboard_tick(evutil_socket_t fd, short what, void *sampler)
{
	sampler_tick(sampler);
}

int dashboard_bind(struct node *node, struct keel_buffer *error)
{
	if (!*node->settings->dashboard_listen)
		return 0;
	node->dashboard = calloc(1, sizeof(*node->dashboard));
	if (!node->dashboard)
		return -ENOMEM;
	return console_server_bind(node, &node->dashboard->server, error);
}

int dashboard_start(struct node *node)
{
	struct dashboard *dashboard = node->dashboard;
	const int ret = console_server_start(node->portal, NULL);

	if (ret || !dashboard)
		return ret;
	dashboard->timer = event_new(node->base, -1, EV_PERSIST, dashboard_tick, &dashboard->sampler);
	if (!dashboard->timer || event_add(dashboard->timer, &(struct timeval){ .tv_sec = 1 }))
		return -ENOMEM;
	sampler_tick(&dashboard->sampler);
	return console_server_start(dashboard->server, &dashboard->sampler.history);
}

static struct console_server *dashboard_server(const struct node *node)
{
	return node->dashboard ? node->dashboard->server : NULL;
}

void dashboard_cancel(struct node *node)
{
	console_server_cancel(node->portal);
	console_server_cancel(dashboard_server(node));
}

void dashboard_join(struct node *node)
{
	console_server_join(node->portal);
	console_server_join(dashboard_server(node));
}

void dashboard_free(struct node *node)
{
	struct dashboard *dashboard = keel_take(node->dashboard);

	console_server_free(&node->portal);
	if (!dashboard)
		return;
	if (dashboard->timer)
		event_free(dashboard->timer);
	console_server_free(&dashboard->server);
	free(dashboard);
}

unsigned dashboard_port(const struct node *node)
{
	return console_server_port(dashboard_server(node));
}
