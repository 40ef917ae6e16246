/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by the files of the server. */
#ifndef PORCUPINED_FRONT_WEB_SERVER_STATE_H
#define PORCUPINED_FRONT_WEB_SERVER_STATE_H

#include <event2/http.h>
#include <sys/queue.h>

#include "porcupined/front/web/server.h"

#define SERVER_IDLE_SECONDS 30

struct console_server {
	struct node *node;
	bool is_portal;
	int fd; /* until http has taken it over */
	unsigned port;
	struct evhttp *http;
	struct keel_web *web; /* the sessions of the dashboard's password */
	const struct history *history;
	struct keel_worker_pool *pool;
	struct oauth_provider *provider;      /* created on demand; it stops with the services */
	LIST_HEAD(, server_request) requests; /* that the pool has */
	atomic_bool cancelled;
};

#endif
