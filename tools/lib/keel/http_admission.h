/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each client's share of the connections to some HTTP servers, and its least transfer rate. For the one thread that runs
 * the servers of a process.
 */
#ifndef KEEL_HTTP_ADMISSION_H
#define KEEL_HTTP_ADMISSION_H

#include "tools/lib/keel/http_preamble.h"
#include "tools/lib/keel/networks.h"
#include "tools/lib/keel/share.h"

struct bufferevent;
struct event_base;
struct evhttp;
struct evhttp_request;
struct keel_http_admission;

enum keel_http_closure {
	KEEL_HTTP_CLOSED_SHARE, /* its client has client_max */
	KEEL_HTTP_CLOSED_FULL,  /* the servers have total_max: it was refused, or gave way */
	KEEL_HTTP_CLOSED_SLOW,
};

struct keel_http_limits {
	size_t total_max, client_max; /* 0 = no limit */
	size_t tunnels_max;           /* likewise; tunnels count for neither of those */
	struct keel_rate_limit rate;
	/* At total_max, a connection of the client with most gives way. If no client stands out, should the oldest? */
	bool oldest_yields;
};

struct keel_http_policy {
	/* Replaces the address with the client that it counts for. Returns whether client_max spares it. */
	bool (*identify)(void *arg, struct in6_addr *address);
	/* A connection is about to be reset. */
	void (*closing)(void *arg, enum keel_http_closure why, const char *address);
	void *arg;
	/* Optional. Returns the parser of the preamble in which that peer may name its client, or NULL. */
	keel_http_preamble_parse_fn *(*preamble_find)(void *arg, const struct evhttp *http,
						      const struct in6_addr *peer);
};

/* A response that its server follows to the end. */
struct keel_http_response {
	struct keel_http_peer *peer; /* while it is being sent */
	void (*ended)(struct keel_http_response *response, bool sent);
};

/* Without limits at first. The policy is copied. NULL if out of memory. */
struct keel_http_admission *keel_http_admission_alloc(struct event_base *base, const struct keel_http_policy *policy);
/* After the servers. Accepts NULL. */
void keel_http_admission_free(struct keel_http_admission **admission);
void keel_http_admission_configure(struct keel_http_admission *admission, const struct keel_http_limits *limits);
/* Whether a client that holds nothing would be refused now. */
bool keel_http_admission_is_full(const struct keel_http_admission *admission);
/* Whether a client waits for a response, or for the rest of one. */
bool keel_http_admission_is_answering(const struct keel_http_admission *admission);

/* For evhttp_set_bevcb(): watches the connection that 'http' gives this stream. Returns the stream; NULL stays NULL. */
struct bufferevent *keel_http_admission_watch(struct keel_http_admission *admission, struct evhttp *http,
					      struct bufferevent *stream);
/*
 * The watched stream carries bytes that the HTTP server does not parse, and from now on counts as a tunnel. A tunnel of
 * the client with most may give way. Returns false at a limit; the stream then stays an ordinary connection.
 */
bool keel_http_tunnel_admit(struct bufferevent *stream);
/* The tunnel has carried bytes, and so is the last of its client's to give way. */
void keel_http_tunnel_note_use(struct bufferevent *stream);
/* For http.c: the server is about to be freed. */
void keel_http_admission_forget(const struct evhttp *http);

/* The request is complete, so the client now waits for the server. keel_http_reply() calls it at the latest. */
void keel_http_request_begin(struct evhttp_request *request);
/* The client that the connection's preamble has named, or else the peer; "::" if the connection is gone. */
struct in6_addr keel_http_request_client(struct evhttp_request *request);
/* Before the response is sent; ended() runs once after it. False, without that call, if the client is gone. */
bool keel_http_response_follow(struct keel_http_response *response, struct evhttp_request *request);
/* For a response that is being sent: resets the connection, and so ends it; gives the address of the client. */
void keel_http_response_abort(struct keel_http_response *response);
const char *keel_http_response_address(const struct keel_http_response *response);

#endif
