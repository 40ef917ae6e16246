/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libevent's HTTP server as our daemons have it: GET and HEAD only, and bounded memory for each client. */
#ifndef KEEL_HTTP_H
#define KEEL_HTTP_H

#include <stddef.h>

#define KEEL_HTTP_BODY_LARGE (1u << 20)

struct bufferevent;
struct event_base;
struct evhttp;
struct evhttp_bound_socket;
struct evhttp_request;

/* seconds: how long a client may be silent. The caller's, for keel_http_free(); NULL: no memory. */
struct evhttp *keel_http_new(struct event_base *base, int seconds);
/* Closes the sockets and frees the server, which may be NULL. All servers of a process run on one thread. */
void keel_http_free(struct evhttp *http);

/* Takes over a listening socket; accepting pauses while descriptors are exhausted. Returns NULL if out of memory. */
struct evhttp_bound_socket *keel_http_add_socket(struct evhttp *http, int fd);
void keel_http_remove_socket(struct evhttp *http, struct evhttp_bound_socket *socket);

/* Sends a complete reply; for HEAD, only its header fields. */
void keel_http_reply(struct evhttp_request *request, int status, const char *type, const void *body, size_t len);

/* For who makes the connections' streams himself (evhttp_set_bevcb): gives one the bound that the others have. Returns stream, which may be NULL. */
struct bufferevent *keel_http_bound(struct bufferevent *stream);
/* Raises that bound, for a server that accepts bodies of KEEL_HTTP_BODY_LARGE bytes. Accepts NULL. */
void keel_http_bound_raise(struct bufferevent *stream);

#endif
