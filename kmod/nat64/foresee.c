// SPDX-License-Identifier: GPL-2.0-only
/* A dry run of binding.c: the same questions under the same locks, with nothing made, ended or told. */
#include "kmod/nat64/host.h"
#include "kmod/nat64/quota.h"
#include "kmod/nat64/state.h"

/* The limits in the order in which create() of binding.c runs into them. bib: the mapping, or NULL: one has to be made. ending: sessions of it that go first. */
static enum nat64_verdict room_for(struct nat64_table *table, const struct nat64_visit *visit,
				   const struct nat64_request *request, const struct nat64_bib *bib, u32 ending)
{
	const bool full = nat64_tally_reaches(nat64_table_sessions(table), table->shape.max_sessions + ending);
	enum nat64_verdict verdict = NAT64_OK;
	struct nat64_visit aimed;

	if (bib && !nat64_quota_allows_session(table, visit->policy, bib->subscriber, ending))
		return NAT64_SUBSCRIBER_SESSIONS;
	if (!bib && !full)
		verdict = nat64_bib_aim(table, visit, request, &aimed);
	if (!bib && !full && verdict == NAT64_OK)
		verdict = nat64_port_foresee(table, &request->key, &aimed, request->l4, ending);
	if (bib && !nat64_host_allows_session(table, visit->policy, bib))
		verdict = NAT64_SUBSCRIBER_SESSIONS;
	if (verdict == NAT64_OK &&
	    (full || nat64_tally_reaches(nat64_share_sessions(table->share), READ_ONCE(*table->share->max) + ending)))
		verdict = NAT64_SESSION_LIMIT;
	return verdict;
}

/* With the binding lock held, if there is a mapping. */
static enum nat64_verdict foresee(struct nat64_table *table, const struct nat64_visit *visit,
				  struct nat64_request *request, const struct nat64_bib *bib, u32 ending,
				  struct nat64_foresight *foresight)
{
	enum nat64_verdict verdict = NAT64_OK;
	struct nat64_step step;

	switch (nat64_binding_weigh(table, visit, request, bib, &step)) {
	case NAT64_OPEN_CREATE:
		foresight->fate = bib ? NAT64_FATE_NEW_SESSION : NAT64_FATE_NEW_MAPPING;
		if (bib && bib->dying)
			return NAT64_NO_MAPPING;
		verdict = room_for(table, visit, request, bib, ending);
		break;
	case NAT64_OPEN_PASS:
		foresight->fate = NAT64_FATE_MAPPING;
		break;
	case NAT64_OPEN_HOLD:
		return NAT64_SYN_HELD;
	case NAT64_OPEN_FILTER:
		return NAT64_FILTERED;
	case NAT64_OPEN_REFUSE:
		return request->from6 ? NAT64_NO_SESSION : NAT64_NO_MAPPING;
	}
	if (bib && verdict == NAT64_OK) {
		verdict = nat64_bib_resolve(table, visit, request, bib);
		nat64_describe_bib(bib, &foresight->event);
	}
	return verdict;
}

enum nat64_verdict nat64_foresee_open(struct nat64_table *table, const struct nat64_visit *visit,
				      struct nat64_request *request, struct nat64_foresight *foresight)
{
	struct nat64_bib *bib = NULL;
	const struct nat64_session *session;
	enum nat64_verdict verdict;
	spinlock_t *lock;
	u32 value, ending;

	if (!request->from6)
		bib = nat64_bib_find_inbound(table, request->l4, request->pool, request->pool_port);
	if (!request->from6 && !bib)
		return foresee(table, visit, request, NULL, 0, foresight);
	if (bib) {
		request->key.host = bib->host;
		request->key.port = bib->port;
	}
	value = nat64_bib_hash6(table, request->l4, &request->key.host, request->key.port);
	lock = nat64_binding_lock(table, value);
	spin_lock_bh(lock);
	/* whichever way it was found before: it may have ended in between */
	bib = nat64_bib_find6(table, request->l4, &request->key.host, request->key.port, value);
	/* a session of the flow whose time is over would be ended first, and a mapping with its last one */
	session = nat64_find6(table, request->l4, &request->key);
	ending = session && nat64_life_over(atomic64_read(&session->life), visit->now);
	if (bib && ending && !bib->fixed && bib->sessions == 1)
		bib = NULL;
	if (bib && !request->from6 &&
	    bib != nat64_bib_find_inbound(table, request->l4, request->pool, request->pool_port))
		bib = NULL;
	verdict = foresee(table, visit, request, bib, ending, foresight);
	spin_unlock_bh(lock);
	switch (nat64_reclaim(table, visit, request, verdict, true)) {
	case NAT64_REUSE_NOW:
		return NAT64_OK;
	case NAT64_REUSE_SOON:
		return NAT64_PORTS_CLOSING;
	case NAT64_REUSE_NO:
		break;
	}
	return verdict;
}

/* The address, in host order, from which a host's next mapping most likely comes; 0 if no entry has the mark. */
static u32 nat64_foresee_address(struct nat64_table *table, const struct nat64_in6 *host, u32 mark)
{
	struct nat64_in6 prefix;
	const u32 bucket = nat64_subscriber_place(table, host, &prefix);
	spinlock_t *lock = nat64_subscriber_lock(table, bucket);
	const struct nat64_subscriber *subscriber;
	u32 address;

	spin_lock_bh(lock);
	subscriber = nat64_subscriber_find(table, bucket, &prefix);
	address = subscriber ? nat64_subscriber_address(subscriber, mark) : 0;
	spin_unlock_bh(lock);
	return address ?: nat64_pool_sample(READ_ONCE(table->pool), mark);
}

enum nat64_verdict nat64_foresee_source(struct nat64_table *table, const struct nat64_visit *visit,
					struct nat64_request *request, struct nat64_map *map)
{
	const struct nat64_key6 *key = &request->key;
	const struct nat64_bib *bib = nat64_bib_find6(table, request->l4, &key->host, key->port,
						      nat64_bib_hash6(table, request->l4, &key->host, key->port));
	struct nat64_visit aimed;
	struct nat64_step step;
	const enum nat64_open open = nat64_binding_weigh(table, visit, request, bib, &step);
	enum nat64_verdict verdict;

	if (open != NAT64_OPEN_CREATE && open != NAT64_OPEN_PASS)
		return NAT64_NO_SESSION;
	if (open == NAT64_OPEN_CREATE)
		map->pending = 1;
	if (bib)
		return nat64_bib_resolve(table, visit, request, bib);
	verdict = nat64_bib_aim(table, visit, request, &aimed);
	if (verdict != NAT64_OK)
		return verdict;
	/* The mark of an automatic pool's entry is its address. */
	if (visit->policy->automatic)
		request->pool = cpu_to_be32(aimed.mark);
	else
		request->pool = cpu_to_be32(nat64_foresee_address(table, &key->host, aimed.mark));
	request->pool_port = key->port;
	return request->pool ? NAT64_OK : NAT64_POOL_EXHAUSTED;
}
