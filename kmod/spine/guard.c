// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/guard.h"

#include <net/netlink.h>

int spine_guard_read(struct spine_matches *matches, const struct nlattr *attribute, struct netlink_ext_ack *extack)
{
	u32 i;

	if (!attribute)
		return 0;
	if (!nla_len(attribute) || nla_len(attribute) % sizeof(*matches->match) ||
	    nla_len(attribute) > sizeof(matches->match)) {
		NL_SET_ERR_MSG_ATTR(extack, attribute, "match: expected 1 to 16 struct osnc_spine_match");
		return -EINVAL;
	}
	matches->count = nla_memcpy(matches->match, attribute, sizeof(matches->match)) / sizeof(*matches->match);
	for (i = 0; i < matches->count; i++) {
		if (spine_match_is_valid(&matches->match[i]))
			continue;
		NL_SET_ERR_MSG_ATTR(extack, attribute, "match: invalid IP version, prefix length or port range");
		return -EINVAL;
	}
	return 0;
}

static int spine_matches_put(struct sk_buff *message, int type, const struct spine_matches *matches)
{
	return matches->count ? nla_put(message, type, matches->count * sizeof(*matches->match), matches->match) : 0;
}

int spine_guard_put(struct sk_buff *message, const struct spine_extension *extension)
{
	return spine_matches_put(message, OSNC_SPINE_ATTR_MATCH, &extension->match)
		       ?: spine_matches_put(message, OSNC_SPINE_ATTR_CONFINE, &extension->confine);
}

void spine_guard_scrub(struct xdp_buff *packet)
{
	u8 *start = packet->data_hard_start + sizeof(struct xdp_frame);
	u8 *end = min(packet->data, packet->data_meta);

	if (start < end)
		memset(start, 0, end - start);
}

u32 spine_guard_run(struct spine_frame *frame, const struct spine_handler *handler, struct xdp_buff *packet)
{
	struct spine_extension *extension = handler->extension;
	struct spine_flow flow;
	u32 verdict;

	spine_flow_parse(&flow, packet->data, packet->data_end - packet->data, SPINE_DESTINATION);
	if (!spine_matches_accept(&extension->match, &flow) || !spine_matches_accept(&extension->confine, &flow))
		return OSNC_SPINE_PASS;
	if (handler->scrubs)
		spine_guard_scrub(packet);
	verdict = spine_run(frame, handler, packet);
	if (!extension->confine.count || verdict == OSNC_SPINE_CONSUME)
		return verdict;
	/* Otherwise the extension could forge packets to other services of the host, or answer in their name. */
	spine_flow_parse(&flow, packet->data, packet->data_end - packet->data,
			 verdict == OSNC_SPINE_REPLY ? SPINE_SOURCE : SPINE_DESTINATION);
	if (spine_matches_accept(&extension->confine, &flow))
		return verdict;
	spine_extension_count(extension, ESCAPED, 1);
	return OSNC_SPINE_CONSUME;
}
