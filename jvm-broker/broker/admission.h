/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each client's share of the HTTP listeners, and its least transfer rate. For the thread of one event base. */
#ifndef JVM_BROKER_BROKER_ADMISSION_H
#define JVM_BROKER_BROKER_ADMISSION_H

#include "jvm-broker/broker/settings.h"
#include "tools/lib/keel/http_admission.h"

struct admission;

/* A request's part of limits.waiting. It outlives a connection that closes while the request waits for upstream. */
struct admission_ticket {
	struct keel_share share;
	struct keel_http_response response;
};

/* NULL if out of memory. */
struct admission *admission_alloc(struct event_base *base);
/* After the HTTP servers. */
void admission_free(struct admission **admission);
/* The settings are valid. */
void admission_configure(struct admission *admission, const struct broker_settings *settings);

/* As keel_http_admission_watch(). */
struct bufferevent *admission_watch(struct admission *admission, struct evhttp *http, struct bufferevent *stream);

/* Bounds the connections of the metrics' server, which must be freed before the admission. */
void admission_watch_metrics(struct admission *admission, struct evhttp *http);
/* If limits.waiting is reached, a download of a client that has more than this one is aborted. */
enum keel_share_verdict admission_ticket_get(struct admission *admission, struct admission_ticket *ticket,
					     const char *address);
/* The ticket need not have been granted. */
void admission_ticket_put(struct admission *admission, struct admission_ticket *ticket);
/* As keel_http_response_follow(). From then on the download may be aborted. */
bool admission_respond(struct admission_ticket *ticket, struct evhttp_request *request);

/* Why a client that holds nothing would be refused now, or NULL. */
const char *admission_find_problem(const struct admission *admission);

#endif
