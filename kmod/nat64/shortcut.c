// SPDX-License-Identifier: GPL-2.0-only
/* The table of shortcuts. It has at most one for each offloaded conntrack entry, so conntrack's limit bounds it. */
#include "kmod/nat64/shortcut.h"

#include "kmod/nat64/conntrack.h"

#define NAT64_SHORTCUT_EXPIRY_BATCH 1024

static u32 nat64_shortcut_hash(const void *data, u32 length, u32 seed)
{
	const struct nat64_shortcut_key *key = data;
	const u32 *source = (const u32 *)&key->source;
	const u32 ports = (__force u32)key->source_port << 16 | (__force u32)key->destination_port;

	if (key->family == 4)
		return jhash_3words((__force u32)key->source.v4, (__force u32)key->destination.v4, ports, seed);
	/* A host chooses its interface ID freely, so that is not folded. */
	seed = jhash_3words(source[0] ^ source[1], source[2], source[3], seed);
	return jhash_2words(ipv6_addr_hash((const struct in6_addr *)&key->destination), ports, seed);
}

static int nat64_shortcut_compare(struct rhashtable_compare_arg *arg, const void *object)
{
	const u64 *a = arg->key, *b = (const void *)&((const struct nat64_shortcut *)object)->key;

	BUILD_BUG_ON(sizeof(struct nat64_shortcut_key) != 5 * sizeof(u64));
	return !!((a[0] ^ b[0]) | (a[1] ^ b[1]) | (a[2] ^ b[2]) | (a[3] ^ b[3]) | (a[4] ^ b[4]));
}

static const struct rhashtable_params nat64_shortcut_params = {
	.head_offset = offsetof(struct nat64_shortcut, node),
	.key_offset = offsetof(struct nat64_shortcut, key),
	.key_len = sizeof(struct nat64_shortcut_key),
	.hashfn = nat64_shortcut_hash,
	.obj_cmpfn = nat64_shortcut_compare,
	.automatic_shrinking = true,
};

static bool nat64_shortcut_is_offloaded(const struct nat64_shortcut *shortcut)
{
	const unsigned long first = READ_ONCE(shortcut->received.ct->status);
	const unsigned long second = READ_ONCE(shortcut->sent.ct->status);

	return first & second & IPS_OFFLOAD && !((first | second) & IPS_DYING);
}

/* The flowtable sees no packet of the flow, and would let its conntrack entries expire as idle. */
static void nat64_shortcut_refresh(const struct nat64_shortcut *shortcut)
{
	nat64_conntrack_refresh(shortcut->received.ct, READ_ONCE(shortcut->used));
	nat64_conntrack_refresh(shortcut->sent.ct, READ_ONCE(shortcut->used));
}

static void nat64_shortcut_free(void *object, void *unused)
{
	struct nat64_shortcut *shortcut = object;

	nf_conntrack_put(&shortcut->received.ct->ct_general);
	nf_conntrack_put(&shortcut->sent.ct->ct_general);
	dst_release(shortcut->dst);
	kfree(shortcut);
}

static void nat64_shortcut_free_rcu(struct rcu_head *rcu)
{
	nat64_shortcut_free(container_of(rcu, struct nat64_shortcut, rcu), NULL);
}

static noinline void nat64_shortcut_remove(struct nat64_shortcuts *shortcuts, struct nat64_shortcut *shortcut)
{
	nat64_shortcut_refresh(shortcut);
	/* Of several CPUs, one succeeds. */
	if (!rhashtable_remove_fast(&shortcuts->table, &shortcut->node, nat64_shortcut_params))
		call_rcu(&shortcut->rcu, nat64_shortcut_free_rcu);
}

NAT64_FAST_PATH struct nat64_shortcut *nat64_shortcut_find(struct nat64_shortcuts *shortcuts,
							   const struct nat64_flow *flow)
{
	struct nat64_shortcut *shortcut;
	struct nat64_shortcut_key key;

	memset(&key, 0, sizeof(key));
	key.source_port = flow->outer.source_port;
	key.destination_port = flow->outer.destination_port;
	key.protocol = flow->outer.protocol;
	key.family = flow->family;
	if (flow->family == 4) {
		key.source.v4 = flow->outer.source.v4;
		key.destination.v4 = flow->outer.destination.v4;
	} else {
		key.source = flow->outer.source;
		key.destination = flow->outer.destination;
	}
	shortcut = rhashtable_lookup(&shortcuts->table, &key, nat64_shortcut_params);
	if (!shortcut || likely(nat64_shortcut_is_offloaded(shortcut)))
		return shortcut;
	nat64_shortcut_remove(shortcuts, shortcut);
	return NULL;
}

static bool nat64_shortcut_replaces(const struct nat64_shortcut *wanted, const struct nat64_shortcut *old)
{
	/* The rules chose the flow for these devices. They decide about others when the flowtable's entries end. */
	if (wanted->in_ifindex != old->in_ifindex || wanted->out_ifindex != old->out_ifindex)
		return false;
	if (wanted->rules_serial != old->rules_serial || wanted->entry_index != old->entry_index)
		return true;
	return wanted->session.id != old->session.id || !dst_check(old->dst, old->dst_cookie);
}

void nat64_shortcut_add(struct nat64_shortcuts *shortcuts, const struct nat64_shortcut *wanted)
{
	struct nat64_shortcut *shortcut = rhashtable_lookup(&shortcuts->table, &wanted->key, nat64_shortcut_params);

	if (!nat64_shortcut_is_offloaded(wanted))
		return;
	if (shortcut && !nat64_shortcut_replaces(wanted, shortcut))
		return;
	if (shortcut)
		nat64_shortcut_remove(shortcuts, shortcut);
	shortcut = kmemdup(wanted, sizeof(*wanted), GFP_ATOMIC | __GFP_NOWARN);
	if (!shortcut || !dst_hold_safe(shortcut->dst)) {
		kfree(shortcut);
		return;
	}
	nf_conntrack_get(&shortcut->received.ct->ct_general);
	nf_conntrack_get(&shortcut->sent.ct->ct_general);
	if (rhashtable_lookup_insert_fast(&shortcuts->table, &shortcut->node, nat64_shortcut_params))
		nat64_shortcut_free(shortcut, NULL);
	else
		queue_delayed_work(system_power_efficient_wq, &shortcuts->expiry, HZ);
}

static void nat64_shortcuts_expire(struct work_struct *work)
{
	struct nat64_shortcuts *shortcuts = container_of(to_delayed_work(work), struct nat64_shortcuts, expiry);
	struct nat64_shortcut *shortcut;
	struct rhashtable_iter walk;
	unsigned int count = 0;

	rhashtable_walk_enter(&shortcuts->table, &walk);
	rhashtable_walk_start(&walk);
	while ((shortcut = rhashtable_walk_next(&walk))) {
		/* After a resize, the walk starts again. */
		if (IS_ERR(shortcut))
			continue;
		if (nat64_shortcut_is_offloaded(shortcut))
			nat64_shortcut_refresh(shortcut);
		else
			nat64_shortcut_remove(shortcuts, shortcut);
		if (++count % NAT64_SHORTCUT_EXPIRY_BATCH)
			continue;
		rhashtable_walk_stop(&walk);
		cond_resched();
		rhashtable_walk_start(&walk);
	}
	rhashtable_walk_stop(&walk);
	rhashtable_walk_exit(&walk);
	if (atomic_read(&shortcuts->table.nelems))
		queue_delayed_work(system_power_efficient_wq, &shortcuts->expiry, HZ);
}

int nat64_shortcuts_init(struct nat64_shortcuts *shortcuts, struct nat64_net *nn)
{
	shortcuts->nn = nn;
	INIT_DELAYED_WORK(&shortcuts->expiry, nat64_shortcuts_expire);
	return rhashtable_init(&shortcuts->table, &nat64_shortcut_params);
}

void nat64_shortcuts_exit(struct nat64_shortcuts *shortcuts)
{
	cancel_delayed_work_sync(&shortcuts->expiry);
	rhashtable_free_and_destroy(&shortcuts->table, nat64_shortcut_free, NULL);
}
