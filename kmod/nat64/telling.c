// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/telling.h"

#include <linux/mm.h>
#include <linux/minmax.h>
#include <linux/timekeeping.h>
#include <net/genetlink.h>

#include "kmod/nat64/listing.h"
#include "kmod/nat64/netlink.h"
#include "kmod/nat64/stateful.h"
#include "kmod/nat64/sync.h"

#define RING 1024 /* a power of two */
#define RINGS_MAX 16
#define CLOCK_STEP_MAX 100 /* nanoseconds; less than lies between an event and one that it causes on another CPU */
#define AT_ONCE 16         /* in one multicast */

/* Octets of an event: its number, kind and instance, and of the whole message */
#define EVENT_MAX (3 * NLA_ALIGN(NLA_HDRLEN + sizeof(u32)) + NLA_HDRLEN + OSNC_NAT64_NAME_MAX + NAT64_LISTING_MAX)
#define MESSAGE_MAX (NLMSG_HDRLEN + GENL_HDRLEN + EVENT_MAX)

struct nat64_event_ring {
	spinlock_t lock ____cacheline_aligned;
	u32 head;                       /* under lock; head - tail events wait */
	u32 tail ____cacheline_aligned; /* written under nat64_telling.sending, with release */
	u32 visible;                    /* under sending: head when the horizon was set */
	struct {
		u64 time;
		struct nat64_event event;
	} slot[RING] ____cacheline_aligned;
};

static bool is_of(const struct nat64_stateful *stateful, enum nat64_group group, const struct nat64_event *event)
{
	if (group == NAT64_GROUP_EVENTS)
		return !(event->sync & NAT64_SYNC_UPDATE);
	if (group == NAT64_GROUP_BLOCKS)
		return event->type == NAT64_EVENT_BLOCK || event->fixed;
	return READ_ONCE(stateful->failover) && !(event->sync & NAT64_SYNC_REPLICA) && nat64_sync_carries(event);
}

static bool is_heard(const struct nat64_stateful *stateful, enum nat64_group group)
{
	return genl_has_listeners(&nat64_family, stateful->nn->net, group);
}

static void put_event(struct sk_buff *message, const struct nat64_stateful *stateful, u32 sequence,
		      const struct nat64_event *event)
{
	static const u8 kinds[][2] = {
		[NAT64_EVENT_BLOCK] = { OSNC_NAT64_EVENT_BLOCK_BEGUN, OSNC_NAT64_EVENT_BLOCK_ENDED },
		[NAT64_EVENT_BIB] = { OSNC_NAT64_EVENT_BIB_BEGUN, OSNC_NAT64_EVENT_BIB_ENDED },
		[NAT64_EVENT_SESSION] = { OSNC_NAT64_EVENT_SESSION_BEGUN, OSNC_NAT64_EVENT_SESSION_ENDED },
	};
	struct nat64_writer writer;
	void *header = NULL;

	if (skb_tailroom(message) >= MESSAGE_MAX)
		header = genlmsg_put(message, 0, 0, &nat64_family, 0, OSNC_NAT64_CMD_EVENT);
	if (!header)
		return; /* its number is used up: the gap tells */
	nat64_writer_begin(&writer, message);
	nat64_write_number(&writer, OSNC_NAT64_ATTR_EVENT, kinds[event->type][event->gone]);
	nat64_write_number(&writer, OSNC_NAT64_ATTR_SEQUENCE, sequence);
	nat64_write_string(&writer, OSNC_NAT64_ATTR_INSTANCE_NAME, stateful->instance->name);
	nat64_write_number(&writer, OSNC_NAT64_ATTR_INSTANCE_ID, stateful->instance->id);
	nat64_listing_write(&writer, event);
	nat64_writer_end(&writer);
	genlmsg_end(message, header);
}

/* Smaller than MESSAGE_MAX, for which the caller has made space. */
static void nat64_telling_put_record(struct sk_buff *message, const struct nat64_stateful *stateful,
				     const struct nat64_event *event)
{
	void *header = genlmsg_put(message, 0, 0, &nat64_family, 0, OSNC_NAT64_CMD_EVENT);
	struct nat64_writer writer;

	nat64_writer_begin(&writer, message);
	nat64_write_number(&writer, OSNC_NAT64_ATTR_EVENT, (u8)OSNC_NAT64_EVENT_SYNC);
	nat64_write_number(&writer, OSNC_NAT64_ATTR_INSTANCE_ID, stateful->instance->id);
	nat64_sync_encode(event, nat64_write_head(&writer, OSNC_NAT64_ATTR_SYNC_RECORDS,
						  sizeof(struct osnc_nat64_sync_record)));
	nat64_writer_end(&writer);
	genlmsg_end(message, header);
}

/* A number is used up for each group, whether there is memory or not: the gap tells. */
static void tell(struct nat64_stateful *stateful, const struct nat64_event *event, struct sk_buff **messages)
{
	enum nat64_group group;

	if (messages[NAT64_GROUP_SYNC] && is_of(stateful, NAT64_GROUP_SYNC, event))
		nat64_telling_put_record(messages[NAT64_GROUP_SYNC], stateful, event);
	for (group = 0; group < NAT64_GROUP_SYNC; group++) {
		u32 sequence;

		if (!is_of(stateful, group, event))
			continue;
		sequence = atomic_inc_return(&stateful->nn->sequence[group]);
		if (messages[group])
			put_event(messages[group], stateful, sequence, event);
	}
}

/* The ring with the oldest event up to the horizon, or NULL. */
static struct nat64_event_ring *nat64_telling_oldest(const struct nat64_telling *telling)
{
	struct nat64_event_ring *ring, *oldest = NULL;
	u64 time = telling->horizon;

	for (ring = telling->rings; ring < telling->rings + telling->ring_count; ring++) {
		if (ring->tail == ring->visible || ring->slot[ring->tail % RING].time > time)
			continue;
		oldest = ring;
		time = ring->slot[ring->tail % RING].time;
	}
	return oldest;
}

/* An event is stamped under its ring's lock, so none from before the new horizon can appear afterwards. */
static void nat64_telling_advance(struct nat64_telling *telling)
{
	struct nat64_event_ring *ring;

	telling->horizon = ktime_get_ns();
	for (ring = telling->rings; ring < telling->rings + telling->ring_count; ring++) {
		spin_lock(&ring->lock);
		ring->visible = ring->head;
		spin_unlock(&ring->lock);
	}
}

/* The number of events for the next message, at most; 0 if none waits. */
static u32 nat64_telling_due(struct nat64_telling *telling)
{
	u32 count = 0, i;

	if (!nat64_telling_oldest(telling))
		nat64_telling_advance(telling);
	for (i = 0; i < telling->ring_count; i++)
		count += telling->rings[i].visible - telling->rings[i].tail;
	return min_t(u32, count, AT_ONCE);
}

/* Sends some of those that wait. False: none does. */
static bool tell_some(struct nat64_stateful *stateful)
{
	struct nat64_telling *telling = &stateful->telling;
	struct sk_buff *messages[NAT64_GROUPS];
	enum nat64_group group;
	u32 count, i;

	spin_lock_bh(&telling->sending);
	count = nat64_telling_due(telling);
	for (group = 0; count && group < NAT64_GROUPS; group++)
		messages[group] = is_heard(stateful, group) ? nlmsg_new(count * MESSAGE_MAX, GFP_ATOMIC | __GFP_NOWARN)
							    : NULL;
	if (count && !messages[NAT64_GROUP_SYNC] && READ_ONCE(stateful->failover) &&
	    is_heard(stateful, NAT64_GROUP_SYNC))
		nat64_sync_report_loss(stateful->nn);
	for (i = 0; i < count; i++) {
		struct nat64_event_ring *ring = nat64_telling_oldest(telling);

		if (!ring)
			break;
		tell(stateful, &ring->slot[ring->tail % RING].event, messages);
		smp_store_release(&ring->tail, ring->tail + 1);
	}
	for (group = 0; count && group < NAT64_GROUPS; group++) {
		if (messages[group] && messages[group]->len)
			genlmsg_multicast_netns(&nat64_family, stateful->nn->net, messages[group], 0, group,
						GFP_ATOMIC);
		else
			nlmsg_free(messages[group]);
	}
	spin_unlock_bh(&telling->sending);
	return count;
}

static void work(struct work_struct *work)
{
	struct nat64_telling *telling = container_of(to_delayed_work(work), struct nat64_telling, work);
	struct nat64_stateful *stateful = container_of(telling, struct nat64_stateful, telling);

	while (tell_some(stateful))
		cond_resched();
}

int nat64_telling_begin(struct nat64_telling *telling)
{
	u32 i;

	/* A coarse clock cannot order the events of different CPUs. */
	telling->ring_count = ktime_get_resolution_ns() <= CLOCK_STEP_MAX ? min_t(u32, nr_cpu_ids, RINGS_MAX) : 1;
	telling->rings = kvcalloc(telling->ring_count, sizeof(*telling->rings), GFP_KERNEL_ACCOUNT);
	if (!telling->rings)
		return -ENOMEM;
	for (i = 0; i < telling->ring_count; i++)
		spin_lock_init(&telling->rings[i].lock);
	spin_lock_init(&telling->sending);
	INIT_DELAYED_WORK(&telling->work, work);
	return 0;
}

void nat64_telling_flush(struct nat64_telling *telling)
{
	cancel_delayed_work_sync(&telling->work);
	work(&telling->work.work);
}

void nat64_telling_end(struct nat64_telling *telling)
{
	kvfree(telling->rings);
	telling->rings = NULL;
}

void nat64_telling_event(struct nat64_stateful *stateful, const struct nat64_event *event)
{
	struct nat64_telling *telling = &stateful->telling;
	enum nat64_group group = 0;
	struct nat64_event_ring *ring;

	while (!is_of(stateful, group, event) || !is_heard(stateful, group))
		if (++group == NAT64_GROUPS)
			return;
	ring = &telling->rings[nat64_shard_index() % telling->ring_count];
	spin_lock_bh(&ring->lock);
	while (unlikely(ring->head - smp_load_acquire(&ring->tail) == RING)) {
		spin_unlock_bh(&ring->lock);
		tell_some(stateful);
		spin_lock_bh(&ring->lock);
	}
	if (telling->ring_count > 1)
		ring->slot[ring->head % RING].time = ktime_get_ns();
	ring->slot[ring->head % RING].event = *event;
	ring->head++;
	spin_unlock_bh(&ring->lock);
	/* A worker that has yet to start takes the ring's lock later, and sees this event. */
	if (!delayed_work_pending(&telling->work))
		queue_delayed_work(system_power_efficient_wq, &telling->work, 1);
}
