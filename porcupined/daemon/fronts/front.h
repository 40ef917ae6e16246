/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that the files of the supervisor share. Unless stated otherwise, it belongs to the thread "fronts". */
#ifndef PORCUPINED_DAEMON_FRONTS_FRONT_H
#define PORCUPINED_DAEMON_FRONTS_FRONT_H

#include <event2/event.h>
#include <event2/event_struct.h>
#include <openssl/evp.h>
#include <sys/queue.h>

#include "porcupined/daemon/fronts/fronts.h"
#include "porcupined/front/link/link.h"
#include "porcupined/front/net/capacity.h"
#include "tools/lib/keel/container.h"

#define FRONT_NAME "inbound"
#define FRONT_PENDING INT64_MIN /* from a handler: front_call_end() follows */
#define FRONT_OFFERS 4096       /* handshakes, times their keys, that may be in progress */

struct front_frame;
struct resolver;

struct fronts {
	struct node *node;
	struct event_base *base;
	struct keel_post_box *box;
	struct resolver *resolver;
	struct rules *rules;
	struct keel_buffer encoded_rules;
	uint64_t tls_serial; /* 0 without TLS */
	struct front *front; /* NULL between two */
	struct event *tick, *respawn;
	struct event **accepting; /* for each listener; NULL for those of the core */
	bool is_accepting, is_draining;
	unsigned quick_deaths;
	struct capacity_owner sessions;
	struct keel_completion *starter; /* until the first front is ready or dead */
	pthread_t thread;
	bool has_thread;
	struct keel_post drain_post, halt_post, ended_post, victims_post;
	/* Any thread. */
	_Atomic uint64_t beat, restarts;
	_Atomic int pid; /* of a front that is ready, or 0 */
	_Atomic unsigned confinement;
};

/* One process. It lasts until that has been reaped and its last call has ended. */
struct front {
	struct fronts *fronts;
	pid_t pid;
	int fd; /* -1 once the link is closed */
	unsigned references;
	bool is_ready;
	const char *fault; /* for which the core has ended it */
	uint64_t started_ms;
	struct link_shared *shared;
	uint64_t seen_beat;
	unsigned silent_ticks;

	struct event readable, writable, reaper;
	struct keel_buffer input;
	STAILQ_HEAD(, front_frame) output;
	size_t output_frames, output_bytes;
	size_t call_bytes; /* of the calls that have not ended */

	struct keel_buffer sessions, free_sessions;        /* sessions.c */
	struct keel_buffer bodies, site_accounts;          /* mail.c */
	struct keel_buffer milter_hosts, milter_addresses; /* network.c */
	EVP_PKEY **offers;                                 /* tls.c */
	uint64_t offer_count;
};

/* One request. Its handler's own state, of the size in the table of requests.c, begins with it. */
struct front_call {
	struct front *front;
	enum link_request kind;
	uint64_t id;
	size_t size;
	struct codec in, out; /* the request, which lasts as long as the call; the reply */
	struct keel_buffer reply;
	int reply_fd;
	bool is_malformed;
};

struct front_request {
	const char *name;
	/* Returns the result, -errno, or FRONT_PENDING. */
	int64_t (*handle)(struct front_call *call);
	size_t size;
};

/* requests.c: all that the inbound front may ask. */
extern const struct front_request front_requests[LINK_REQUESTS];

/* channel.c */
void front_channel_open(struct front *front);
void front_channel_close(struct front *front);
/* Takes over the payload's memory, and fd unless it is -1. A failure ends the front. */
void front_send(struct front *front, enum link_order kind, struct keel_buffer *payload, int fd);
bool front_is_congested(const struct front *front);
/* After the last field. False: the request is malformed, which ends the front once the handler has returned. */
bool front_call_parsed(struct front_call *call);
/* Reports a request beyond the front's rights. Returns -EPERM. */
int front_call_refuse(struct front_call *call, const char *why);
void front_call_end(struct front_call *call, int64_t result);

/* process.c */
int front_spawn(struct fronts *fronts);
/* Closes the link and kills the process. fault is NULL if it has ended by itself, or is no longer needed. */
void front_end(struct front *front, const char *fault);
/* The same, and waits for the process. */
void front_end_now(struct front *front);
void front_put(struct front *front);
void front_send_rules(struct front *front);
/* Once a second. Replaces a front that hangs. */
void front_watch(struct front *front);

/* supervisor.c */
void fronts_accept_update(struct fronts *fronts);
void fronts_note_ready(struct fronts *fronts);
/* The process has been reaped. */
void fronts_note_death(struct fronts *fronts, uint64_t lived_ms);

/* report.c. From front_metrics_open() to front_metrics_close(), the node's metrics include the front's. */
void front_metrics_open(const struct front *front);
void front_metrics_close(void);
void front_metrics_collect(void); /* any thread */

/* Each frees what the front has held. */
void front_sessions_exit(struct front *front);
void front_bodies_exit(struct front *front);
void front_offers_exit(struct front *front);
void front_sessions_init(struct fronts *fronts);
/* Each allows what the present rules name, besides what the front's older sessions use. */
void front_site_account_allow(struct front *front);
void front_milters_allow(struct front *front);

#define FRONT_HANDLER(name) int64_t front_##name(struct front_call *call)
FRONT_HANDLER(ready);
FRONT_HANDLER(barrier);
FRONT_HANDLER(log);
FRONT_HANDLER(trace);
FRONT_HANDLER(session_get);
FRONT_HANDLER(session_move);
FRONT_HANDLER(session_put);
FRONT_HANDLER(session_renew);
FRONT_HANDLER(session_count);
FRONT_HANDLER(message_rate);
FRONT_HANDLER(tally);
FRONT_HANDLER(mail);
FRONT_HANDLER(body_append);
FRONT_HANDLER(body_read);
FRONT_HANDLER(body_close);
FRONT_HANDLER(has_node);
FRONT_HANDLER(author);
FRONT_HANDLER(srs_sender);
FRONT_HANDLER(keys_await);
FRONT_HANDLER(may_sign);
FRONT_HANDLER(notice);
FRONT_HANDLER(callout);
FRONT_HANDLER(dns_records);
FRONT_HANDLER(dns_names);
FRONT_HANDLER(dns_addresses);
FRONT_HANDLER(milter_open);
FRONT_HANDLER(tls_offer);
FRONT_HANDLER(tls_sign);
FRONT_HANDLER(tls_decrypt);

#endif
