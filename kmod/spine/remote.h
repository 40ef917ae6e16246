/* SPDX-License-Identifier: GPL-2.0-only */
/* The other ends of an endpoint's conversations: those that it asks, those that ask it. Guarded by the endpoint's lock, with bottom halves off. */
#ifndef OSNC_SPINE_REMOTE_H
#define OSNC_SPINE_REMOTE_H

#include <linux/list.h>
#include <linux/xarray.h>

#include "kmod/spine/core/window.h"
#include "kmod/spine/letter.h"

#define SPINE_REMOTE_BITS 5

struct spine_remotes {
	struct spine_remote *last; /* found last, and tried first: messages come in conversations. NULL: none */
	struct xarray number;      /* all, from 0 on */
	struct hlist_head address[1 << SPINE_REMOTE_BITS];
};

struct spine_answer;

struct spine_remote {
	struct hlist_node node;
	struct spine_address address;
	u32 endpoint;
	u32 number;
	unsigned long heard; /* jiffies */

	/* it is asked */
	u32 incarnation; /* ours towards it; 0: it is not */
	u32 sent;        /* sequence of an extension's last request; a program counts itself */
	u64 key;
	bool tagged;
	u8 secret[OSNC_SPINE_SECRET];

	/* it asks */
	struct spine_receiver receiver;
	u32 open;                     /* bit n: a request whose sequence is n modulo the window waits for its answer */
	u32 asked[OSNC_SPINE_WINDOW]; /* those sequences */
	struct spine_answer *answer[OSNC_SPINE_WINDOW]; /* the last ones, to be said again; NULL: none */
};

void spine_remotes_begin(struct spine_remotes *remotes);
void spine_remotes_free(struct spine_remotes *remotes);

/* That with this number; NULL: there is none. */
static inline struct spine_remote *spine_remote_get(struct spine_remotes *remotes, u32 number)
{
	return remotes->last && remotes->last->number == number ? remotes->last : xa_load(&remotes->number, number);
}

/* The slow paths of spine_remote_find() and spine_remote_meet(). */
struct spine_remote *spine_remote_search(struct spine_remotes *remotes, const struct spine_address *address,
					 u32 endpoint);
struct spine_remote *spine_remote_create(struct spine_remotes *remotes, const struct spine_address *address,
					 u32 endpoint);

static __always_inline bool spine_remote_matches(const struct spine_remote *remote, const struct spine_address *address,
						 u32 endpoint)
{
	return remote->endpoint == endpoint && !memcmp(&remote->address, address, sizeof(*address));
}

/* That endpoint of this address; NULL: there is none. */
static __always_inline struct spine_remote *spine_remote_find(struct spine_remotes *remotes,
							      const struct spine_address *address, u32 endpoint)
{
	if (likely(remotes->last && spine_remote_matches(remotes->last, address, endpoint)))
		return remotes->last;
	return spine_remote_search(remotes, address, endpoint);
}

/* The same, made if there is none. One that has not been heard of for long gives way. NULL: there are as many as there may be, or no memory. */
static __always_inline struct spine_remote *spine_remote_meet(struct spine_remotes *remotes,
							      const struct spine_address *address, u32 endpoint)
{
	return spine_remote_find(remotes, address, endpoint) ?: spine_remote_create(remotes, address, endpoint);
}

/* The conversation that we begin with it begins anew. */
void spine_remote_renew(struct spine_remote *remote);

/*
 * It asks. OSNC_SPINE_DROP_NONE: the request is taken, and waits for its answer; without @room it is refused with FULL. After a refusal all is as it was.
 */
enum osnc_spine_drop spine_remote_take(struct spine_remote *remote, const struct spine_message *request, bool room);

/* What was answered to the request in @letter goes into its place. false: nothing yet. */
bool spine_remote_repeat(const struct spine_remote *remote, struct spine_letter *letter);

/* Our answer, which says by its incarnation and sequence what it is about, is kept. The reason, if nothing waits for it. */
enum osnc_spine_drop spine_remote_answer(struct spine_remote *remote, struct spine_letter *letter);

/* Writes into @message, an answer, what has arrived and what may come. */
void spine_remote_credit(const struct spine_remote *remote, struct spine_message *message);

#endif
