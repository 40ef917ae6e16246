// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/stateful.h"

#include <linux/netfilter.h>
#include <linux/tcp.h>
#include <net/ip.h>

#include "kmod/nat64/clients.h"
#include "kmod/nat64/core/octets.h"
#include "kmod/nat64/drop.h"
#include "kmod/nat64/error.h"
#include "kmod/nat64/fragment.h"
#include "kmod/nat64/hostport.h"
#include "kmod/nat64/masquerade.h"
#include "kmod/nat64/native.h"
#include "kmod/nat64/probe.h"
#include "kmod/nat64/route.h"
#include "kmod/nat64/skb.h"
#include "kmod/nat64/stats.h"

/* The table is looked at as a whole every 8 s. */
#define SLICE (HZ / 4)
#define SLICE_PARTS 8 /* of 256 */

/* ---- what the table asks of us ----------------------------------------------------------------- */

static void on_event(void *owner, const struct nat64_event *event)
{
	nat64_telling_event(owner, event);
}

static int on_bound(void *owner, enum nat64_l4 l4, __be32 address, __be16 port)
{
	const struct nat64_stateful *stateful = owner;

	return nat64_hostport_bound(stateful->nn->net, l4, address, port);
}

static void on_release(void *owner, void *packet, int expired)
{
	const struct nat64_stateful *stateful = owner;
	const struct nat64_fault fault = { 0 };
	struct sk_buff *skb = packet;

	if (expired)
		nat64_error_send(skb, 4, stateful->instance, NAT64_SYN_HELD, &fault);
	dev_put(skb->dev);
	nat64_drop(skb, NAT64_SYN_HELD);
}

static void on_probe(void *owner, const struct nat64_event *session)
{
	nat64_probe_send(owner, session);
}

static int nat64_stateful_foreign(void *owner, const struct nat64_visit *visit, enum nat64_l4 l4, __be32 address,
				  __be16 port)
{
	struct net *net = ((const struct nat64_stateful *)owner)->nn->net;

	if (nat64_native_masqueraded(visit->packet))
		return 1;
	/* A resolver on the router picks source ports from the whole range, mapped or not. */
	return visit->policy->automatic && nat64_hostport_receives(net, l4, visit->tcp_flags, address, port);
}

/* Ports that the administrator has reserved, and flows that were masqueraded before the pool had their port. */
static int nat64_stateful_clashes(void *owner, const struct nat64_visit *visit, enum nat64_l4 l4, __be32 address,
				  __be16 port)
{
	const struct nat64_net *nn = ((const struct nat64_stateful *)owner)->nn;

	if (visit->policy->wide_last_port && inet_is_local_reserved_port(nn->net, be16_to_cpu(port)))
		return 1;
	return READ_ONCE(nn->address_shared) &&
	       nat64_masquerade_tuple_used(nn->net, l4, address, port, visit->remote, visit->remote_port);
}

static __be32 nat64_stateful_source(void *owner, const struct nat64_visit *visit)
{
	struct net *net = ((const struct nat64_stateful *)owner)->nn->net;
	const struct sk_buff *skb = visit->packet;
	const bool routed_here = skb && net_eq(dev_net(skb->dev), net);
	__be32 source;

	rcu_read_lock();
	source = nat64_route_source4(net, routed_here ? skb->dev : net->loopback_dev, visit->mark, visit->remote);
	rcu_read_unlock();
	return source;
}

static void nat64_stateful_sender(void *owner, const struct nat64_visit *visit, struct nat64_sender *sender)
{
	const struct sk_buff *skb = visit->packet;

	/* The router's own packets have no input device. */
	if (!skb || !skb->skb_iif)
		return;
	sender->ifindex = skb->dev->ifindex;
	if (nat64_skb_has_ethernet(skb))
		memcpy(sender->mac, eth_hdr(skb)->h_source, ETH_ALEN);
}

static int nat64_stateful_admits(void *owner, const struct nat64_visit *visit)
{
	return nat64_clients_admit(&container_of(visit->policy, struct nat64_rules, policy)->settings, visit->packet);
}

static const struct nat64_owner calls = {
	.event = on_event,
	.bound = on_bound,
	.release = on_release,
	.probe = on_probe,
	.foreign = nat64_stateful_foreign,
	.clashes = nat64_stateful_clashes,
	.source = nat64_stateful_source,
	.admits = nat64_stateful_admits,
	.sender = nat64_stateful_sender,
};

static void collect(struct work_struct *work)
{
	struct nat64_stateful *stateful = container_of(to_delayed_work(work), struct nat64_stateful, work);

	mutex_lock(&stateful->lock);
	if (stateful->rules) {
		nat64_table_gc(stateful->table, &stateful->rules->policy, nat64_stateful_now(), SLICE_PARTS);
		nat64_fragment_sweep(stateful->nn);
		queue_delayed_work(system_power_efficient_wq, &stateful->work, SLICE);
	}
	mutex_unlock(&stateful->lock);
}

/* ---- beginning, commit and end ----------------------------------------------------------------- */

static struct nat64_shape shape_of(const struct nat64_settings *settings)
{
	const bool per_host = settings->value[OSNC_NAT64_SETTING_ADDRESS_PER_HOST];

	return (struct nat64_shape){
		.max_sessions = settings->value[OSNC_NAT64_SETTING_MAX_SESSIONS],
		.subscriber_length = per_host ? 128 : settings->value[OSNC_NAT64_SETTING_SUBSCRIBER_LENGTH],
		.block_size = per_host ? NAT64_BLOCK_WHOLE : settings->value[OSNC_NAT64_SETTING_BLOCK_SIZE],
	};
}

static int begin(struct nat64_net *nn, struct nat64_instance *instance, const struct nat64_shape *shape,
		 struct nat64_pool *pool)
{
	struct nat64_stateful *stateful = kzalloc(sizeof(*stateful), GFP_KERNEL_ACCOUNT);
	int ret = -ENOMEM;

	if (stateful)
		ret = nat64_telling_begin(&stateful->telling);
	if (!ret)
		ret = nat64_fragment_begin(nn);
	if (!ret)
		ret = nat64_table_create(shape, pool, &nn->share, &calls, stateful, &stateful->table);
	if (ret) {
		if (stateful)
			nat64_telling_end(&stateful->telling);
		kfree(stateful);
		nat64_pool_free(pool);
		return ret;
	}
	/* The old table's blocks end after this one's first begin, and listeners match the events by ID. */
	if (instance->stateful)
		nat64_table_continue_ids(stateful->table, instance->stateful->table);
	stateful->nn = nn;
	stateful->instance = instance;
	stateful->shape = *shape;
	INIT_DELAYED_WORK(&stateful->work, collect);
	mutex_init(&stateful->lock);
	nat64_table_listen(stateful->table, 1 << NAT64_EVENT_BLOCK | 1 << NAT64_EVENT_BIB | 1 << NAT64_EVENT_SESSION);
	instance->prepared = stateful;
	return 0;
}

static bool same_shape(const struct nat64_shape *a, const struct nat64_shape *b)
{
	return a->max_sessions == b->max_sessions && a->subscriber_length == b->subscriber_length &&
	       a->block_size == b->block_size;
}

/* A pool with few blocks would refuse subscribers while nearly all of its ports are free. */
static struct nat64_pool_layout nat64_stateful_layout(const struct nat64_rules *rules)
{
	const struct nat64_settings *settings = &rules->settings;
	const bool narrow = rules->policy.automatic && !rules->policy.wide_last_port;

	if (settings->value[OSNC_NAT64_SETTING_ADDRESS_PER_HOST])
		return (struct nat64_pool_layout){ .block_size = NAT64_BLOCK_WHOLE, .half = rules->policy.failover };
	return (struct nat64_pool_layout){
		.block_size = settings->value[OSNC_NAT64_SETTING_BLOCK_SIZE],
		.half = rules->policy.failover,
		.shrink = !(settings->strict_quotas & OSNC_NAT64_QUOTA_BLOCK_SIZE) &&
			  (narrow || settings->value[OSNC_NAT64_SETTING_SUBSCRIBER_LENGTH] > 64),
	};
}

static bool nat64_stateful_same_pool(const struct nat64_rules *a, const struct nat64_rules *b)
{
	return nat64_stateful_layout(a).shrink == nat64_stateful_layout(b).shrink &&
	       a->policy.failover == b->policy.failover && a->policy.automatic == b->policy.automatic &&
	       (a->pool4 == b->pool4 ||
		(!a->configured_pool4->count && !b->configured_pool4->count && nat64_pool4_equal(a->pool4, b->pool4)));
}

/* The rules that apply once an instance has a configured pool4. */
static int nat64_stateful_check_change(struct nat64_stateful *stateful, const struct nat64_rules *rules,
				       struct netlink_ext_ack *extack)
{
	const struct nat64_shape shape = shape_of(&rules->settings);
	struct nat64_counts counts;

	if (nat64_rules_have_implicit_pool4(rules) && rules->pool4->count)
		return 0;
	if ((stateful->shape.block_size == NAT64_BLOCK_WHOLE) != (shape.block_size == NAT64_BLOCK_WHOLE)) {
		NL_SET_ERR_MSG(extack, "address-per-host is fixed once there is a pool4; recreate the instance");
		return -EINVAL;
	}
	if (!same_shape(&stateful->shape, &shape)) {
		NL_SET_ERR_MSG(extack,
			       "max-sessions, subscriber-length and block-size are fixed once there is a pool4; "
			       "recreate the instance");
		return -EINVAL;
	}
	if (rules->configured_pool4->count)
		return 0;
	if (!rules->policy.automatic) {
		NL_SET_ERR_MSG(extack, "pool4: cannot remove the last entry; remove the instance instead");
		return -EINVAL;
	}
	nat64_table_counts(stateful->table, &counts);
	if (counts.fixed) {
		NL_SET_ERR_MSG(extack, "pool4: a static BIB entry would be outside the pool; remove it first");
		return -EBUSY;
	}
	return 0;
}

int nat64_stateful_prepare(struct nat64_net *nn, struct nat64_instance *instance, struct nat64_rules *rules,
			   struct netlink_ext_ack *extack)
{
	const struct nat64_pool_layout layout = nat64_stateful_layout(rules);
	const struct nat64_shape shape = shape_of(&rules->settings);
	struct nat64_stateful *stateful = instance->stateful;
	struct nat64_pool *pool;
	int ret = 0;

	if (rules->eams->count) {
		NL_SET_ERR_MSG(extack, "a stateful instance has no EAMT");
		return -EINVAL;
	}
	if (!stateful && !rules->pool4->count && !rules->policy.automatic)
		return 0; /* it translates nothing yet */
	if (stateful && stateful->rules->configured_pool4->count)
		ret = nat64_stateful_check_change(stateful, rules, extack);
	if (ret)
		return ret;
	/* Until the first pool4 entry, another shape replaces the table. */
	if (stateful && !same_shape(&stateful->shape, &shape)) {
		struct nat64_counts counts;

		nat64_table_counts(stateful->table, &counts);
		if (counts.fixed) {
			NL_SET_ERR_MSG(
				extack,
				"max-sessions, subscriber-length, block-size and the kind of pool4 cannot change "
				"while there are static BIB entries; remove them first");
			return -EBUSY;
		}
		stateful = NULL;
	}
	if (stateful && nat64_stateful_same_pool(stateful->rules, rules))
		return 0;
	if (!rules->settings.value[OSNC_NAT64_SETTING_SHARE_HOST_PORTS])
		ret = nat64_hostport_check(nn->net, rules->configured_pool4, extack);
	if (ret)
		return ret;
	pool = nat64_pool4_build(rules->pool4, &layout, extack);
	if (IS_ERR(pool))
		return PTR_ERR(pool);
	pool->automatic = rules->policy.automatic;
	if (!stateful)
		return begin(nn, instance, &shape, pool);
	if (!nat64_table_pool_fits(stateful->table, pool)) {
		nat64_pool_free(pool);
		NL_SET_ERR_MSG(extack, "pool4: a static BIB entry would be outside the pool; remove it first");
		return -EBUSY;
	}
	stateful->next = pool;
	return 0;
}

static void follow(struct nat64_stateful *stateful, struct nat64_rules *rules)
{
	struct nat64_rules *before;

	mutex_lock(&stateful->lock);
	before = stateful->rules;
	stateful->rules = nat64_rules_get(rules);
	WRITE_ONCE(stateful->failover, rules->policy.failover);
	if (rules->ftp_alg)
		WRITE_ONCE(stateful->instance->gateway, 1);
	if (stateful->next &&
	    nat64_table_set_pool(stateful->table, &rules->policy, stateful->next, nat64_stateful_now()))
		nat64_pool_free(stateful->next);
	stateful->next = NULL;
	mutex_unlock(&stateful->lock);
	if (!before)
		queue_delayed_work(system_power_efficient_wq, &stateful->work, SLICE);
	nat64_rules_put(before);
}

static int is_any(void *packet, const void *unused)
{
	return 1;
}

static void stop(struct nat64_stateful *stateful)
{
	struct nat64_rules *before;

	mutex_lock(&stateful->lock);
	before = stateful->rules;
	stateful->rules = NULL;
	mutex_unlock(&stateful->lock);
	cancel_delayed_work_sync(&stateful->work);
	nat64_table_listen(stateful->table, 0);
	/* Packets that still see the old snapshot; the namespace may be gone when the table is freed. */
	synchronize_rcu();
	nat64_telling_flush(&stateful->telling);
	/* an open transaction may keep the table for long, and held SYNs would keep their devices */
	nat64_table_release(stateful->table, is_any, NULL);
	nat64_table_leave(stateful->table);
	nat64_rules_put(before);
}

/* Frees a table that was replaced. Its blocks end with events, so that the subscriber log stays complete. */
static void nat64_stateful_retire(struct nat64_stateful *stateful)
{
	struct nat64_pool *empty = nat64_pool_alloc_empty();

	mutex_lock(&stateful->lock);
	if (empty && nat64_table_set_pool(stateful->table, &stateful->rules->policy, empty, nat64_stateful_now()))
		nat64_pool_free(empty);
	mutex_unlock(&stateful->lock);
	stop(stateful);
	nat64_stateful_free(stateful);
}

void nat64_stateful_settle(struct nat64_instance *instance, bool commits)
{
	struct nat64_stateful *old = instance->stateful;

	if (!commits) {
		nat64_stateful_free(instance->prepared);
	} else if (instance->prepared) {
		smp_store_release(&instance->stateful, instance->prepared);
		if (old)
			nat64_stateful_retire(old);
	}
	instance->prepared = NULL;
	if (!commits && old) {
		nat64_pool_free(old->next);
		old->next = NULL;
	}
}

static bool holds(const struct nat64_snapshot *snapshot, const struct nat64_instance *instance)
{
	u32 i;

	for (i = 0; snapshot && i < snapshot->count; i++)
		if (snapshot->entry[i].instance == instance)
			return true;
	return false;
}

void nat64_stateful_commit(struct nat64_net *nn, const struct nat64_snapshot *old, const struct nat64_snapshot *new)
{
	bool any = false;
	u32 i;

	for (i = 0; old && i < old->count; i++)
		if (old->entry[i].instance->stateful && !holds(new, old->entry[i].instance))
			stop(old->entry[i].instance->stateful);
	for (i = 0; new &&i < new->count; i++)
		if (new->entry[i].instance->stateful) {
			follow(new->entry[i].instance->stateful, new->entry[i].rules);
			any = true;
		}
	if (!any && !nn->mapt_active)
		nat64_fragment_end(nn);
}

static int came_by(void *packet, const void *dev)
{
	return ((struct sk_buff *)packet)->dev == dev;
}

void nat64_stateful_forget(const struct nat64_snapshot *snapshot, const struct net_device *dev)
{
	u32 i;

	for (i = 0; snapshot && i < snapshot->count; i++)
		if (snapshot->entry[i].instance->stateful)
			nat64_table_release(snapshot->entry[i].instance->stateful->table, came_by, dev);
}

void nat64_stateful_free(struct nat64_stateful *stateful)
{
	if (!stateful)
		return;
	nat64_table_destroy(stateful->table);
	nat64_pool_free(stateful->next);
	nat64_telling_end(&stateful->telling);
	kfree(stateful);
}

/* ---- packets ----------------------------------------------------------------------------------- */

static void nat64_stateful_read_tcp(const struct sk_buff *skb, const struct nat64_flow *flow, struct nat64_visit *visit)
{
	u8 copy[offsetof(struct tcphdr, window)];
	const u8 *header = skb_header_pointer(skb, flow->outer.l4, sizeof(copy), copy);
	const size_t number = flow->family == 6 ? offsetof(struct tcphdr, ack_seq) : offsetof(struct tcphdr, seq);

	if (unlikely(!header))
		return;
	visit->tcp_flags = header[sizeof(copy) - 1];
	visit->tcp_number = nat64_host32(header + number);
}

void nat64_stateful_visit(const struct nat64_entry *entry, const struct sk_buff *skb, const struct nat64_flow *flow,
			  struct nat64_visit *visit)
{
	visit->config = &entry->rules->core;
	visit->policy = &entry->rules->policy;
	visit->packet = skb;
	visit->now = nat64_stateful_now();
	visit->mark = skb->mark;
	visit->tcp_flags = 0;
	visit->defer = 1;
	visit->is_own = !skb->skb_iif;
	visit->tcp_number = 0;
	if (flow->outer.upper == NAT64_TCP)
		nat64_stateful_read_tcp(skb, flow, visit);
}

typedef enum nat64_verdict nat64_table_fn(struct nat64_table *table, const struct nat64_visit *visit,
					  const struct nat64_flow *flow, struct nat64_map *map);

static __always_inline enum nat64_verdict nat64_stateful_map(const struct nat64_entry *entry, struct sk_buff *skb,
							     nat64_table_fn *table_map, const struct nat64_flow *flow,
							     struct nat64_map *map)
{
	const struct nat64_stateful *stateful = entry->instance->stateful;
	/* Received packets arrive with bottom halves disabled. */
	const bool disable = !in_softirq();
	struct nat64_visit visit __uninitialized;
	enum nat64_verdict verdict;

	if (unlikely(!stateful))
		return NAT64_NOT_OURS;
	nat64_stateful_visit(entry, skb, flow, &visit);
	if (unlikely(disable))
		local_bh_disable();
	verdict = table_map(stateful->table, &visit, flow, map);
	if (unlikely(disable))
		local_bh_enable();
	return verdict;
}

NAT64_FAST_PATH enum nat64_verdict nat64_stateful_64(const struct nat64_entry *entry, struct sk_buff *skb,
						     const struct nat64_flow *flow, struct nat64_map *map)
{
	return nat64_stateful_map(entry, skb, nat64_table_64, flow, map);
}

NAT64_FAST_PATH enum nat64_verdict nat64_stateful_peek_64(const struct nat64_entry *entry, struct sk_buff *skb,
							  const struct nat64_flow *flow, struct nat64_map *map)
{
	return nat64_stateful_map(entry, skb, nat64_table_peek_64, flow, map);
}

NAT64_FAST_PATH enum nat64_verdict nat64_stateful_46(const struct nat64_entry *entry, struct sk_buff *skb,
						     const struct nat64_flow *flow, struct nat64_map *map)
{
	return nat64_stateful_map(entry, skb, nat64_table_46, flow, map);
}

enum nat64_verdict nat64_stateful_piece(const struct nat64_entry *entry, struct sk_buff *skb,
					const struct nat64_flow *flow, struct nat64_map *map, bool peek)
{
	struct nat64_table *table = entry->instance->stateful->table;
	struct nat64_visit visit;
	enum nat64_verdict verdict;

	nat64_stateful_visit(entry, skb, flow, &visit);
	if (flow->outer.fragment_offset)
		visit.tcp_flags = 0; /* payload stands where they would */
	local_bh_disable();
	if (flow->family == 4)
		verdict = nat64_table_46(table, &visit, flow, map);
	else if (peek)
		verdict = nat64_table_peek_64(table, &visit, flow, map);
	else
		verdict = nat64_table_64(table, &visit, flow, map);
	local_bh_enable();
	return verdict;
}

unsigned int nat64_stateful_hold(const struct nat64_entry *entry, struct sk_buff *skb, const struct nat64_flow *flow)
{
	struct nat64_visit visit;

	nat64_count(entry->instance, verdict[NAT64_SYN_HELD]);
	nat64_stateful_visit(entry, skb, flow, &visit);
	dev_hold(skb->dev);
	local_bh_disable();
	if (nat64_table_hold(entry->instance->stateful->table, &visit, flow, skb)) {
		dev_put(skb->dev);
		nat64_drop(skb, NAT64_SYN_HELD);
	}
	local_bh_enable();
	return NF_STOLEN;
}
