/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A running node: what its parts share. Set up by main.c, constant afterwards, except rules (main thread). */
#ifndef PORCUPINED_NODE_NODE_H
#define PORCUPINED_NODE_NODE_H

#include <stdbool.h>
#include <stddef.h>

#include "tools/lib/keel/post.h"
#include "porcupined/node/rules.h"
#include "porcupined/node/settings.h"
#include "tools/lib/keel/worker.h"
#include "porcupined/mail/value/types.h"
#include "tools/lib/keel/control.h"
#include "tools/lib/keel/service.h"

struct acme;
struct callout;
struct capacity;
struct directory;
struct event;
struct fronts;
struct keyring;
struct limits;
struct listener;
struct loop;
struct mail;
struct member;
struct member_options;
struct node_configuration;
struct outbound;
struct parse_cache;
struct scheduler;
struct script_cache;
struct store;
struct tally;
struct token_logins;
struct trace;
struct web;

struct node {
	struct keel_service *service;
	const struct node_settings *settings;     /* main thread only, like the next two */
	const struct node_settings *file;         /* the settings without the cluster's stored values */
	struct node_configuration *configuration; /* owns 'settings' */
	struct event_base *base;                  /* of the main thread */
	struct keel_post_box *box;                /* to the main thread */
	struct store *store;                      /* of a lone node, for daemon/ only: all others use mail */
	struct mail *mail;
	struct member *member; /* NULL on a lone node; for daemon/ only */
	struct mail *router;   /* of a member: the backend behind mail */
	struct member_options *member_options;
	/* Events of the main thread, which any thread may activate. */
	struct event *restart; /* closes all sessions, and opens the store and the member again */
	struct event *refresh; /* the directory or a stored setting has changed */
	int (*restart_commit)(struct node *node, struct keel_buffer *error); /* see verb_commit_fn */
	_Atomic bool restart_failed;                                         /* the restart follows a local error */
	uint64_t restart_time;                                               /* monotonic ms */
	bool broken;                                                         /* a restart has failed */
	struct store_account queue; /* whose INBOX holds mail for other domains */
	struct outbound *outbound;  /* which sends it */
	struct keyring *keyring;    /* and signs it with these */
	/* Any thread; see callout.h. NULL once the outbound has halted, when only the main thread is left. */
	void (*callout_submit)(struct outbound *outbound, struct callout *callout);
	/* Blocks. If the stored setting selects a channel for problems, sends a trial and adds "trials" to the result. */
	void (*problems_try)(struct node *node, const char *setting, json_t *result);
	/* Any thread. Returns false unless the peer's question is for one of the jobs. */
	bool (*jobs_answer)(const struct node *node, const char *question, struct keel_buffer *answer);
	/* Any thread: ends the sessions whose login is no longer valid after a change of the directory. */
	void (*logins_review)(struct node *node);
	/* Main thread: renews the report that other nodes read for their warnings. */
	void (*warnings_report)(struct node *node);
	struct keel_worker_pool *workers;
	struct keel_worker_pool *script_workers; /* apart, so that slow scripts delay no reader */
	struct script_cache *scripts;
	struct token_logins *token_logins;
	struct acme *acme;
	struct scheduler *scheduler;
	struct limits *limits;
	struct capacity *capacity;
	struct tally *tally; /* outlasts a restart of the services */
	struct trace *trace; /* NULL: events are only logged */
	struct login_cache *logins;
	struct directory *directory; /* the LDAP client, also while none is configured */
	struct parse_cache *parsed;
	struct keel_buffer charsets; /* of message_charsets_hold() */
	struct rules *rules;         /* newest; main thread only */
	struct listener *listeners;
	size_t n_listeners;
	struct loop **loops;
	size_t n_loops;
	struct fronts *fronts; /* in the core: one for each loop */
	size_t loops_running;  /* main thread only */
	struct keel_control *control;
	int control_fd;                    /* inherited dup, or -1 */
	struct web *web;                   /* outlasts a restart of the services */
	bool has_console;                  /* dashboard.listen was set at the start */
	struct order *orders;              /* the commands that have a thread of their own */
	uint64_t started;                  /* Unix seconds */
	uint64_t message_size;             /* what the store was opened with: it stays until a restart */
	_Atomic bool empty;                /* see admin/empty.h */
	_Atomic bool compress;             /* the setting store.compress, for the open stores */
	_Atomic uint32_t undelete_seconds; /* the setting undelete.period, also for sessions that are older */
	bool stopping;
};

#endif
