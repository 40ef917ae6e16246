// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/listing.h"

#include <net/sock.h>

#include "kmod/compat/genl.h"
#include "kmod/nat64/attribute.h"
#include "kmod/nat64/netlink.h"
#include "kmod/nat64/stateful.h"
#include "kmod/nat64/sync.h"

/* ---- objects into messages --------------------------------------------------------------------- */

static const char *state_name(u8 state)
{
	static const char *const names[] = {
#define X(name, string, text) [NAT64_STATE_##name] = string,
		NAT64_STATES(X)
#undef X
	};

	return names[state];
}

static void write_session(struct nat64_writer *writer, const struct nat64_event *event)
{
	nat64_write_number(writer, OSNC_NAT64_BINDING_REMOTE, event->remote);
	nat64_write_number(writer, OSNC_NAT64_BINDING_REMOTE_PORT, event->remote_port);
	nat64_write_string(writer, OSNC_NAT64_BINDING_STATE, state_name(event->state));
	nat64_write_number(writer, OSNC_NAT64_BINDING_LEFT, event->left);
	nat64_write_number(writer, OSNC_NAT64_BINDING_GENERATION, event->generation);
}

static void write_kind(struct nat64_writer *writer, const struct nat64_event *event)
{
	if (event->type == NAT64_EVENT_BLOCK) {
		nat64_write_number(writer, OSNC_NAT64_BINDING_LENGTH, event->bits);
		nat64_write_number(writer, OSNC_NAT64_BINDING_PORTS, event->ports);
		return;
	}
	nat64_write_number(writer, OSNC_NAT64_BINDING_L4, event->l4);
	nat64_write_number(writer, OSNC_NAT64_BINDING_HOST_PORT, event->host_port);
	if (event->type == NAT64_EVENT_SESSION) {
		write_session(writer, event);
		return;
	}
	nat64_write_number(writer, OSNC_NAT64_BINDING_SESSIONS, event->sessions);
	if (event->fixed)
		nat64_write_head(writer, OSNC_NAT64_BINDING_FIXED, 0);
}

void nat64_listing_write(struct nat64_writer *writer, const struct nat64_event *event)
{
	struct nlattr *nest = nat64_write_nest(writer, OSNC_NAT64_ATTR_BINDING);

	nat64_write_number(writer, OSNC_NAT64_BINDING_HOST, event->host);
	nat64_write_number(writer, OSNC_NAT64_BINDING_POOL, event->pool);
	nat64_write_number(writer, OSNC_NAT64_BINDING_POOL_PORT, event->pool_port);
	nat64_write_u64(writer, OSNC_NAT64_BINDING_ID, event->id, OSNC_NAT64_BINDING_PAD);
	write_kind(writer, event);
	nat64_write_nest_end(writer, nest);
}

int nat64_listing_put(struct sk_buff *message, const struct nat64_event *event)
{
	struct nat64_writer writer;

	if (skb_tailroom(message) < NAT64_LISTING_MAX)
		return -EMSGSIZE;
	nat64_writer_begin(&writer, message);
	nat64_listing_write(&writer, event);
	nat64_writer_end(&writer);
	return 0;
}

/* ---- by hand ----------------------------------------------------------------------------------- */

/* NULL with extack: no such instance, or it has no table. */
static struct nat64_stateful *table_of(struct nat64_net *nn, struct nlattr *const *attrs,
				       struct netlink_ext_ack *extack)
{
	const char *name = nat64_attribute_name(attrs, extack);
	const struct nat64_entry *entry = name ? nat64_netlink_entry(nn, name, extack) : NULL;

	if (entry && !entry->instance->stateful)
		NL_SET_ERR_MSG(extack, "the instance is stateless, or has no pool4 yet");
	return entry ? entry->instance->stateful : NULL;
}

static const struct nla_policy binding_policy[OSNC_NAT64_BINDING_MAX + 1] = {
	[OSNC_NAT64_BINDING_L4] = NLA_POLICY_MAX(NLA_U8, OSNC_NAT64_L4_ICMP),
	[OSNC_NAT64_BINDING_HOST] = NLA_POLICY_EXACT_LEN(sizeof(struct nat64_in6)),
	[OSNC_NAT64_BINDING_HOST_PORT] = { .type = NLA_U16 },
	[OSNC_NAT64_BINDING_POOL] = { .type = NLA_U32 },
	[OSNC_NAT64_BINDING_POOL_PORT] = { .type = NLA_U16 },
};

static int read_fixed(struct genl_info *info, struct nat64_fixed *fixed)
{
	struct nlattr *attrs[OSNC_NAT64_BINDING_MAX + 1], *nest = info->attrs[OSNC_NAT64_ATTR_BINDING];
	int ret = nest ? nla_parse_nested(attrs, OSNC_NAT64_BINDING_MAX, nest, binding_policy, info->extack) : -EINVAL,
	    i;

	if (ret)
		return ret;
	for (i = OSNC_NAT64_BINDING_L4; i <= OSNC_NAT64_BINDING_POOL_PORT; i++)
		if (!attrs[i]) {
			NL_SET_ERR_MSG(info->extack, "the BIB entry lacks a protocol, an address or a port");
			return -EINVAL;
		}
	fixed->l4 = nla_get_u8(attrs[OSNC_NAT64_BINDING_L4]);
	nla_memcpy(&fixed->host, attrs[OSNC_NAT64_BINDING_HOST], sizeof(fixed->host));
	fixed->host_port = nla_get_be16(attrs[OSNC_NAT64_BINDING_HOST_PORT]);
	fixed->pool = nla_get_be32(attrs[OSNC_NAT64_BINDING_POOL]);
	fixed->pool_port = nla_get_be16(attrs[OSNC_NAT64_BINDING_POOL_PORT]);
	return 0;
}

static int change_fixed(struct nat64_net *nn, struct genl_info *info, bool add)
{
	struct nat64_stateful *stateful = table_of(nn, info->attrs, info->extack);
	struct nat64_fixed fixed;
	int ret = stateful ? read_fixed(info, &fixed) : -ENOENT;

	if (ret)
		return ret;
	if (add && fixed.pool && stateful->rules->policy.automatic) {
		NL_SET_ERR_MSG(info->extack, "the instance has no pool4 yet: use 0.0.0.0 for the router's addresses");
		return -ENOENT;
	}
	mutex_lock(&stateful->lock);
	ret = (add ? nat64_table_fix : nat64_table_unfix)(stateful->table, &stateful->rules->policy, &fixed,
							  nat64_stateful_now());
	mutex_unlock(&stateful->lock);
	if (ret == -EEXIST)
		NL_SET_ERR_MSG(info->extack, "the IPv6 or IPv4 address and port are already mapped");
	else if (ret == -ENOENT && add)
		NL_SET_ERR_MSG(info->extack, "address and port are not in the pool4");
	else if (ret == -ENOENT)
		NL_SET_ERR_MSG(info->extack, "static BIB entry not found");
	else if (ret == -ENOSPC)
		NL_SET_ERR_MSG(info->extack, "max-sessions reached");
	return ret;
}

int nat64_listing_bib_add(struct nat64_net *nn, struct genl_info *info)
{
	return change_fixed(nn, info, true);
}

int nat64_listing_bib_remove(struct nat64_net *nn, struct genl_info *info)
{
	return change_fixed(nn, info, false);
}

int nat64_listing_flush(struct nat64_net *nn, struct genl_info *info)
{
	struct nat64_stateful *stateful = table_of(nn, info->attrs, info->extack);

	if (!stateful)
		return -ENOENT;
	mutex_lock(&stateful->lock);
	nat64_table_flush(stateful->table, &stateful->rules->policy, nat64_stateful_now());
	mutex_unlock(&stateful->lock);
	if (stateful->failover)
		nat64_sync_report_loss(nn);
	return 0;
}

/* ---- dumps ------------------------------------------------------------------------------------- */

/* What a dump keeps in cb->ctx: which instance it began with, and where it is. */
struct place {
	u32 id;
	u32 line; /* of a pool4; of blocks: 1: at the BIB entries by hand */
	struct nat64_cursor cursor;
};

static struct place *place_of(struct netlink_callback *cb)
{
	BUILD_BUG_ON(sizeof(struct place) > sizeof(cb->ctx));
	return (struct place *)cb->ctx;
}

struct dump {
	struct sk_buff *message;
	struct netlink_callback *cb;
	u8 command;
};

static void *begin(const struct dump *dump)
{
	return genlmsg_put(dump->message, NETLINK_CB(dump->cb->skb).portid, dump->cb->nlh->nlmsg_seq, &nat64_family,
			   NLM_F_MULTI, dump->command);
}

static int show_binding(void *context, const struct nat64_event *event)
{
	const struct dump *dump = context;
	void *header = begin(dump);

	if (!header)
		return 1;
	if (nat64_listing_put(dump->message, event)) {
		genlmsg_cancel(dump->message, header);
		return 1;
	}
	genlmsg_end(dump->message, header);
	return 0;
}

static int show_fixed(void *context, const struct nat64_event *event)
{
	return event->fixed ? show_binding(context, event) : 0;
}

static void walk_blocks(struct nat64_stateful *stateful, struct dump *dump, struct place *place)
{
	const u32 now = nat64_stateful_now();

	if (!place->line) {
		if (nat64_table_walk(stateful->table, NAT64_EVENT_BLOCK, now, &place->cursor, show_binding, dump))
			return;
		place->line = 1;
		place->cursor = (struct nat64_cursor){ 0 };
	}
	nat64_table_walk(stateful->table, NAT64_EVENT_BIB, now, &place->cursor, show_fixed, dump);
}

static int dump_table(struct sk_buff *message, struct netlink_callback *cb, u8 command, enum nat64_event_type type)
{
	struct nat64_net *nn = nat64_net(sock_net(message->sk));
	struct dump dump = { .message = message, .cb = cb, .command = command };
	struct place *place = place_of(cb);
	struct nat64_stateful *stateful;
	int ret = 0;

	mutex_lock(&nn->lock);
	stateful = table_of(nn, compat_genl_dump_attrs(cb), cb->extack);
	if (!stateful)
		ret = place->id ? 0 : -ENOENT; /* it went in between: the list ends here */
	else if (place->id && place->id != stateful->instance->id)
		; /* another of its name */
	else if (type == NAT64_EVENT_BLOCK)
		walk_blocks(stateful, &dump, place);
	else
		nat64_table_walk(stateful->table, type, nat64_stateful_now(), &place->cursor, show_binding, &dump);
	if (stateful)
		place->id = stateful->instance->id;
	mutex_unlock(&nn->lock);
	return ret ? ret : message->len;
}

int nat64_listing_blocks(struct sk_buff *message, struct netlink_callback *cb)
{
	return dump_table(message, cb, OSNC_NAT64_CMD_BLOCK_GET, NAT64_EVENT_BLOCK);
}

int nat64_listing_bibs(struct sk_buff *message, struct netlink_callback *cb)
{
	return dump_table(message, cb, OSNC_NAT64_CMD_BIB_GET, NAT64_EVENT_BIB);
}

int nat64_listing_sessions(struct sk_buff *message, struct netlink_callback *cb)
{
	return dump_table(message, cb, OSNC_NAT64_CMD_SESSION_GET, NAT64_EVENT_SESSION);
}

int nat64_listing_pool4(struct sk_buff *message, struct netlink_callback *cb)
{
	struct nat64_net *nn = nat64_net(sock_net(message->sk));
	const char *name = nat64_attribute_name(compat_genl_dump_attrs(cb), cb->extack);
	const struct dump dump = { .message = message, .cb = cb, .command = OSNC_NAT64_CMD_POOL4_GET };
	struct place *place = place_of(cb);
	const struct nat64_entry *entry;

	if (!name)
		return -EINVAL;
	mutex_lock(&nn->lock);
	entry = nat64_netlink_entry(nn, name, cb->extack);
	cb->seq = nn->generation + 1;
	/* The automatic pool is not listed. */
	for (; entry && !entry->rules->policy.automatic && place->line < entry->rules->pool4->count; place->line++) {
		void *header = begin(&dump);

		if (!header)
			break;
		genl_dump_check_consistent(cb, header);
		if (nat64_pool4_put_line(message, &entry->rules->pool4->line[place->line],
					 nat64_rules_have_implicit_pool4(entry->rules))) {
			genlmsg_cancel(message, header);
			break;
		}
		genlmsg_end(message, header);
	}
	mutex_unlock(&nn->lock);
	return entry || place->line ? message->len : -ENOENT;
}
