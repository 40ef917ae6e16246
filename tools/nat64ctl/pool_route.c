// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/pool_route.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/entries.h"
#include "tools/nat64ctl/fib.h"
#include "tools/nat64ctl/pool_nat.h"

#define POOL_ROUTE_METRIC 6464 /* yields to a route of the administrator's */

static int pool_routes_collect_instance(uint8_t command, struct nlattr **attrs, void *arg)
{
	char name[OSNC_NAT64_NAME_MAX] = "";

	if (!instance_setting(attrs, OSNC_NAT64_SETTING_TRANSIT))
		return 0;
	nla_strlcpy(name, attrs[OSNC_NAT64_ATTR_INSTANCE_NAME], sizeof(name));
	return keel_buffer_append(arg, name, sizeof(name));
}

static int pool_routes_read(struct keel_netlink *kernel, struct entries *pool4, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	int ret = keel_netlink_ask(kernel, keel_netlink_message(kernel, OSNC_NAT64_CMD_INSTANCE_GET, NLM_F_DUMP),
				   OSNC_NAT64_ATTR_MAX, pool_routes_collect_instance, &names, error);

	for (size_t at = 0; !ret && at < names.len; at += OSNC_NAT64_NAME_MAX)
		ret = entries_read_pool4(kernel, (const char *)names.data + at, pool4, error);
	return ret;
}

static struct fib_route pool_route_of(const struct entry *entry)
{
	return (struct fib_route){
		.family = AF_INET,
		.length = entry->pool4.prefix.length,
		.metric = POOL_ROUTE_METRIC,
		.device = FIB_LOOPBACK,
		.destination.s6_addr32 = { entry->pool4.prefix.address.s_addr },
	};
}

static bool pool_routes_contain(const struct entries *pool4, const struct fib_route *route)
{
	for (size_t i = 0; i < pool4->count; i++) {
		const struct fib_route other = pool_route_of(&pool4->entry[i]);

		if (fib_route_collides(&other, route))
			return true;
	}
	return false;
}

static int pool_routes_change(struct nl_sock *socket, const struct entries *old, const struct entries *active)
{
	for (size_t i = 0; i < active->count; i++) {
		const struct fib_route route = pool_route_of(&active->entry[i]);
		const int ret = fib_add(socket, &route, NLM_F_EXCL, NULL);

		/* The loopback device is down where a file is tried in an empty namespace. check notes a missing route. */
		if (ret && ret != -EEXIST && ret != -ENETDOWN)
			return ret;
	}
	for (size_t i = 0; i < old->count; i++) {
		const struct fib_route route = pool_route_of(&old->entry[i]);
		int ret;

		if (pool_routes_contain(active, &route))
			continue;
		ret = fib_remove(socket, &route, NULL);
		if (ret && ret != -ESRCH)
			return ret;
	}
	return 0;
}

static int pool_routes_update(struct keel_netlink *kernel, const struct entries *old, struct keel_buffer *error)
{
	struct entries active = { 0 };
	int ret = pool_routes_read(kernel, &active, error);

	if (!ret && (old->count || active.count)) {
		struct nl_sock *socket = keel_rtnetlink_open();

		ret = -ENOMEM;
		if (socket)
			ret = pool_routes_change(socket, old, &active);
		nl_socket_free(socket);
		pool_nat_update(old, &active);
	}
	free(active.entry);
	return ret;
}

int pool_routes_run(const struct command *command, struct keel_netlink *kernel, const struct given *given,
		    char **operands, int n, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	struct entries old = { 0 };
	int ret, routed;

	/* If the configuration cannot be read, the command reports the cause. */
	pool_routes_read(kernel, &old, &ignored);
	ret = command->run(kernel, given, operands, n, error);
	/* A load can fail after its commit. */
	routed = pool_routes_update(kernel, &old, &ignored);
	free(old.entry);
	if (ret || !routed)
		return ret;
	keel_buffer_printf(error, "the change is active, but the routes to pool4 cannot be updated: %s",
			   strerror(-routed));
	return routed;
}
