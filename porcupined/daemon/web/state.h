/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by the files of this directory. Main thread, unless stated. */
#ifndef PORCUPINED_DAEMON_WEB_STATE_H
#define PORCUPINED_DAEMON_WEB_STATE_H

#include "porcupined/account/openid/oauth.h"
#include "porcupined/admin/session/visitor.h"
#include "porcupined/daemon/fronts/front.h"
#include "porcupined/daemon/web/sampler.h"
#include "porcupined/daemon/web/web.h"

struct web {
	struct fronts fronts[LINK_FRONTS - LINK_WEB];
	/* One for each front, so that the public one cannot delay the other. Each starts with its first job. */
	struct keel_worker_pool *pools[LINK_FRONTS - LINK_WEB];
	unsigned jobs; /* that they have */
	atomic_bool is_cancelled;
	struct oauth_provider *provider;   /* created on demand; it stops with the services */
	char secret[KEEL_WEB_COOKIE_SIZE]; /* of the overview's credentials */
	struct event *sampling;
	struct sampler sampler;
};

/* A call whose work blocks. */
struct web_job_call {
	struct front_call call;
	struct keel_worker_job job;
	struct web *web;
	void (*run)(struct web_job_call *call); /* on a thread of the pool; skipped if the services halt first */
	void (*finish)(struct web_job_call *call);
};

/* One HTTP request of a front. */
struct web_visit {
	uint64_t number;
	struct sockaddr_in6 client;
	struct visitor visitor;
	char *credential;     /* with STANDING_OVERVIEW and STANDING_TOKEN */
	uint64_t admitted_ms; /* when the check began that gave the standing; 0 once a later one has failed */
	bool is_busy;         /* with a call */
	bool is_closed;       /* that call frees it */
};

struct web_visit_call {
	struct web_job_call job;
	struct web_visit *visit;
	struct visit_request request;
	struct visit_reply reply;
	uint64_t began_ms;
};

struct web_click_call {
	struct web_job_call job;
	struct mail *mail;
	const char *list, *token;
	int result;
};

/* web.c */
/* Whether the store and the cluster may be used. */
bool web_is_serving(const struct node *node);
/* After the two functions are set. finish() follows, perhaps at once. */
void web_job_start(struct web_job_call *call, uint64_t client);

/* visits.c */
/* Sends the reply. */
void visit_call_end(struct web_visit_call *call, enum visit_verdict verdict);
/* Gives the visit a standing, by a credential that later calls check again. Returns false if out of memory. */
bool visit_grant(struct web_visit *visit, enum visitor_standing standing, const char *credential);
/* Whether the standing was confirmed so recently that it needs no further check. */
bool visit_is_fresh(const struct web_visit *visit);

/* The ops that do not block. Each leads to visit_call_end(). */

/* overview.c */
void overview_login(struct web_visit_call *call);
void overview_admit(struct web_visit_call *call);
bool overview_credential_is_valid(const struct node *node, const char *credential);

/* commands.c */
void command_token(struct web_visit_call *call);
void command_start(struct web_visit_call *call);
void command_domain_states(struct web_visit_call *call);
void command_reset(struct web_visit_call *call);

#endif
