/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Subscriber quotas. A strict quota always applies. An elastic one, which the administrator has not set, applies only
 * while its resource is scarce: one LAN may then fill most of a pool, and the rest stays free for other subscribers.
 */
#ifndef OSNC_NAT64_QUOTA_H
#define OSNC_NAT64_QUOTA_H

#include "kmod/nat64/state.h"

/* Scarce: at least seven eighths are in use. */
static inline bool nat64_quota_scarce(u32 used, u32 capacity)
{
	return (u64)used * 8 >= (u64)capacity * 7;
}

static inline bool nat64_quota_sessions_scarce(struct nat64_tally sessions, u32 capacity, u32 ending)
{
	return nat64_tally_reaches(sessions, ((u64)capacity * 7 + 7) / 8 + ending);
}

/* In the table or in its namespace. */
static inline bool nat64_quota_any_sessions_scarce(struct nat64_table *table, u32 ending)
{
	struct nat64_share *share = table->share;

	return nat64_quota_sessions_scarce(nat64_table_sessions(table), table->shape.max_sessions, ending) ||
	       nat64_quota_sessions_scarce(nat64_share_sessions(share), READ_ONCE(*share->max), ending);
}

/* Whether both the table and its namespace have at least this many free sessions. */
static inline bool nat64_quota_sessions_free(struct nat64_table *table, u64 wanted)
{
	const u32 table_max = table->shape.max_sessions, share_max = READ_ONCE(*table->share->max);

	if (wanted > table_max || wanted > share_max)
		return false;
	return !nat64_tally_reaches(nat64_table_sessions(table), table_max - wanted + 1) &&
	       !nat64_tally_reaches(nat64_share_sessions(table->share), share_max - wanted + 1);
}

/* The sessions that a subscriber may have now. A dry run passes those that are about to expire in ending. */
static inline u32 nat64_quota_session_limit(struct nat64_table *table, const struct nat64_policy *policy, u32 ending)
{
	if (!policy->elastic_sessions || nat64_quota_any_sessions_scarce(table, ending))
		return policy->max_per_subscriber;
	return ~0U;
}

/* Whether the subscriber may open another session. It is NULL if it does not exist yet. */
static inline bool nat64_quota_allows_session(struct nat64_table *table, const struct nat64_policy *policy,
					      struct nat64_subscriber *subscriber, u32 ending)
{
	if (!subscriber)
		return nat64_quota_session_limit(table, policy, 0) > 0;
	if (likely((u32)atomic_read(&subscriber->sessions) < policy->max_per_subscriber))
		return true;
	return !nat64_tally_reaches(nat64_subscriber_sessions(subscriber),
				    (u64)nat64_quota_session_limit(table, policy, ending) + ending);
}

/*
 * The blocks that a subscriber competes for: those of the packet's mark or, with paired, only those of its own address.
 * Requires the subscriber's lock. subscriber is NULL for one that does not exist yet.
 */
static inline void nat64_quota_usage(struct nat64_table *table, const struct nat64_subscriber *subscriber,
				     const struct nat64_visit *visit, u32 *used, u32 *capacity)
{
	const u32 address = subscriber && visit->policy->paired ? nat64_subscriber_address(subscriber, visit->mark) : 0;

	nat64_pool_usage(READ_ONCE(table->pool), visit->mark, address, used, capacity);
}

/* Whether a subscriber with this many blocks of the packet's mark may take another. */
static inline bool nat64_quota_allows_block(struct nat64_table *table, const struct nat64_subscriber *subscriber,
					    const struct nat64_visit *visit, u32 blocks)
{
	u32 used, capacity;

	if (likely(blocks < visit->policy->max_blocks))
		return true;
	if (!visit->policy->elastic_blocks)
		return false;
	nat64_quota_usage(table, subscriber, visit, &used, &capacity);
	return !nat64_quota_scarce(used, capacity);
}

/* An administrator who has set max-blocks, or raised a timeout above its default, gets every timeout in full. */
static inline bool nat64_quota_cuts_timeouts(const struct nat64_policy *policy)
{
	const struct nat64_lifetimes *set = &policy->lifetimes;
	struct nat64_lifetimes standard;

	if (!policy->elastic_blocks)
		return false;
	nat64_lifetimes_default(&standard);
	return set->hold_down <= standard.hold_down && set->tcp_closing <= standard.tcp_closing &&
	       set->tcp_opening <= standard.tcp_opening;
}

/*
 * Whether a request that was refused for this reason may take a port of the subscriber's that is in hold-down or belongs
 * to closed connections. RFC 6888 REQ-8 allows that for tracked TCP sessions.
 */
static inline bool nat64_quota_reuses_ports(const struct nat64_policy *policy, enum nat64_l4 l4,
					    enum nat64_verdict refusal)
{
	if (refusal != NAT64_SUBSCRIBER_PORTS && refusal != NAT64_POOL_EXHAUSTED && refusal != NAT64_HOST_PORTS)
		return false;
	return l4 == NAT64_L4_TCP && nat64_quota_cuts_timeouts(policy);
}

#endif
