/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each client's share of the HTTP listeners, and its least transfer rate. For the thread of one event base. */
#ifndef JVM_BROKER_BROKER_ADMISSION_H
#define JVM_BROKER_BROKER_ADMISSION_H

#include "jvm-broker/broker/settings.h"
#include "tools/lib/keel/share.h"

struct admission;
struct bufferevent;
struct event_base;
struct evhttp_request;

/* A request's part of limits.waiting. It outlives a connection that closes while the request waits for upstream. */
struct admission_ticket {
	struct keel_share share;
	struct admission_peer *peer; /* while the response is being sent */
	void (*ended)(struct admission_ticket *ticket, bool sent);
};

/* NULL if out of memory. */
struct admission *admission_alloc(struct event_base *base);
/* After the HTTP servers. */
void admission_free(struct admission **admission);
/* The settings are valid. */
void admission_configure(struct admission *admission, const struct broker_settings *settings);

/* For evhttp_set_bevcb: watches the connection that gets this stream. Returns the stream; NULL stays NULL. */
struct bufferevent *admission_watch(struct admission *admission, struct bufferevent *stream);
/* For every request, before it is answered. */
void admission_begin(struct admission *admission, struct evhttp_request *request);

/* If limits.waiting is reached, a download of a client that has more than this one is aborted. */
enum keel_share_verdict admission_ticket_get(struct admission *admission, struct admission_ticket *ticket,
					     const char *address);
/* The ticket need not have been granted. */
void admission_ticket_put(struct admission *admission, struct admission_ticket *ticket);
/* Before the response is sent; ticket->ended runs once after it. False, without that call, if the client is gone. */
bool admission_respond(struct admission *admission, struct admission_ticket *ticket, struct evhttp_request *request);

/* Why a client that holds nothing would be refused now, or NULL. */
const char *admission_find_problem(const struct admission *admission);

#endif
