// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/sync.h"

#include <net/sock.h>

#include "kmod/compat/genl.h"
#include "kmod/nat64/attribute.h"
#include "kmod/nat64/netlink.h"
#include "kmod/nat64/stateful.h"

static_assert(NAT64_SYNC_REPLICA == OSNC_NAT64_SYNC_F_REPLICA && NAT64_SYNC_PACKET == OSNC_NAT64_SYNC_F_PACKET &&
	      NAT64_SYNC_STATIC == OSNC_NAT64_SYNC_F_STATIC);

#define NAT64_SYNC_WIRE_FLAGS (NAT64_SYNC_REPLICA | NAT64_SYNC_PACKET | NAT64_SYNC_STATIC)

void nat64_sync_encode(const struct nat64_event *event, struct osnc_nat64_sync_record *record)
{
	static const u8 types[][2] = {
		[NAT64_EVENT_BLOCK] = { OSNC_NAT64_SYNC_BLOCK, OSNC_NAT64_SYNC_BLOCK_END },
		[NAT64_EVENT_SESSION] = { OSNC_NAT64_SYNC_SESSION, OSNC_NAT64_SYNC_SESSION_END },
	};

	*record = (struct osnc_nat64_sync_record){
		.type = types[event->type][event->gone],
		.flags = event->sync & NAT64_SYNC_WIRE_FLAGS,
		.l4 = event->l4,
		.state = event->state,
		.lifetime = cpu_to_be32(event->left),
		.pool = event->pool,
		.remote = event->remote,
		.host_port = event->host_port,
		.pool_port = event->pool_port,
		.remote_port = event->remote_port,
	};
	memcpy(record->host, &event->host, sizeof(record->host));
}

/* Returns false for a record that no router produces. */
static bool nat64_sync_decode(const struct osnc_nat64_sync_record *record, struct nat64_event *event)
{
	const bool block = record->type == OSNC_NAT64_SYNC_BLOCK || record->type == OSNC_NAT64_SYNC_BLOCK_END;

	*event = (struct nat64_event){
		.type = block ? NAT64_EVENT_BLOCK : NAT64_EVENT_SESSION,
		.gone = record->type == OSNC_NAT64_SYNC_BLOCK_END || record->type == OSNC_NAT64_SYNC_SESSION_END,
		.sync = record->flags & NAT64_SYNC_WIRE_FLAGS,
		.l4 = record->l4,
		.state = record->state,
		.left = min_t(u32, be32_to_cpu(record->lifetime), NAT64_LIFETIME_MAX),
		.pool = record->pool,
		.remote = record->remote,
		.host_port = record->host_port,
		.pool_port = record->pool_port,
		.remote_port = record->remote_port,
	};
	memcpy(&event->host, record->host, sizeof(event->host));
	if (event->l4 >= NAT64_L4_COUNT)
		return false;
	if (record->type != OSNC_NAT64_SYNC_SESSION)
		return block || event->gone;
	if (event->l4 != NAT64_L4_TCP)
		return event->state == NAT64_STATE_ESTABLISHED;
	return event->state != NAT64_STATE_CLOSED && event->state < NAT64_STATE_COUNT;
}

void nat64_sync_report_loss(struct nat64_net *nn)
{
	genl_set_err(&nat64_family, nn->net, 0, NAT64_GROUP_SYNC, -ENOBUFS);
}

/* Returns the table of the named instance, or NULL with extack. Requires nn->lock. */
static struct nat64_stateful *nat64_sync_find(struct nat64_net *nn, struct nlattr *const *attrs,
					      struct netlink_ext_ack *extack)
{
	const char *name = nat64_attribute_name(attrs, extack);
	const struct nat64_entry *entry = name ? nat64_netlink_entry(nn, name, extack) : NULL;

	if (!entry)
		return NULL;
	if (!entry->instance->stateful || !entry->rules->policy.failover) {
		NL_SET_ERR_MSG(extack, "sync: the instance needs a pool4 and failover=first or failover=second");
		return NULL;
	}
	return entry->instance->stateful;
}

/* ---- SYNC_APPLY ------------------------------------------------------------------------------- */

static int nat64_sync_apply_record(struct nat64_stateful *stateful, const struct osnc_nat64_sync_record *record)
{
	const struct nat64_policy *policy = &stateful->rules->policy;
	const bool complete = record->flags & OSNC_NAT64_SYNC_F_COMPLETE;
	const u32 now = nat64_stateful_now();
	struct nat64_event event;

	switch (record->type) {
	case OSNC_NAT64_SYNC_BULK_BEGIN:
		nat64_table_bulk_begin(stateful->table, policy, complete, now);
		return 0;
	case OSNC_NAT64_SYNC_BULK_END:
		nat64_table_bulk_end(stateful->table, policy, complete, now);
		return 0;
	default:
		return nat64_sync_decode(record, &event) ? nat64_table_import(stateful->table, policy, &event, now)
							 : -EINVAL;
	}
}

static int nat64_sync_reply(struct genl_info *info, u32 conflicts, u32 rejected)
{
	struct sk_buff *message = genlmsg_new(2 * nla_total_size(sizeof(u32)), GFP_KERNEL);
	void *header;

	if (!message)
		return -ENOMEM;
	header = genlmsg_put_reply(message, info, &nat64_family, 0, OSNC_NAT64_CMD_SYNC_APPLY);
	if (!header || nla_put_u32(message, OSNC_NAT64_ATTR_SYNC_CONFLICTS, conflicts) ||
	    nla_put_u32(message, OSNC_NAT64_ATTR_SYNC_REJECTED, rejected)) {
		nlmsg_free(message);
		return -EMSGSIZE;
	}
	genlmsg_end(message, header);
	return genlmsg_reply(message, info);
}

int nat64_sync_apply(struct nat64_net *nn, struct genl_info *info)
{
	struct nat64_stateful *stateful = nat64_sync_find(nn, info->attrs, info->extack);
	const struct nlattr *attr = info->attrs[OSNC_NAT64_ATTR_SYNC_RECORDS];
	const struct osnc_nat64_sync_record *records;
	u32 conflicts = 0, rejected = 0, i;

	if (!stateful)
		return -ENOENT;
	if (!attr || nla_len(attr) % sizeof(*records)) {
		NL_SET_ERR_MSG(info->extack, "sync: the records are missing or truncated");
		return -EINVAL;
	}
	records = nla_data(attr);
	for (i = 0; i < nla_len(attr) / sizeof(*records); i++) {
		const int ret = nat64_sync_apply_record(stateful, &records[i]);

		conflicts += ret == -EEXIST;
		rejected += ret && ret != -EEXIST;
	}
	return nat64_sync_reply(info, conflicts, rejected);
}

/* ---- SYNC_GET --------------------------------------------------------------------------------- */

enum nat64_sync_stage { NAT64_DUMP_BEGIN, NAT64_DUMP_BLOCKS, NAT64_DUMP_SESSIONS, NAT64_DUMP_END, NAT64_DUMP_DONE };

/* Lives in cb->ctx. */
struct nat64_sync_position {
	struct nat64_cursor cursor;
	u32 instance_id;
	u8 stage; /* enum nat64_sync_stage */
	u8 flags; /* of the first and the last record */
};

struct nat64_sync_batch {
	struct sk_buff *message;
	u32 count;
};

/* Returns space for one more record, or NULL if the message is full. */
static struct osnc_nat64_sync_record *nat64_sync_batch_grow(struct nat64_sync_batch *batch)
{
	if (batch->count == OSNC_NAT64_SYNC_RECORDS_MAX ||
	    skb_tailroom(batch->message) < (int)sizeof(struct osnc_nat64_sync_record))
		return NULL;
	batch->count++;
	return skb_put_zero(batch->message, sizeof(struct osnc_nat64_sync_record));
}

static int nat64_sync_batch_add(void *context, const struct nat64_event *event)
{
	struct osnc_nat64_sync_record *record;

	if (!nat64_sync_carries(event) || (event->type == NAT64_EVENT_SESSION && event->state == NAT64_STATE_CLOSED))
		return 0;
	record = nat64_sync_batch_grow(context);
	if (record)
		nat64_sync_encode(event, record);
	return !record;
}

/* Returns true if the stage is finished, false if the batch is full. */
static bool nat64_sync_dump_stage(struct nat64_table *table, struct nat64_sync_position *position,
				  struct nat64_sync_batch *batch)
{
	struct osnc_nat64_sync_record *record;

	if (position->stage == NAT64_DUMP_BLOCKS || position->stage == NAT64_DUMP_SESSIONS)
		return !nat64_table_walk(table,
					 position->stage == NAT64_DUMP_BLOCKS ? NAT64_EVENT_BLOCK : NAT64_EVENT_SESSION,
					 nat64_stateful_now(), &position->cursor, nat64_sync_batch_add, batch);
	record = nat64_sync_batch_grow(batch);
	if (!record)
		return false;
	record->type = position->stage == NAT64_DUMP_BEGIN ? OSNC_NAT64_SYNC_BULK_BEGIN : OSNC_NAT64_SYNC_BULK_END;
	record->flags = position->flags;
	return true;
}

static int nat64_sync_dump_batch(struct sk_buff *message, struct netlink_callback *cb, struct nat64_stateful *stateful)
{
	struct nat64_sync_position *position = (struct nat64_sync_position *)cb->ctx;
	struct nat64_sync_batch batch = { .message = message };
	struct nlattr *records;
	void *header;

	BUILD_BUG_ON(sizeof(*position) > sizeof(cb->ctx));
	if (position->stage == NAT64_DUMP_BEGIN) {
		position->instance_id = stateful->instance->id;
		position->flags = nat64_table_complete(stateful->table) ? OSNC_NAT64_SYNC_F_COMPLETE : 0;
	}
	if (position->instance_id != stateful->instance->id) {
		NL_SET_ERR_MSG(cb->extack, "sync: the instance was replaced during the dump");
		return -ENOENT;
	}
	if (position->stage == NAT64_DUMP_DONE)
		return 0;
	header = genlmsg_put(message, NETLINK_CB(cb->skb).portid, cb->nlh->nlmsg_seq, &nat64_family, NLM_F_MULTI,
			     OSNC_NAT64_CMD_SYNC_GET);
	records = header ? nla_reserve(message, OSNC_NAT64_ATTR_SYNC_RECORDS, 0) : NULL;
	if (!records)
		return -EMSGSIZE;
	while (position->stage < NAT64_DUMP_DONE && nat64_sync_dump_stage(stateful->table, position, &batch)) {
		position->stage++;
		position->cursor = (struct nat64_cursor){ 0 };
	}
	nla_nest_end(message, records);
	genlmsg_end(message, header);
	return message->len;
}

int nat64_sync_dump(struct sk_buff *message, struct netlink_callback *cb)
{
	struct nat64_net *nn = nat64_net(sock_net(message->sk));
	struct nat64_stateful *stateful;
	int ret = -ENOENT;

	mutex_lock(&nn->lock);
	stateful = nat64_sync_find(nn, compat_genl_dump_attrs(cb), cb->extack);
	if (stateful)
		ret = nat64_sync_dump_batch(message, cb, stateful);
	mutex_unlock(&nn->lock);
	return ret;
}
