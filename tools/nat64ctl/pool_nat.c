// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/pool_nat.h"

#include <stdio.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/nft_run.h"

#define POOL_NAT_TABLE "table ip nat64-implicit"

/* Appends the prefixes of the implicit entries, separated by commas. */
static void pool_nat_list(const struct entries *pool4, struct keel_buffer *list)
{
	char text[PREFIX_TEXT];

	for (size_t i = 0; i < pool4->count; i++) {
		const struct prefix4 *prefix = &pool4->entry[i].pool4.prefix;

		if (pool4->entry[i].is_implicit)
			keel_buffer_printf(list, "%s%s", list->len ? ", " : "",
					   prefix4_show(&prefix->address, prefix->length, text));
	}
}

void pool_nat_update(const struct entries *old, const struct entries *active)
{
	KEEL_CLEANUP(keel_buffer_free)
	struct keel_buffer before = { 0 }, after = { 0 }, commands = { 0 }, error = { 0 };

	pool_nat_list(old, &before);
	pool_nat_list(active, &after);
	if (!before.len && !after.len)
		return;
	keel_buffer_puts(&commands, POOL_NAT_TABLE "; delete " POOL_NAT_TABLE "; ");
	/*
	 * The router's own source NAT comes first. Which interface is the uplink can change, so the rule names none. A
	 * packet whose source changed would no longer match its IPsec policy, and leave unencrypted.
	 */
	if (after.len)
		keel_buffer_printf(&commands,
				   POOL_NAT_TABLE
				   " { chain postrouting { type nat hook postrouting priority 110; "
				   "ip saddr { %s } ip daddr != { %s } rt ipsec missing masquerade; }; }",
				   keel_buffer_text(&after), keel_buffer_text(&after));
	if (after.failed || commands.failed || nft_run("--", keel_buffer_text(&commands), &error))
		fprintf(stderr, "nat64ctl: warning: the masquerading of the implicit pool4 is not updated: %s\n",
			error.len ? keel_buffer_text(&error) : "out of memory");
}
