// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/implicit.h"

#include "kmod/nat64/uplink.h"

/* The /18s of 198.18.0.0/15 (RFC 2544), which no site routes. The first instance gets 198.19.64.0. */
#define NAT64_IMPLICIT_RANGE 0xc6120000U
#define NAT64_IMPLICIT_ADDRESSES (1U << 14)
#define NAT64_IMPLICIT_POOLS 8
#define NAT64_IMPLICIT_FIRST 5

static bool nat64_implicit_tunes_automatic(const struct nat64_settings *settings)
{
	return nat64_settings_is_changed(settings, OSNC_NAT64_SETTING_WIDE_POOL) ||
	       nat64_settings_is_changed(settings, OSNC_NAT64_SETTING_UPLINK_FIRST_PORT) ||
	       nat64_settings_is_changed(settings, OSNC_NAT64_SETTING_UPLINK_LAST_PORT);
}

static bool nat64_implicit_wants_transit(struct net *net, const struct nat64_settings *settings,
					 const struct nat64_pool4 *configured)
{
	const u32 *value = settings->value;

	if (settings->strict_quotas & OSNC_NAT64_QUOTA_TRANSIT)
		return value[OSNC_NAT64_SETTING_TRANSIT];
	if (!value[OSNC_NAT64_SETTING_HOOKS])
		return false;
	if (settings->strict_quotas & OSNC_NAT64_QUOTA_ADDRESS_PER_HOST && value[OSNC_NAT64_SETTING_ADDRESS_PER_HOST])
		return true;
	if (value[OSNC_NAT64_SETTING_FAILOVER])
		return false;
	if (configured->count)
		return !nat64_uplink_in_pool4(net, configured);
	return !nat64_implicit_tunes_automatic(settings);
}

static bool nat64_implicit_is_wanted(const struct nat64_draft_entry *entry)
{
	const struct nat64_settings *settings = &entry->settings;

	/* Private addresses that the router masquerades cannot move to a fail-over peer. */
	if (!settings->value[OSNC_NAT64_SETTING_TRANSIT] || settings->value[OSNC_NAT64_SETTING_FAILOVER])
		return false;
	return !entry->pool4->count && settings->pool6.length;
}

void nat64_implicit_resolve(struct net *net, struct nat64_draft_entry *entry)
{
	struct nat64_settings *settings = &entry->settings;

	if (entry->instance->mode != OSNC_NAT64_STATEFUL)
		return;
	settings->value[OSNC_NAT64_SETTING_TRANSIT] = nat64_implicit_wants_transit(net, settings, entry->pool4);
	if (!(settings->strict_quotas & OSNC_NAT64_QUOTA_ADDRESS_PER_HOST))
		settings->value[OSNC_NAT64_SETTING_ADDRESS_PER_HOST] = nat64_implicit_is_wanted(entry);
}

bool nat64_implicit_is_outdated(struct net *net, const struct nat64_rules *rules)
{
	if (rules->mode != OSNC_NAT64_STATEFUL)
		return false;
	return rules->transit != nat64_implicit_wants_transit(net, &rules->settings, rules->configured_pool4);
}

bool nat64_implicit_leaves_transit(const struct nat64_draft_entry *entry)
{
	const struct nat64_settings *settings = &entry->settings;

	if (!entry->was_transit || settings->value[OSNC_NAT64_SETTING_TRANSIT])
		return false;
	/* The IPv4 rules see the packets of a device. */
	return settings->value[OSNC_NAT64_SETTING_HOOKS] && !(settings->strict_quotas & OSNC_NAT64_QUOTA_TRANSIT);
}

void nat64_implicit_log(const struct nat64_draft *draft)
{
	u32 i;

	for (i = 0; i < draft->count; i++)
		if (nat64_implicit_leaves_transit(draft->entry[i]))
			pr_warn_ratelimited("nat64: instance %s leaves transit mode and bypasses the IPv4 rules: %s\n",
					    draft->entry[i]->instance->name,
					    draft->refresh ? "the router has got an address of its pool4"
							   : "its new configuration needs transit=0");
}

static bool nat64_implicit_is_used_by(const struct nat64_draft_entry *entry, u32 first)
{
	const struct nat64_pool_line *line;

	if (!entry->pool4->count)
		return entry->implicit == first;
	for (line = entry->pool4->line; line < entry->pool4->line + entry->pool4->count; line++)
		if (line->first - first < NAT64_IMPLICIT_ADDRESSES || first - line->first < line->addresses)
			return true;
	return false;
}

static bool nat64_implicit_is_free(const struct nat64_draft *draft, const struct nat64_draft_entry *entry, u32 first)
{
	u32 i;

	for (i = 0; i < draft->count; i++)
		if (draft->entry[i] != entry && nat64_implicit_is_used_by(draft->entry[i], first))
			return false;
	return true;
}

/* Returns the pool's first address, or 0. */
static u32 nat64_implicit_choose(const struct nat64_draft *draft, const struct nat64_draft_entry *entry)
{
	u32 i;

	if (!nat64_implicit_is_wanted(entry))
		return 0;
	if (entry->implicit && nat64_implicit_is_free(draft, entry, entry->implicit))
		return entry->implicit;
	for (i = NAT64_IMPLICIT_FIRST; i < NAT64_IMPLICIT_FIRST + NAT64_IMPLICIT_POOLS; i++) {
		const u32 first = NAT64_IMPLICIT_RANGE + i % NAT64_IMPLICIT_POOLS * NAT64_IMPLICIT_ADDRESSES;

		if (nat64_implicit_is_free(draft, entry, first))
			return first;
	}
	return 0;
}

struct nat64_pool4 *nat64_implicit_pool4(const struct nat64_draft *draft, struct nat64_draft_entry *entry)
{
	struct nat64_pool4 *pool4 = nat64_pool4_alloc(1);

	entry->implicit = nat64_implicit_choose(draft, entry);
	if (pool4 && entry->implicit)
		pool4->line[pool4->count++] = (struct nat64_pool_line){
			.first = entry->implicit,
			.addresses = NAT64_IMPLICIT_ADDRESSES,
			.first_port = 1024,
			.last_port = 65535,
		};
	return pool4;
}
