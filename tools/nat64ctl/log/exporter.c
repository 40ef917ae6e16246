// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * nat64ctl log export. The exporter remembers the port blocks and static BIB entries that it has announced. It can so
 * end those of a removed instance, which has no events for them, and repair the collector's view after a loss.
 */
#include <errno.h>
#include <linux/rtnetlink.h>
#include <search.h>
#include <stdlib.h>
#include <systemd/sd-daemon.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"
#include "tools/nat64ctl/arrival.h"
#include "tools/nat64ctl/link.h"
#include "tools/nat64ctl/log/collector.h"
#include "tools/nat64ctl/log/holding.h"

#define TICK_INTERVAL 1000 /* milliseconds */
#define BUFFER_KIB 8192

struct assignment {
	struct ipfix_event event; /* that announced it */
	bool listed;              /* by the current comparison with the module */
};

struct exporter {
	struct collector collector;
	struct keel_netlink requests; /* another socket than the one that listens */
	struct keel_buffer *error;
	struct arrival arrival;
	void *assignments;            /* a tsearch() tree */
	struct keel_buffer addresses; /* struct in_addr: the router's, once there has been a port forward */
	bool has_forwards;
	uint64_t ticked_at;
	uint32_t lost;    /* events, since the last tick */
	bool is_behind;   /* events were lost, so the assignments must be compared with the module's */
	bool has_overrun; /* since the event buffer was last empty */
};

static int assignment_compare(const void *left, const void *right)
{
	const struct ipfix_event *a = left, *b = right;

	if (a->instance != b->instance)
		return a->instance < b->instance ? -1 : 1;
	if (a->holding.id != b->holding.id)
		return a->holding.id < b->holding.id ? -1 : 1;
	if (a->holding.pool.s_addr != b->holding.pool.s_addr)
		return ntohl(a->holding.pool.s_addr) < ntohl(b->holding.pool.s_addr) ? -1 : 1;
	return (int)a->subject - (int)b->subject;
}

static struct assignment *assignment_find(struct exporter *exporter, const struct ipfix_event *event)
{
	struct assignment **found = tfind(event, &exporter->assignments, assignment_compare);

	return found ? *found : NULL;
}

/* An assignment may arrive twice: in a list and as an event. */
static int assignment_begin(struct exporter *exporter, const struct ipfix_event *event, bool listed)
{
	struct assignment *assignment = assignment_find(exporter, event);

	if (assignment) {
		assignment->listed = listed;
		return 0;
	}
	assignment = malloc(sizeof(*assignment));
	if (!assignment)
		return -ENOMEM;
	*assignment = (struct assignment){ *event, listed };
	if (!tsearch(assignment, &exporter->assignments, assignment_compare)) {
		free(assignment);
		return -ENOMEM;
	}
	collector_put(&exporter->collector, event);
	return 0;
}

static void assignment_end(struct exporter *exporter, struct assignment *assignment)
{
	tdelete(assignment, &exporter->assignments, assignment_compare);
	assignment->event.ended = true;
	assignment->event.time = keel_clock_ms(CLOCK_REALTIME);
	collector_put(&exporter->collector, &assignment->event);
	free(assignment);
}

/* Appends the addresses of an automatic pool to @addresses. Returns 0, or -errno with error. */
static int router_list_addresses(struct keel_buffer *addresses, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	struct nl_sock *socket = keel_rtnetlink_open();
	const int ret = socket ? link_address_list(socket, &list, error) : -ENOMEM;
	const struct link_address *all = (const void *)list.data;

	nl_socket_free(socket);
	for (size_t i = 0; i < list.len / sizeof(*all); i++)
		if (all[i].family == AF_INET && all[i].scope < RT_SCOPE_HOST &&
		    !IN_MULTICAST(ntohl(all[i].local.s6_addr32[0])))
			keel_buffer_append(addresses, &all[i].local, sizeof(struct in_addr));
	return addresses->failed ? -ENOMEM : ret;
}

/* Returns whether the router's addresses have changed. After a failure the old ones stay until the next tick. */
static bool exporter_read_addresses(struct exporter *exporter)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer read = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct keel_buffer old = exporter->addresses;
	const int ret = router_list_addresses(&read, &error);

	if (ret) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot read the addresses of the port forwards", "why",
				 error.len ? keel_buffer_text(&error) : strerror(-ret), NULL);
		return false;
	}
	if (read.len == old.len && (!read.len || !memcmp(read.data, old.data, read.len)))
		return false;
	exporter->addresses = read;
	read = old;
	return true;
}

static int exporter_assign_address(struct exporter *exporter, const struct ipfix_event *event, bool listed)
{
	struct assignment *assignment;

	if (!event->ended)
		return assignment_begin(exporter, event, listed);
	assignment = assignment_find(exporter, event);
	if (assignment)
		assignment_end(exporter, assignment);
	return 0;
}

/* Begins or ends an assignment. A port forward, whose address is 0, is one for each address of the router. */
static int exporter_assign(struct exporter *exporter, struct ipfix_event event, bool listed)
{
	int ret = 0;

	if (event.holding.pool.s_addr)
		return exporter_assign_address(exporter, &event, listed);
	if (!exporter->has_forwards)
		exporter_read_addresses(exporter);
	exporter->has_forwards = true;
	for (size_t at = 0; at < exporter->addresses.len && !ret; at += sizeof(event.holding.pool)) {
		memcpy(&event.holding.pool, exporter->addresses.data + at, sizeof(event.holding.pool));
		ret = exporter_assign_address(exporter, &event, listed);
	}
	return ret;
}

/* twalk() passes no argument, and musl lacks twalk_r(). */
static struct keel_buffer *collected;

static void assignment_collect(const void *node, VISIT order, int depth)
{
	if (order == postorder || order == leaf)
		keel_buffer_append(collected, node, sizeof(struct assignment *));
}

enum exporter_sweep { SWEEP_UNLISTED, SWEEP_INSTANCE, SWEEP_REPEAT };

/* Ends the assignments that the last list lacked, or those of an instance; or announces all again. */
static int exporter_sweep(struct exporter *exporter, enum exporter_sweep sweep, uint32_t instance)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	struct assignment **all;

	collected = &list;
	twalk(exporter->assignments, assignment_collect);
	collected = NULL;
	if (list.failed)
		return -ENOMEM;
	all = (struct assignment **)list.data;
	exporter->collector.paced = true;
	for (size_t i = 0; i < list.len / sizeof(struct assignment *); i++) {
		const bool ends = sweep == SWEEP_INSTANCE ? all[i]->event.instance == instance : !all[i]->listed;

		all[i]->listed = false;
		if (sweep == SWEEP_REPEAT)
			collector_put(&exporter->collector, &all[i]->event);
		else if (ends)
			assignment_end(exporter, all[i]);
	}
	exporter->collector.paced = false;
	return 0;
}

static int exporter_on_listed(struct record *record, void *exporter)
{
	const bool is_block = record->holding.protocol == RECORD_ANY_PROTOCOL;
	const struct ipfix_event event = { .subject = is_block ? IPFIX_BLOCK : IPFIX_BIB,
					   .time = keel_clock_ms(CLOCK_REALTIME),
					   .instance = record->instance,
					   .holding = record->holding };

	return exporter_assign(exporter, event, true);
}

static int exporter_compare(struct exporter *exporter)
{
	int ret;

	exporter->is_behind = false;
	exporter->collector.paced = true;
	ret = holding_list(&exporter->requests, exporter_on_listed, exporter, exporter->error);
	return ret ? ret : exporter_sweep(exporter, SWEEP_UNLISTED, 0);
}

static int exporter_tick(struct exporter *exporter)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	int ret = 0;

	if (exporter->lost) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "events were lost; raise --buffer", "count",
				 KEEL_N(exporter->lost), NULL);
		/* The gap in the sequence numbers tells the collector. */
		collector_flush(&exporter->collector);
		exporter->collector.message.sequence += exporter->lost;
		exporter->lost = 0;
		exporter->is_behind = true;
	}
	if (exporter->has_forwards && exporter_read_addresses(exporter))
		exporter->is_behind = true;
	if (exporter->is_behind)
		ret = exporter_compare(exporter);
	if (!ret && collector_tick(&exporter->collector))
		ret = exporter_sweep(exporter, SWEEP_REPEAT, 0);
	exporter->ticked_at = keel_clock_ms(CLOCK_MONOTONIC);
	return ret;
}

/* Returns false if the message is not about a block, a BIB entry or a session. */
static bool exporter_read(struct nlattr **attrs, struct ipfix_event *event, bool *is_assignment)
{
	const unsigned kind = nla_get_u8(attrs[OSNC_NAT64_ATTR_EVENT]);
	struct nlattr *binding[OSNC_NAT64_BINDING_MAX + 1];

	if (kind < OSNC_NAT64_EVENT_BLOCK_BEGUN || kind > OSNC_NAT64_EVENT_SESSION_ENDED ||
	    !holding_read(attrs, &event->holding) ||
	    nla_parse_nested(binding, OSNC_NAT64_BINDING_MAX, attrs[OSNC_NAT64_ATTR_BINDING], NULL))
		return false;
	/* The events are pairs, in the order of the subjects. */
	event->subject = (kind - OSNC_NAT64_EVENT_BLOCK_BEGUN) / 2;
	event->ended = (kind - OSNC_NAT64_EVENT_BLOCK_BEGUN) % 2;
	if (binding[OSNC_NAT64_BINDING_REMOTE])
		event->remote.s_addr = nla_get_u32(binding[OSNC_NAT64_BINDING_REMOTE]);
	if (binding[OSNC_NAT64_BINDING_REMOTE_PORT])
		event->remote_port = ntohs(nla_get_u16(binding[OSNC_NAT64_BINDING_REMOTE_PORT]));
	*is_assignment = event->subject == IPFIX_BLOCK ||
			 (event->subject == IPFIX_BIB && binding[OSNC_NAT64_BINDING_FIXED]);
	return true;
}

static int exporter_export(struct exporter *exporter, struct nlattr **attrs)
{
	struct ipfix_event event = { .time = keel_clock_ms(CLOCK_REALTIME),
				     .instance = nla_get_u32(attrs[OSNC_NAT64_ATTR_INSTANCE_ID]) };
	bool is_assignment;

	if (nla_get_u8(attrs[OSNC_NAT64_ATTR_EVENT]) == OSNC_NAT64_EVENT_INSTANCE_REMOVED)
		return exporter_sweep(exporter, SWEEP_INSTANCE, event.instance);
	if (!exporter_read(attrs, &event, &is_assignment))
		return 0;
	if (is_assignment)
		return exporter_assign(exporter, event, false);
	collector_put(&exporter->collector, &event);
	return 0;
}

static int exporter_on_event(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct exporter *exporter = arg;
	int ret = 0;

	if (command != OSNC_NAT64_CMD_EVENT || !attrs[OSNC_NAT64_ATTR_SEQUENCE] || !attrs[OSNC_NAT64_ATTR_EVENT])
		return 0;
	exporter->lost += arrival_note(&exporter->arrival, nla_get_u32(attrs[OSNC_NAT64_ATTR_SEQUENCE]));
	if (attrs[OSNC_NAT64_ATTR_INSTANCE_ID])
		ret = exporter_export(exporter, attrs);
	if (ret || keel_clock_ms(CLOCK_MONOTONIC) - exporter->ticked_at < TICK_INTERVAL)
		return ret;
	return exporter_tick(exporter);
}

/* The next event tells how many are missing, but there may be none for long. */
static int exporter_on_overrun(void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	struct exporter *exporter = arg;

	keel_log_limited(&limit, KEEL_LOG_WARNING, "the event buffer overflowed; raise --buffer", NULL);
	exporter->is_behind = exporter->has_overrun = true;
	return 0;
}

static int exporter_on_idle(void *arg)
{
	struct exporter *exporter = arg;

	exporter->lost += arrival_settle(&exporter->arrival);
	/* Events from before the overrun may have been read after the last comparison. */
	exporter->is_behind |= exporter->has_overrun;
	exporter->has_overrun = false;
	return exporter_tick(exporter);
}

static int exporter_on_joined(void *arg)
{
	struct exporter *exporter = arg;
	int ret;

	exporter->is_behind = true;
	ret = exporter_tick(exporter);
	if (ret)
		return ret;
	keel_log(KEEL_LOG_INFO, "exporting", "collector", exporter->collector.name, NULL);
	sd_notify(0, "READY=1");
	return 0;
}

int run_log_export(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error)
{
	struct exporter exporter = { .error = error };
	struct keel_netlink_listening listening = {
		.group = given->sessions ? OSNC_NAT64_GROUP_EVENTS : OSNC_NAT64_GROUP_BLOCKS,
		.attribute_max = OSNC_NAT64_ATTR_MAX,
		.room = listening_room(given, BUFFER_KIB),
		.quiet = TICK_INTERVAL,
		.answer = exporter_on_event,
		.joined = exporter_on_joined,
		.lost = exporter_on_overrun,
		.idle = exporter_on_idle,
		.arg = &exporter,
	};
	int ret = collector_init(&exporter.collector, operands[0], error);

	keel_log_open("nat64ctl");
	if (!ret)
		ret = keel_netlink_open(&exporter.requests, OSNC_NAT64_FAMILY, OSNC_NAT64_VERSION, error);
	if (!ret) {
		ret = listen_until_signal(kernel, &listening, error);
		keel_netlink_close(&exporter.requests);
	}
	/* The module is gone, and all assignments with it. */
	if (ret == -ENODEV)
		exporter_sweep(&exporter, SWEEP_UNLISTED, 0);
	collector_exit(&exporter.collector);
	keel_buffer_free(&exporter.addresses);
	tdestroy(exporter.assignments, free);
	return ret;
}
