// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/gauge.h"

#include <errno.h>
#include <stdio.h>

#include "tools/lib/keel/cleanup.h"

static const struct {
	const char *name, *help;
} gauges[OSNC_NAT64_USAGE_MAX + 1] = {
	[OSNC_NAT64_USAGE_SESSIONS] = { "sessions", "sessions in the table" },
	[OSNC_NAT64_USAGE_MAX_SESSIONS] = { "max_sessions", "capacity of the session table" },
	[OSNC_NAT64_USAGE_BIB_ENTRIES] = { "bib_entries", "BIB entries, each of which holds one port" },
	[OSNC_NAT64_USAGE_SUBSCRIBERS] = { "subscribers", "subscribers with port blocks or BIB entries" },
	[OSNC_NAT64_USAGE_ASSIGNED_BLOCKS] = { "assigned_blocks", "port blocks that subscribers hold" },
	[OSNC_NAT64_USAGE_POOL_BLOCKS] = { "pool_blocks", "port blocks in the pool" },
};

/* The format wants all samples of a metric together, so each gauge collects its lines. */
static int gauge_collect(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct nlattr *usage[OSNC_NAT64_USAGE_MAX + 1] = { NULL };
	struct keel_buffer *samples = arg;

	if (!attrs[OSNC_NAT64_ATTR_USAGE])
		return 0;
	if (nla_parse_nested(usage, OSNC_NAT64_USAGE_MAX, attrs[OSNC_NAT64_ATTR_USAGE], NULL))
		return -EBADMSG;
	for (int type = 1; type <= OSNC_NAT64_USAGE_MAX; type++)
		if (usage[type])
			keel_buffer_printf(&samples[type], "osnc_nat64_%s{instance=\"%s\"} %u\n", gauges[type].name,
					   nla_get_string(attrs[OSNC_NAT64_ATTR_INSTANCE_NAME]),
					   nla_get_u32(usage[type]));
	return 0;
}

int gauge_print(struct keel_netlink *kernel, const char *instance, struct keel_buffer *error)
{
	struct keel_buffer samples[OSNC_NAT64_USAGE_MAX + 1] = { 0 };
	int ret = keel_netlink_ask(kernel, instance_message(kernel, OSNC_NAT64_CMD_INSTANCE_GET, NLM_F_DUMP, instance),
				   OSNC_NAT64_ATTR_MAX, gauge_collect, samples, error);

	for (int type = 1; type <= OSNC_NAT64_USAGE_MAX; type++) {
		const char *name = gauges[type].name, *lines = keel_buffer_text(&samples[type]);

		if (!ret && (!lines || samples[type].failed))
			ret = -ENOMEM;
		if (!ret && samples[type].len)
			printf("# HELP osnc_nat64_%s %s\n# TYPE osnc_nat64_%s gauge\n%s", name, gauges[type].help, name,
			       lines);
		keel_buffer_free(&samples[type]);
	}
	return ret;
}
