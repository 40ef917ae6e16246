// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Resolving across shards. The address's home answers if it can. Otherwise this node expands the address from facts, in
 * rounds: each round finds the names that it lacks, and fetches them from all their shards at once.
 */
#include <stdio.h>

#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/name.h"

struct resolution {
	struct router *router;
	struct mail_resolve *request;
	struct mail_resolve home;
	struct facts facts;
	unsigned pending;
	int error;
	bool restarted;
	size_t previous_n; /* the targets before the last restart */
};

struct fetch {
	struct mail_facts request;
	struct resolution *resolution;
	struct keel_buffer names, rows;
};

struct wanted {
	uint16_t bucket;
	const char *name;
};

static void resolution_resume(struct resolution *r);

/* The mode of the caller, for one step. */
static struct mail_call step_call(const struct resolution *r, enum mail_op op, uint16_t bucket,
				  void (*done)(struct mail_call *call))
{
	const struct mail_call *outer = &r->request->call;

	return (struct mail_call){
		outer->box, done, outer->nowait, outer->synced, .op = op, .bucket = bucket, .deadline = outer->deadline
	};
}

static void fetch_end(struct fetch *fetch)
{
	struct resolution *r = fetch->resolution;

	if (!r->error)
		r->error = fetch->request.call.error ? fetch->request.call.error : facts_add(&r->facts, &fetch->rows);
	keel_buffer_free(&fetch->names);
	keel_buffer_free(&fetch->rows);
	free(fetch);
}

static void fetch_done(struct mail_call *call)
{
	struct fetch *fetch = KEEL_CONTAINER_OF(call, struct fetch, request.call);
	struct resolution *r = fetch->resolution;

	fetch_end(fetch);
	if (!--r->pending)
		resolution_resume(r);
}

/* The shard leaves out names that a split has taken from it; the next round asks for them again. */
static void fetch_start(struct resolution *r, const struct wanted *wanted, size_t n)
{
	struct fetch *fetch = calloc(1, sizeof(*fetch));

	if (!fetch) {
		r->error = -ENOMEM;
		return;
	}
	for (size_t i = 0; i < n; i++)
		if (!i || strcmp(wanted[i].name, wanted[i - 1].name) != 0)
			keel_buffer_append(&fetch->names, wanted[i].name, strlen(wanted[i].name) + 1);
	fetch->resolution = r;
	fetch->request = (struct mail_facts){ step_call(r, MAIL_OP_FACTS, wanted->bucket, fetch_done),
					      fetch->names.data,
					      fetch->names.len,
					      r->request->check_quota,
					      r->request->size,
					      r->request->default_quota,
					      &fetch->rows };
	fetch->request.call.error = fetch->names.failed;
	if (!fetch->names.failed && mail_call_run(&r->router->core, &fetch->request.call) == MAIL_PENDING)
		r->pending++;
	else
		fetch_end(fetch);
}

static int wanted_compare(const void *left, const void *right)
{
	const struct wanted *a = left, *b = right;

	return a->bucket != b->bucket ? a->bucket - b->bucket : strcmp(a->name, b->name);
}

static void round_fetch(struct resolution *r)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	struct keel_buffer *names = &r->facts.wanted;
	struct mail_host *host = r->router->host;
	struct wanted *wanted;
	size_t n;

	for (size_t at = 0; at < names->len; at += strlen((const char *)names->data + at) + 1) {
		const char *name = (const char *)names->data + at;

		keel_buffer_append(&list, &(struct wanted){ mail_name_bucket(name), name }, sizeof(*wanted));
	}
	wanted = (struct wanted *)(void *)list.data;
	n = list.len / sizeof(*wanted);
	if (list.failed || names->failed || !wanted) {
		r->error = -ENOMEM;
		return;
	}
	qsort(wanted, n, sizeof(*wanted), wanted_compare);
	for (size_t first = 0, end; !r->error && first < n; first = end) {
		struct mail_route route;

		host->route(host, wanted[first].bucket, &route);
		for (end = first + 1; end < n && wanted[end].bucket <= route.last;)
			end++;
		fetch_start(r, wanted + first, end - first);
	}
	keel_buffer_clear(names);
}

/*
 * Facts from before and after a rename back show two addresses that lead to each other, and no account. A few commands
 * between two rounds suffice for that. So an expansion that has met a name twice is repeated, until it finds no fewer
 * targets than the one before. Returns whether it has dropped the facts.
 */
static bool resolution_restart(struct resolution *r)
{
	if (!r->facts.source.revisited)
		return false;
	if (r->restarted && r->request->n >= r->previous_n)
		return false;
	r->restarted = true;
	r->previous_n = r->request->n;
	facts_exit(&r->facts);
	facts_init(&r->facts);
	return true;
}

/* Returns MAIL_STARTED while facts are on their way. */
static int rounds_run(struct resolution *r)
{
	while (!r->error) {
		const int ret = resolve_run(&r->facts.source, r->request);
		const bool complete = !r->facts.wanted.len && !r->facts.wanted.failed;

		if (complete && resolution_restart(r))
			continue;
		/* An absent fact only ends a branch, so more facts cannot shorten an expansion that is too long. */
		if (complete || ret == -E2BIG)
			return ret;
		if (mail_now() > r->request->call.deadline)
			r->error = -EAGAIN;
		else
			round_fetch(r);
		if (r->pending)
			return MAIL_STARTED;
	}
	r->request->n = 0;
	return r->error;
}

/* The first round has the names that are certain to be needed, and the catch-all, which saves a round. */
static int home_end(struct resolution *r)
{
	const size_t start = sizeof(struct mail_call);
	const char *address = r->request->address, *at = strrchr(address, '@');
	const int error = r->home.call.error;
	char any[STORE_ADDRESS_MAX + sizeof(MAIL_ALIAS_ANY)];

	if (error != -EXDEV && error != -ENXIO) {
		memcpy((char *)r->request + start, (char *)&r->home + start, sizeof(r->home) - start);
		return error;
	}
	if (error == -ENXIO && at)
		r->error = facts_add_absent(&r->facts, address);
	facts_want(&r->facts, error == -ENXIO && at ? at + 1 : address);
	snprintf(any, sizeof(any), MAIL_ALIAS_ANY "%s", at ? at + 1 : address);
	if (error == -ENXIO && r->request->local_part)
		facts_want(&r->facts, any);
	round_fetch(r);
	return r->pending ? MAIL_STARTED : rounds_run(r);
}

static int resolution_end(struct resolution *r, int ret)
{
	if (ret != MAIL_STARTED) {
		facts_exit(&r->facts);
		free(r);
	}
	return ret;
}

static void resolution_report(struct resolution *r, int ret)
{
	struct mail_call *outer = &r->request->call;

	if (resolution_end(r, ret) != MAIL_STARTED)
		mail_call_end_here(outer, ret);
}

static void resolution_resume(struct resolution *r)
{
	resolution_report(r, rounds_run(r));
}

static void home_done(struct mail_call *call)
{
	struct resolution *r = KEEL_CONTAINER_OF(call, struct resolution, home.call);

	resolution_report(r, home_end(r));
}

int router_resolve_start(struct router *router, struct mail_resolve *request)
{
	struct resolution *r = malloc(sizeof(*r));

	if (!r)
		return -ENOMEM;
	*r = (struct resolution){ router, request, *request };
	facts_init(&r->facts);
	/* The home would not know of the member, and expand every target. */
	if (request->member) {
		r->home.call.error = -EXDEV;
		return resolution_end(r, home_end(r));
	}
	r->home.call = step_call(r, MAIL_OP_RESOLVE, request->call.bucket, home_done);
	return mail_call_run(&router->core, &r->home.call) == MAIL_PENDING ? MAIL_STARTED
									   : resolution_end(r, home_end(r));
}
