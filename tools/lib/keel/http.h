/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libevent's HTTP server as our daemons have it: GET and HEAD only, and bounded memory for each client. */
#ifndef KEEL_HTTP_H
#define KEEL_HTTP_H

struct bufferevent;
struct event_base;
struct evhttp;

/* seconds: how long a client may be silent. The caller's, for evhttp_free(); NULL: no memory. */
struct evhttp *keel_http_new(struct event_base *base, int seconds);

/* For who makes the connections' streams himself (evhttp_set_bevcb): gives one the bound that the others have. Returns stream, which may be NULL. */
struct bufferevent *keel_http_bound(struct bufferevent *stream);

#endif
