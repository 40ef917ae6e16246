// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/mapt_rules.h"

#include <linux/mm.h>
#include <linux/slab.h>

#include "kmod/nat64/fragment.h"

#define CUSTOMERS_PER_DATAGRAM 4 /* for the size of the fragment table */
#define EXPIRY_INTERVAL HZ

static struct nat64_mapt_rules *mapt_rules_alloc(u32 capacity)
{
	struct nat64_mapt_rules *mapt;

	mapt = kvzalloc(sizeof(*mapt) + struct_size(mapt->table, slot, capacity), GFP_KERNEL_ACCOUNT);
	if (!mapt)
		return NULL;
	refcount_set(&mapt->users, 1);
	mapt->table = (struct nat64_mapt *)(mapt + 1);
	return mapt;
}

struct nat64_mapt_rules *nat64_mapt_rules_get(struct nat64_mapt_rules *mapt)
{
	if (mapt)
		refcount_inc(&mapt->users);
	return mapt;
}

void nat64_mapt_rules_put(struct nat64_mapt_rules *mapt)
{
	if (mapt && refcount_dec_and_test(&mapt->users))
		kvfree(mapt);
}

int nat64_mapt_rules_add(struct nat64_draft_entry *entry, const struct nat64_mapt_rule *rule,
			 struct netlink_ext_ack *extack)
{
	const u32 count = entry->mapt ? entry->mapt->table->count : 0;
	struct nat64_mapt_rules *mapt;
	const char *reason;

	if (entry->instance->mode != OSNC_NAT64_STATELESS) {
		NL_SET_ERR_MSG(extack, "map: a stateful instance has no MAP rules");
		return -EINVAL;
	}
	mapt = mapt_rules_alloc(count + 1);
	if (!mapt)
		return -ENOMEM;
	if (count)
		memcpy(mapt->table, entry->mapt->table, struct_size(mapt->table, slot, count));
	reason = nat64_mapt_add(mapt->table, rule);
	if (reason) {
		nat64_mapt_rules_put(mapt);
		if (extack)
			extack->_msg = reason;
		return -EINVAL;
	}
	nat64_draft_set_mapt(entry, mapt);
	return 0;
}

int nat64_mapt_rules_remove(struct nat64_draft_entry *entry, const struct nat64_mapt_rule *rule,
			    struct netlink_ext_ack *extack)
{
	const u32 count = entry->mapt ? entry->mapt->table->count : 0;
	struct nat64_mapt_rules *mapt;
	u32 i;

	if (!rule) {
		if (count)
			nat64_draft_set_mapt(entry, NULL);
		return 0;
	}
	mapt = mapt_rules_alloc(count);
	if (!mapt)
		return -ENOMEM;
	for (i = 0; i < count; i++) {
		const struct nat64_mapt_rule *kept = &entry->mapt->table->slot[i].rule;

		if (kept->prefix6 != rule->prefix6 || kept->length6 != rule->length6)
			nat64_mapt_add(mapt->table, kept);
		cond_resched();
	}
	if (mapt->table->count == count) {
		nat64_mapt_rules_put(mapt);
		NL_SET_ERR_MSG(extack, "map: no rule has this IPv6 prefix");
		return -ENOENT;
	}
	if (!mapt->table->count) {
		nat64_mapt_rules_put(mapt);
		mapt = NULL;
	}
	nat64_draft_set_mapt(entry, mapt);
	return 0;
}

/* Those that a border relay serves; 0 for a customer edge. */
static u64 mapt_count_customers(const struct nat64_mapt *table)
{
	u64 count = 0;
	u32 i;

	for (i = 0; !table->basic && i < table->count; i++)
		count += 1ULL << table->slot[i].rule.ea_length;
	return count;
}

int nat64_mapt_rules_attach(struct nat64_net *nn, struct nat64_rules *rules, struct nat64_mapt_rules *mapt,
			    struct netlink_ext_ack *extack)
{
	if (!mapt)
		return 0;
	if (!rules->core.pool6.length) {
		NL_SET_ERR_MSG(extack, "map: the instance needs a pool6, the prefix of the default mapping rule");
		return -EINVAL;
	}
	if (rules->eams->count) {
		NL_SET_ERR_MSG(extack, "map: an instance cannot have both MAP rules and an EAMT; use two");
		return -EINVAL;
	}
	if (mapt->table->basic && rules->settings.value[OSNC_NAT64_SETTING_HOOKS]) {
		NL_SET_ERR_MSG(extack, "map: a customer edge needs hooks=0 and a device, which source NAT can see");
		return -EINVAL;
	}
	rules->mapt = nat64_mapt_rules_get(mapt);
	rules->core.mapt = mapt->table;
	rules->mode = NAT64_MODE_MAPT;
	rules->embed_destinations = 0;
	return nat64_fragment_reserve(nn, mapt_count_customers(mapt->table) / CUSTOMERS_PER_DATAGRAM);
}

void nat64_mapt_rules_plan(const struct nat64_mapt *table, struct nat64_filter_plan *plan4)
{
	u32 i;

	for (i = 0; table && i < table->count; i++)
		nat64_filter_plan_add(plan4, NAT64_FILTER_POOLS, table->slot[i].rule.length4);
}

void nat64_mapt_rules_fill(const struct nat64_mapt *table, struct nat64_filter *filter4)
{
	u32 i;

	for (i = 0; table && i < table->count; i++)
		nat64_filter_add4(filter4, NAT64_FILTER_POOLS, cpu_to_be32(table->slot[i].rule.prefix4));
}

static void mapt_expire(struct work_struct *work)
{
	struct nat64_net *nn = container_of(to_delayed_work(work), struct nat64_net, mapt_expiry);

	nat64_fragment_sweep(nn);
	queue_delayed_work(system_power_efficient_wq, &nn->mapt_expiry, EXPIRY_INTERVAL);
}

void nat64_mapt_rules_commit(struct nat64_net *nn, const struct nat64_snapshot *snapshot)
{
	bool active = false;
	u32 i;

	for (i = 0; snapshot && i < snapshot->count; i++)
		active |= snapshot->entry[i].rules->mode == NAT64_MODE_MAPT;
	if (active == nn->mapt_active)
		return;
	nn->mapt_active = active;
	if (active) {
		INIT_DELAYED_WORK(&nn->mapt_expiry, mapt_expire);
		queue_delayed_work(system_power_efficient_wq, &nn->mapt_expiry, EXPIRY_INTERVAL);
		return;
	}
	cancel_delayed_work_sync(&nn->mapt_expiry);
	/* The caller may free the datagrams next, and packets of the old snapshot still use them. */
	synchronize_rcu();
}
