/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A front's HTTP servers, and the limits on their clients. For the thread of its loop. */
#ifndef PORCUPINED_FRONT_WEB_HTTP_H
#define PORCUPINED_FRONT_WEB_HTTP_H

#include <event2/http.h>

#include "porcupined/front/net/connection.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/origin.h"

#define HTTP_IDLE_SECONDS 30

/* services is a set of enum web_service. */
typedef void http_serve_fn(struct evhttp_request *request, unsigned services);

struct http_client {
	struct connection_ticket ticket;
	struct origin origin; /* as far as the listed proxies vouch for it */
	bool is_exempt;       /* from the limits of one client */
};

/* The loop does not end before the last response has been sent. Returns 0 or -ENOMEM. */
int http_start(struct loop *loop, size_t connections_max, http_serve_fn *serve);
/* Takes over the socket. */
void http_connection_add(const struct connection_arrival *arrival, unsigned services);
/* Within serve(). */
struct http_client http_client_identify(struct evhttp_request *request);
/* Whether a listed proxy has received the request by HTTPS. */
bool http_was_secure(struct evhttp_request *request);
/* libevent's timeout also runs while the client waits for the answer. */
void http_answer_await(struct evhttp_request *request, bool is_awaited);
void http_text_reply(struct evhttp_request *request, int status, const char *text);

#endif
