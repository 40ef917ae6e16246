// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/router.h"

#include <errno.h>
#include <linux/fib_rules.h>
#include <linux/membarrier.h>
#include <linux/neighbour.h>
#include <linux/netconf.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "daemons/spined/route/message.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/rtnetlink.h"

#define ROUTES 131072
#define HEARD_OCTETS (8 << 20) /* of news that may wait */
#define SOON_MS 50             /* several things change at once: then all is read once */
#define LATER_MS 2000          /* what is in doubt, and had no room */
#define USED_BEATS 5           /* of a second: then neighbours in use are asked for */

struct router_service {
	struct router *router; /* the extension's memory */
	struct router_block *block;
	struct route_mirror mirror;
	struct route_host host;
	struct keel_arena arena;
	struct nl_sock *questions, *news;
	struct event *heard, *again, *beat;
};

static int take(struct nl_msg *message, void *arg)
{
	struct router_service *router = arg;
	const struct nlmsghdr *header = nlmsg_hdr(message);

	if (!route_message(&router->mirror, header) || !route_host_message(&router->host, &router->mirror, header))
		return NL_STOP;
	return NL_OK;
}

/* What packets may still be looking at is used again when they have gone: every processor has been elsewhere then. */
static void settle(struct router_service *router)
{
	while (route_mirror_settles(&router->mirror)) {
		if (syscall(SYS_membarrier, MEMBARRIER_CMD_GLOBAL, 0, 0))
			return; /* not on this kernel: it waits for ever, and other memory is used */
		route_mirror_settle(&router->mirror);
	}
}

static void publish(struct router_service *router)
{
	const struct router_self self = route_host_self(&router->host, &router->mirror);
	struct router_self *now = &router->router->self;

	/* octet by octet: a frame that meets half of an address is the host's */
	memcpy(now->hardware, self.hardware, sizeof(now->hardware));
	memcpy(now->loose, self.loose, sizeof(now->loose));
	memcpy(now->yield, self.yield, sizeof(now->yield));
	atomic_thread_fence(memory_order_release); /* the features to look for come before the switch */
	memcpy(now->on, self.on, sizeof(now->on));
}

static int ask(struct router_service *router, int type, const void *header, size_t size, struct keel_buffer *error)
{
	return keel_rtnetlink_ask(router->questions, keel_rtnetlink_message(type, NLM_F_DUMP, header, size), take,
				  router, error);
}

static void later(struct router_service *router, unsigned int milliseconds)
{
	const struct timeval wait = { milliseconds / 1000, milliseconds % 1000 * 1000 };

	if (!event_pending(router->again, EV_TIMEOUT, NULL))
		event_add(router->again, &wait);
}

/* Packets find the old or the new meanwhile, as with any other change. */
static int read_all(struct router_service *router, struct keel_buffer *error)
{
	static const uint8_t families[] = { AF_INET, AF_INET6 };
	const struct ifinfomsg link = { .ifi_family = AF_UNSPEC };
	int ret;

	route_host_begin(&router->host);
	route_mirror_read_begin(&router->mirror);
	ret = ask(router, RTM_GETLINK, &link, sizeof(link), error);
	for (size_t i = 0; i < sizeof(families) && !ret; i++) {
		const struct netconfmsg settings = { .ncm_family = families[i] };
		const struct fib_rule_hdr rule = { .family = families[i] };
		const struct ndmsg neighbour = { .ndm_family = families[i] };
		const struct rtmsg route = { .rtm_family = families[i] };

		ret = ask(router, RTM_GETNETCONF, &settings, sizeof(settings), error);
		if (!ret)
			ret = ask(router, RTM_GETRULE, &rule, sizeof(rule), error);
		if (!ret)
			ret = ask(router, RTM_GETNEIGH, &neighbour, sizeof(neighbour), error);
		if (!ret)
			ret = ask(router, RTM_GETROUTE, &route, sizeof(route), error);
	}
	if (!ret)
		route_mirror_read_end(&router->mirror);
	settle(router);
	if (!ret)
		publish(router);
	if (ret || router->mirror.doubt || router->mirror.unplaced || router->mirror.unheld)
		later(router, LATER_MS);
	return ret;
}

static void on_again(evutil_socket_t fd, short what, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	struct router_service *router = arg;
	struct keel_buffer error;

	keel_buffer_init(&error, 0);
	if (read_all(router, &error))
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot read the kernel's routes", "why",
				 keel_buffer_text(&error), NULL);
	else if (router->mirror.unplaced || router->mirror.unheld)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "the routes exceed the router extension's capacity", NULL);
	keel_buffer_free(&error);
}

/* Routes and neighbours change one by one. Anything else is rare, and takes routes along that nobody tells of. */
static bool is_of_one(uint16_t type)
{
	return type == RTM_NEWROUTE || type == RTM_DELROUTE || type == RTM_NEWNEIGH || type == RTM_DELNEIGH;
}

static void on_heard(evutil_socket_t fd, short what, void *arg)
{
	static _Alignas(struct nlmsghdr) char news[65536];
	struct router_service *router = arg;
	bool all = false;
	ssize_t n;

	/* not for ever: what is read must settle some time */
	for (int i = 0; i < 1024; i++) {
		n = recv(fd, news, sizeof(news), MSG_DONTWAIT | MSG_TRUNC);
		if (n < 0 && errno == EINTR)
			continue;
		all |= n > (ssize_t)sizeof(news) || (n < 0 && errno == ENOBUFS);
		if (n < 0 || n > (ssize_t)sizeof(news))
			break;
		for (const struct nlmsghdr *one = (const void *)news; NLMSG_OK(one, n); one = NLMSG_NEXT(one, n))
			all |= !is_of_one(one->nlmsg_type) || !route_message(&router->mirror, one);
	}
	settle(router);
	publish(router);
	if (all || router->mirror.doubt)
		later(router, SOON_MS);
}

/*
 * The host does not see that a neighbour is in use, and would never ask again whether it is there, nor whether its address is another one. Not of those that are
 * permanent: the kernel takes NTF_USE as the end of that.
 */
static void ask_used(struct router_service *router)
{
	uint32_t number = 0;

	while ((number = route_mirror_used(&router->mirror, number)) != ROUTE_POOL_NONE) {
		const struct route_neighbour *one = &router->mirror.neighbour[number++];
		const struct ndmsg header = { .ndm_family = one->family == ROUTER_IPV4 ? AF_INET : AF_INET6,
					      .ndm_ifindex = (int)one->device,
					      .ndm_flags = NTF_USE };
		struct nl_msg *message = keel_rtnetlink_message(RTM_NEWNEIGH, NLM_F_REPLACE, &header, sizeof(header));

		if (message && nla_put(message, NDA_DST, one->family == ROUTER_IPV4 ? 4 : 16, one->address)) {
			nlmsg_free(message);
			continue;
		}
		/* it may have gone this moment */
		keel_rtnetlink_ask(router->questions, message, NULL, NULL, NULL);
	}
}

static void on_beat(evutil_socket_t fd, short what, void *arg)
{
	struct router_service *router = arg;

	if (++router->router->pulse.beat % USED_BEATS == 0)
		ask_used(router);
}

void router_set_yield(struct router_service *router, struct route_yield yield)
{
	const bool ports_changed = yield.ports != router->host.yield.ports;

	router->host.yield = yield;
	if (ports_changed)
		on_again(-1, 0, router); /* ports open and close as their links are read */
	else
		publish(router);
}

const char *router_obstacle(const struct router_service *router, uint32_t family)
{
	return route_host_obstacle(&router->host, &router->mirror, family);
}

/* ---- the beginning and the end -------------------------------------------------------------------------------------------------------- */

static int open_news(struct router_service *router)
{
	static const int groups[] = { RTNLGRP_LINK,       RTNLGRP_NEIGH,        RTNLGRP_IPV4_IFADDR,
				      RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV6_ROUTE,   RTNLGRP_IPV4_RULE,
				      RTNLGRP_IPV6_RULE,  RTNLGRP_IPV4_NETCONF, RTNLGRP_IPV6_NETCONF,
				      RTNLGRP_NEXTHOP };
	const int size = HEARD_OCTETS;
	int ret = 0;

	router->questions = keel_rtnetlink_open();
	router->news = keel_rtnetlink_open();
	if (!router->questions || !router->news)
		return -ENOMEM;
	for (size_t i = 0; i < sizeof(groups) / sizeof(groups[0]) && !ret; i++)
		ret = nl_socket_add_membership(router->news, groups[i]);
	if (ret)
		return -EIO;
	if (setsockopt(nl_socket_get_fd(router->news), SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)))
		return -errno;
	return 0;
}

static int map_memory(struct router_service *router, int data, int blocks)
{
	void *memory = mmap(NULL, sizeof(struct router), PROT_READ | PROT_WRITE, MAP_SHARED, data, 0);

	if (memory == MAP_FAILED)
		return -errno;
	router->router = memory;
	memory = mmap(NULL, ROUTER_BLOCKS * sizeof(struct router_block), PROT_READ | PROT_WRITE, MAP_SHARED, blocks, 0);
	if (memory == MAP_FAILED)
		return -errno;
	router->block = memory;
	return 0;
}

static int begin(struct router_service *router, struct event_base *base)
{
	const struct timeval period = { 1, 0 };
	struct route_memory memory = { .root = router->router->root[0],
				       .block = router->block->entry,
				       .blocks = ROUTER_BLOCKS,
				       .hop = router->router->hop,
				       .hops = ROUTER_HOPS,
				       .routes = ROUTES };
	int ret;

	/* an earlier daemon's tables are not known here: the host has the packets until all is read */
	memset(&router->router->self, 0, sizeof(router->router->self));
	syscall(SYS_membarrier, MEMBARRIER_CMD_GLOBAL, 0, 0);
	if (getrandom(&memory.seed, sizeof(memory.seed), 0) != sizeof(memory.seed))
		return -EIO;
	ret = route_mirror_begin(&router->mirror, &memory, &router->arena);
	if (!ret)
		ret = open_news(router);
	if (ret)
		return ret;
	router->heard = event_new(base, nl_socket_get_fd(router->news), EV_READ | EV_PERSIST, on_heard, router);
	router->again = event_new(base, -1, 0, on_again, router);
	router->beat = event_new(base, -1, EV_PERSIST, on_beat, router);
	if (!router->heard || !router->again || !router->beat || event_add(router->heard, NULL) ||
	    event_add(router->beat, &period))
		return -ENOMEM;
	return 0;
}

int router_start(struct event_base *base, int data, int blocks, uint32_t device, const struct route_port *port,
		 size_t ports, struct route_yield yield, struct router_service **out, struct keel_buffer *error)
{
	struct router_service *router = calloc(1, sizeof(*router));
	int ret;

	if (!router)
		return -ENOMEM;
	keel_arena_init(&router->arena, 0);
	router->host.device = device;
	router->host.yield = yield;
	router->host.ports = (uint32_t)(ports < ROUTE_LINKS ? ports : ROUTE_LINKS);
	memcpy(router->host.port, port, router->host.ports * sizeof(*port));
	ret = map_memory(router, data, blocks);
	if (!ret)
		ret = begin(router, base);
	if (!ret)
		ret = read_all(router, error);
	if (!ret)
		router->router->pulse.beat++;
	if (ret)
		router_stop(&router);
	else
		*out = router;
	return ret;
}

void router_stop(struct router_service **out)
{
	struct router_service *router = *out;

	*out = NULL;
	if (!router)
		return;
	if (router->heard)
		event_free(router->heard);
	if (router->again)
		event_free(router->again);
	if (router->beat)
		event_free(router->beat);
	nl_socket_free(router->questions);
	nl_socket_free(router->news);
	if (router->router) {
		memset(&router->router->self, 0, sizeof(router->router->self));
		munmap(router->router, sizeof(*router->router));
	}
	if (router->block)
		munmap(router->block, ROUTER_BLOCKS * sizeof(*router->block));
	keel_arena_free(&router->arena);
	free(router);
}
