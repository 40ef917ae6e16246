/* SPDX-License-Identifier: GPL-2.0-only */
/* An installed extension, and the set of those of a device. Both are made whole, then only looked at by packets, and replaced rather than changed. */
#ifndef OSNC_SPINE_EXTENSION_H
#define OSNC_SPINE_EXTENSION_H

#include <linux/bpf.h>
#include <linux/netlink.h>
#include <linux/spinlock.h>
#include <linux/timer.h>

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "kmod/spine/core/budget.h"
#include "kmod/spine/core/contract.h"
#include "kmod/spine/core/match.h"
#include "kmod/spine/relabel.h"

struct spine_device;
struct spine_endpoint;
struct spine_handle;

/* Of one processor; written there with bottom halves off. */
struct spine_extension_cpu {
	struct spine_bucket bucket;
	u64 shown;                               /* runs of the handler for packets, by the short way (dispatch.c) */
	u64 ran[OSNC_SPINE_HANDLERS_MAX];        /* other runs of each handler that nobody called for */
	u64 counter[OSNC_SPINE_COUNTER_MAX + 1]; /* without what follows from those runs: see spine_extension_sum() */
};

struct spine_handler {
	struct spine_extension *extension;
	struct bpf_prog *prog; /* a reference */
	u32 cost;              /* of a run */
	u32 place;             /* among the extension's */
	u32 event;             /* enum osnc_spine_event */
	u32 number;            /* of an ON_AM handler */
	u32 interval;          /* of an ON_TICK handler: milliseconds */
	u32 unbounded;         /* enum spine_refusal: how it breaks the contract, see unbounded.h; 0: it does not */
	bool export;           /* other owners' extensions may call it */
	bool reaches;          /* it calls functions of this module, which look at the run's frame */
	bool scrubs;           /* a tenant's that can grow a packet into its headroom */
	bool guarded;          /* a packet handler that runs through spine_guard_run() */
};

/* A map that an extension uses; its programs have the references. */
struct spine_map {
	struct bpf_map *map;
	u32 sid;
	u32 owner; /* see share.h */
};

/* Another owner who may use a map. */
struct spine_share {
	const struct spine_map *map; /* among the extension's */
	u32 owner;
};

struct spine_extension {
	struct spine_extension_cpu __percpu *cpu;
	struct spine_budget budget; /* a tick */
	struct spine_conduct conduct;
	spinlock_t conduct_lock;
	struct spine_handle *handle;     /* those bound, by number; NULL: none */
	u32 handles;                     /* the highest number and 1 */
	u64 __percpu *uses;              /* of each handle; NULL: none */
	struct spine_device *device;     /* that it is installed on */
	struct spine_endpoint *endpoint; /* the first of its own, which it sends from; NULL: none */
	struct spine_handler handler[OSNC_SPINE_HANDLERS_MAX];
	u32 handlers;
	struct spine_map *map; /* without doubles, by address */
	u32 maps;
	struct spine_share share[OSNC_SPINE_SHARES_MAX];
	u32 shares;
	struct timer_list tick;
	u32 sid; /* for the access policy; OSNC_SID_EXTENSION: it came before there was one */
	struct spine_relabel relabel;
	bool barred;      /* the policy does not let it run on its device any more */
	bool exempt;      /* its packet handler may be unbounded */
	bool stock;       /* a stock loader has attached its program to the spine device */
	bool reads_index; /* see spine_loader_reads_index() */
	char name[OSNC_SPINE_NAME_MAX];
	u32 owner;
	u32 priority;
	u32 flags;                           /* enum osnc_spine_flag */
	u32 failure;                         /* the last failed call of a kfunc, see failure.c; 0: none */
	u32 rate;                            /* a millisecond, as it was asked for */
	struct spine_matches *match;         /* NULL: all packets. Both are set before the handlers are added. */
	struct spine_matches __rcu *confine; /* NULL: all packets. Changed with spine_lock held. */
	struct nlattr *note;                 /* a copy of OSNC_SPINE_ATTR_NOTE, or NULL */
	struct rcu_head rcu;
};

/* A handler for packets, with what every packet needs of it side by side. */
struct spine_listener {
	struct spine_extension_cpu __percpu *cpu;
	const struct bpf_prog *prog;
	const struct spine_handler *handler;
	u32 cost; /* SPINE_COST_BARRED, which no bucket can pay, keeps a barred or guarded handler off the fast path */
	bool reaches;
};

#define SPINE_COST_BARRED U32_MAX

struct spine_set {
	struct rcu_head rcu;
	u32 count;
	u32 listeners;
	struct spine_listener *listener; /* in the order in which they see packets */
	struct spine_extension *extension[];
};

/* What is asked for, but for its handlers and handles. */
struct spine_wish {
	const char *name;
	u32 owner;
	u32 priority;
	u32 rate;
	u32 burst;
	u32 flags;
	bool exempt;
};

/* Without handlers. May sleep. NULL: no memory. */
struct spine_extension *spine_extension_make(const struct spine_wish *wish);

/*
 * Holds the program of @handler against the contract and takes it in, while nobody else has the extension; may sleep. The reference to the program is taken
 * over, whatever comes of it. An error with its words, -EACCES if the contract is broken: @finding says where.
 */
int spine_extension_add(struct spine_extension *extension, const struct spine_handler *handler,
			struct spine_finding *finding, struct netlink_ext_ack *extack);

/* That for this event; NULL: none. */
const struct spine_handler *spine_extension_handler(const struct spine_extension *extension,
						    enum osnc_spine_event event, u32 number);

/* Its ON_INIT handler runs. false: it failed, and the extension is to be freed. */
bool spine_extension_begin(struct spine_extension *extension);

/* Ticks from here on: it is in a set. */
void spine_extension_start(struct spine_extension *extension);

/* Of one that is in no set any more, after the packets under way: its last tick has passed, its ON_EXIT handler has run. Then it is freed. May sleep. */
void spine_extension_end(struct spine_extension *extension);

/* After the packets under way: of one that was never in a set. May sleep. */
void spine_extension_free(struct spine_extension *extension);

/*
 * Counts a fault of @extension, on any processor. Its last one empties its purse everywhere, so that packets go past it. A
 * processor that pays from it in this very moment may go on to the end of the tick.
 */
void spine_extension_fault(struct spine_extension *extension, enum spine_fault fault);

/*
 * What @extension has counted on all processors. A run that lets its packet pass counts no more than itself, as that is what most of them do: runs and what they
 * were charged are made of it here, and PASSED is counted down by those that do not pass.
 */
void spine_extension_sum(const struct spine_extension *extension, u64 counter[OSNC_SPINE_COUNTER_MAX + 1]);

/* The handler runs of @extension on one CPU. */
u64 spine_extension_runs(const struct spine_extension *extension, int cpu);

/* Counts on this processor; bottom halves are off. */
#define spine_extension_count(extension, name, n) \
	this_cpu_add((extension)->cpu->counter[OSNC_SPINE_COUNTER_##name], n)

/* A copy of @old (NULL: none there) without @gone (NULL: all stay), and with @come in its place by priority (NULL: none comes). NULL: no memory. */
struct spine_set *spine_set_change(const struct spine_set *old, const struct spine_extension *gone,
				   struct spine_extension *come);

/* Has packets see which extensions of @set are barred; those under way may have seen it before. With spine_lock held. */
void spine_set_bar(const struct spine_set *set);

#endif
