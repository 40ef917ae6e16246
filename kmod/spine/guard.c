// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/guard.h"

#include <linux/slab.h>
#include <net/netlink.h>

#include "kmod/spine/unbounded.h"

/* Returns new classes or an error, and NULL without @attribute. */
static struct spine_matches *spine_matches_read(const struct nlattr *attribute, struct netlink_ext_ack *extack)
{
	struct spine_matches *matches;
	u32 i;

	if (!attribute)
		return NULL;
	if (nla_len(attribute) % sizeof(*matches->match) || nla_len(attribute) > sizeof(matches->match)) {
		NL_SET_ERR_MSG_ATTR(extack, attribute, "match: expected up to 16 struct osnc_spine_match");
		return ERR_PTR(-EINVAL);
	}
	matches = kmalloc(sizeof(*matches), GFP_KERNEL);
	if (!matches)
		return ERR_PTR(-ENOMEM);
	matches->count = nla_memcpy(matches->match, attribute, sizeof(matches->match)) / sizeof(*matches->match);
	for (i = 0; i < matches->count; i++) {
		if (spine_match_is_valid(&matches->match[i]))
			continue;
		NL_SET_ERR_MSG_ATTR(extack, attribute, "match: invalid IP version, prefix length or port range");
		kfree(matches);
		return ERR_PTR(-EINVAL);
	}
	return matches;
}

int spine_guard_init(struct spine_extension *extension, struct nlattr **attrs, struct netlink_ext_ack *extack)
{
	struct spine_matches *matches = spine_matches_read(attrs[OSNC_SPINE_ATTR_MATCH], extack);

	if (IS_ERR(matches))
		return PTR_ERR(matches);
	extension->match = matches;
	matches = spine_matches_read(attrs[OSNC_SPINE_ATTR_CONFINE], extack);
	if (IS_ERR(matches))
		return PTR_ERR(matches);
	RCU_INIT_POINTER(extension->confine, matches);
	return 0;
}

int spine_guard_confine(struct spine_extension *extension, const struct nlattr *attribute,
			struct netlink_ext_ack *extack)
{
	struct spine_matches *matches = spine_matches_read(attribute, extack);
	u32 i;

	if (IS_ERR(matches))
		return PTR_ERR(matches);
	matches = rcu_replace_pointer(extension->confine, matches, lockdep_is_held(&spine_lock));
	for (i = 0; i < extension->handlers; i++)
		WRITE_ONCE(extension->handler[i].guarded, true);
	spine_set_bar(spine_device_current(extension->device));
	synchronize_net();
	kfree(matches);
	return 0;
}

static int spine_matches_put(struct sk_buff *message, int type, const struct spine_matches *matches)
{
	return matches ? nla_put(message, type, matches->count * sizeof(*matches->match), matches->match) : 0;
}

int spine_guard_put(struct sk_buff *message, const struct spine_extension *extension)
{
	const struct spine_matches *confine =
		rcu_dereference_protected(extension->confine, lockdep_is_held(&spine_lock));

	return spine_matches_put(message, OSNC_SPINE_ATTR_MATCH, extension->match)
		       ?: spine_matches_put(message, OSNC_SPINE_ATTR_CONFINE, confine);
}

void spine_guard_scrub(struct xdp_buff *packet)
{
	u8 *start = packet->data_hard_start + sizeof(struct xdp_frame);
	u8 *end = min(packet->data, packet->data_meta);

	if (start < end)
		memset(start, 0, end - start);
}

static noinline u32 spine_guard_run_hidden(struct spine_frame *frame, const struct spine_handler *handler,
					   struct xdp_buff *packet)
{
	struct spine_metadata metadata __uninitialized;
	u32 verdict;

	spine_metadata_hide(packet, &metadata);
	verdict = spine_guard_run(frame, handler, packet);
	if (verdict != OSNC_SPINE_PASS || spine_metadata_restore(packet, &metadata))
		return verdict;
	spine_extension_count(handler->extension, ESCAPED, 1);
	return OSNC_SPINE_CONSUME;
}

u32 spine_guard_run(struct spine_frame *frame, const struct spine_handler *handler, struct xdp_buff *packet)
{
	struct spine_extension *extension = handler->extension;
	const struct spine_matches *confine = rcu_dereference_bh(extension->confine);
	struct spine_flow flow;
	u32 verdict;

	spine_flow_parse(&flow, packet->data, packet->data_end - packet->data, SPINE_DESTINATION);
	if ((extension->match && !spine_matches_may_accept(extension->match, &flow)) ||
	    (confine && !spine_matches_accept(confine, &flow)))
		return OSNC_SPINE_PASS;
	if (unlikely(spine_metadata_exists(packet)) && extension->owner)
		return spine_guard_run_hidden(frame, handler, packet);
	if (handler->scrubs)
		spine_guard_scrub(packet);
	verdict = spine_run(frame, handler, packet);
	if (!confine || verdict == OSNC_SPINE_CONSUME)
		return verdict;
	/* Otherwise the extension could forge packets to other services of the host, or answer in their name. */
	spine_flow_parse(&flow, packet->data, packet->data_end - packet->data,
			 verdict == OSNC_SPINE_REPLY ? SPINE_SOURCE : SPINE_DESTINATION);
	if (spine_matches_accept(confine, &flow))
		return verdict;
	spine_extension_count(extension, ESCAPED, 1);
	return OSNC_SPINE_CONSUME;
}
