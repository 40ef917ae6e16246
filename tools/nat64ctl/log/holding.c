// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/log/holding.h"

#include <errno.h>

#include "tools/lib/keel/cleanup.h"

#define LIST_TRIES 5 /* of a dump that a commit interrupts */

bool holding_read(struct nlattr **attrs, struct record_holding *out)
{
	struct nlattr *at[OSNC_NAT64_BINDING_MAX + 1];
	uint16_t count = 1;

	if (!attrs[OSNC_NAT64_ATTR_BINDING] ||
	    nla_parse_nested(at, OSNC_NAT64_BINDING_MAX, attrs[OSNC_NAT64_ATTR_BINDING], NULL) ||
	    !at[OSNC_NAT64_BINDING_HOST] || !at[OSNC_NAT64_BINDING_POOL] || !at[OSNC_NAT64_BINDING_POOL_PORT] ||
	    !at[OSNC_NAT64_BINDING_ID])
		return false;
	*out = (struct record_holding){ .id = nla_get_u64(at[OSNC_NAT64_BINDING_ID]),
					.length = 128,
					.protocol = RECORD_ANY_PROTOCOL,
					.first = ntohs(nla_get_u16(at[OSNC_NAT64_BINDING_POOL_PORT])) };
	nla_memcpy(&out->host, at[OSNC_NAT64_BINDING_HOST], sizeof(out->host));
	nla_memcpy(&out->pool, at[OSNC_NAT64_BINDING_POOL], sizeof(out->pool));
	if (at[OSNC_NAT64_BINDING_LENGTH])
		out->length = nla_get_u8(at[OSNC_NAT64_BINDING_LENGTH]);
	if (at[OSNC_NAT64_BINDING_PORTS])
		count = nla_get_u16(at[OSNC_NAT64_BINDING_PORTS]);
	if (at[OSNC_NAT64_BINDING_L4])
		out->protocol = nla_get_u8(at[OSNC_NAT64_BINDING_L4]);
	if (at[OSNC_NAT64_BINDING_HOST_PORT])
		out->host_port = ntohs(nla_get_u16(at[OSNC_NAT64_BINDING_HOST_PORT]));
	out->last = (uint16_t)(out->first + (count ? count - 1 : 0));
	return true;
}

/* Appends a struct record that names the instance, if it is stateful. */
static int holding_collect_instance(uint8_t command, struct nlattr **attrs, void *list)
{
	struct record record = { .kind = RECORD_HELD };

	if (!attrs[OSNC_NAT64_ATTR_INSTANCE_NAME] || !attrs[OSNC_NAT64_ATTR_INSTANCE_ID] ||
	    !attrs[OSNC_NAT64_ATTR_MODE] || nla_get_u8(attrs[OSNC_NAT64_ATTR_MODE]) != OSNC_NAT64_STATEFUL)
		return 0;
	record.instance = nla_get_u32(attrs[OSNC_NAT64_ATTR_INSTANCE_ID]);
	nla_strlcpy(record.name, attrs[OSNC_NAT64_ATTR_INSTANCE_NAME], sizeof(record.name));
	return keel_buffer_append(list, &record, sizeof(record));
}

struct holding_walk {
	struct record record;
	holding_visit_fn *visit;
	void *arg;
};

static int holding_visit(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct holding_walk *walk = arg;

	return holding_read(attrs, &walk->record.holding) ? walk->visit(&walk->record, walk->arg) : 0;
}

int holding_list(struct keel_netlink *kernel, holding_visit_fn *visit, void *arg, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer instances = { 0 };
	struct holding_walk walk = { .visit = visit, .arg = arg };
	int ret = -EAGAIN;

	for (int i = 0; i < LIST_TRIES && ret == -EAGAIN; i++) {
		keel_buffer_clear(&instances);
		keel_buffer_clear(error);
		ret = keel_netlink_ask(kernel, keel_netlink_message(kernel, OSNC_NAT64_CMD_INSTANCE_GET, NLM_F_DUMP),
				       OSNC_NAT64_ATTR_MAX, holding_collect_instance, &instances, error);
	}
	for (size_t at = 0; !ret && at < instances.len; at += sizeof(walk.record)) {
		memcpy(&walk.record, instances.data + at, sizeof(walk.record));
		ret = keel_netlink_ask(kernel,
				       instance_message(kernel, OSNC_NAT64_CMD_BLOCK_GET, NLM_F_DUMP, walk.record.name),
				       OSNC_NAT64_ATTR_MAX, holding_visit, &walk, error);
		/* The instance has no pool4 yet, or has been removed since. */
		if (ret == -ENOENT) {
			keel_buffer_clear(error);
			ret = 0;
		}
	}
	return ret;
}
