// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A receiver of lazy receiver processing: one ring, and one filter for each port. It also binds the ports, which keeps
 * other programs from them and gets the datagrams that the extension passes on.
 */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <linux/sock_diag.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>

#include "tools/lib/keel/clock.h"
#include "tools/spine-app/operand.h"

#define EVENTS_MAX 64

struct receiver {
	const struct options *options;
	struct app_address first;
	uint32_t ports;
	int *sockets; /* by port, from the first */
	int epoll;
	unsigned long long received;

	struct spine_region *region; /* NULL with --socket */
	struct lrp_ring *ring;
	struct spine_map *filters, *producers;
	struct lrp_filter filter;
	uint32_t tail;
};

static struct app_address receiver_get_address(const struct receiver *receiver, uint32_t index)
{
	return (struct app_address){ receiver->first.address, htons((uint16_t)(ntohs(receiver->first.port) + index)) };
}

static bool receiver_is_done(const struct receiver *receiver)
{
	return app_stopping || (receiver->options->count && receiver->received >= receiver->options->count);
}

static void receiver_process(struct receiver *receiver, struct in_addr source, __be16 port, const uint8_t *data,
			     size_t length)
{
	receiver->received++;
	if (receiver->options->work) {
		const uint64_t end = keel_clock_ns(CLOCK_THREAD_CPUTIME_ID) + receiver->options->work * 1000;

		while (keel_clock_ns(CLOCK_THREAD_CPUTIME_ID) < end)
			;
	}
	if (receiver->options->quiet)
		return;
	printf("%s > %u: ", inet_ntoa(source), ntohs(port));
	app_print_line(data, length);
}

/* Returns true if slots remain: the sockets get a turn after each lap. */
static bool receiver_drain_ring(struct receiver *receiver)
{
	for (int i = 0; i < LRP_SLOTS && !receiver_is_done(receiver); i++) {
		const struct lrp_slot *slot = &receiver->ring->slot[receiver->tail % LRP_SLOTS];
		const uint32_t stamp = __atomic_load_n(&slot->stamp, __ATOMIC_ACQUIRE);
		const uint32_t length = stamp & LRP_STAMP_LENGTH;
		const struct ip *ip = (const void *)slot->packet;
		const struct udphdr *udp = (const void *)(ip + 1);

		if (stamp != LRP_STAMP(receiver->tail, length))
			return false;
		if (length >= sizeof(*ip) + sizeof(*udp) && length <= LRP_PACKET_MAX)
			receiver_process(receiver, ip->ip_src, udp->dest, (const void *)(udp + 1),
					 length - sizeof(*ip) - sizeof(*udp));
		__atomic_store_n(&receiver->ring->tail, ++receiver->tail, __ATOMIC_RELEASE);
	}
	return true;
}

static void receiver_drain_sockets(struct receiver *receiver)
{
	struct epoll_event events[EVENTS_MAX];
	const int ready = epoll_wait(receiver->epoll, events, EVENTS_MAX, 0);

	for (int event = 0; event < ready; event++) {
		const uint32_t index = events[event].data.u32;
		int count;
		const struct batch *batch = app_receive(receiver->sockets[index], &count);

		for (int i = 0; i < count && !receiver_is_done(receiver); i++)
			receiver_process(receiver, batch->source[i].sin_addr,
					 receiver_get_address(receiver, index).port, batch->data[i],
					 batch->message[i].msg_len);
	}
}

static void receiver_bind(struct receiver *receiver)
{
	struct rlimit files;

	if (!getrlimit(RLIMIT_NOFILE, &files)) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	receiver->sockets = calloc(receiver->ports, sizeof(*receiver->sockets));
	receiver->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (!receiver->sockets || receiver->epoll < 0)
		err(EXIT_FAILURE, "cannot start");
	for (uint32_t i = 0; i < receiver->ports; i++) {
		const struct app_address address = receiver_get_address(receiver, i);
		struct epoll_event event = { .events = EPOLLIN, .data.u32 = i };

		receiver->sockets[i] = app_bind(&address, 0);
		if (epoll_ctl(receiver->epoll, EPOLL_CTL_ADD, receiver->sockets[i], &event))
			err(EXIT_FAILURE, "cannot watch port %u", ntohs(address.port));
	}
}

/* Creating a region is the lock on its ring. Its window stays closed until the previous receiver's state is gone. */
static void receiver_claim_ring(struct receiver *receiver)
{
	char name[16];
	const struct spine_region_settings settings = {
		.device = receiver->options->device,
		.name = name,
		.size = sizeof(struct lrp_ring),
		.window = &(struct spine_window){ 0 },
	};
	int ret = -EADDRINUSE;

	for (uint32_t ring = 0; ring < LRP_RINGS && ret == -EADDRINUSE; ring++) {
		snprintf(name, sizeof(name), "ring%u", ring);
		receiver->filter.ring = ring;
		ret = spine_region_open(&receiver->region, &settings);
	}
	if (ret == -EADDRINUSE)
		errx(EXIT_FAILURE, "all %d rings on %s are in use", LRP_RINGS, settings.device);
	if (ret)
		app_fail_region(&settings, ret);
	receiver->ring = spine_region_memory(receiver->region);
	if (getrandom(&receiver->filter.cookie, sizeof(receiver->filter.cookie), 0) < 0)
		err(EXIT_FAILURE, "cannot get a random number");
	app_update_map(receiver->producers, &receiver->filter.ring,
		       &(struct lrp_producer){ .cookie = receiver->filter.cookie });
	ret = spine_region_set_window(receiver->region,
				      &(struct spine_window){ .width = sizeof(struct lrp_ring), .rows = 1 });
	if (ret)
		app_fail_region(&settings, ret);
}

static void receiver_attach(struct receiver *receiver)
{
	receiver->filters = app_open_map(receiver->options->device, "lrp", "filters");
	receiver->producers = app_open_map(receiver->options->device, "lrp", "rings");
	receiver_claim_ring(receiver);
	for (uint32_t i = 0; i < receiver->ports; i++) {
		const struct app_address address = receiver_get_address(receiver, i);

		app_update_map(receiver->filters, &address, &receiver->filter);
	}
}

/* Removes the filters and returns the number of datagrams that found the ring or a socket buffer full. */
static unsigned long long receiver_detach(const struct receiver *receiver)
{
	struct lrp_producer producer = { 0 };

	if (receiver->region)
		spine_map_lookup(receiver->producers, &receiver->filter.ring, &producer);
	for (uint32_t i = 0; i < receiver->ports; i++) {
		const struct app_address address = receiver_get_address(receiver, i);
		uint32_t memory[SK_MEMINFO_VARS];
		socklen_t size = sizeof(memory);

		if (!getsockopt(receiver->sockets[i], SOL_SOCKET, SO_MEMINFO, memory, &size))
			producer.dropped += memory[SK_MEMINFO_DROPS];
		if (receiver->region)
			spine_map_delete(receiver->filters, &address);
	}
	return producer.dropped;
}

int lrp_receive(const struct options *options, char **operands, int count)
{
	struct receiver receiver = { .options = options };
	struct pollfd fds[2] = { { -1, POLLIN }, { -1, POLLIN } };
	bool backlog = false;
	uint16_t last;

	receiver.first = operand_parse_address(operands[0], &last);
	receiver.ports = last - ntohs(receiver.first.port) + 1u;
	if (receiver.ports > LRP_FILTERS)
		errx(EXIT_USAGE, "%s has %u ports; the limit is %d", operands[0], receiver.ports, LRP_FILTERS);
	receiver_bind(&receiver);
	fds[0].fd = receiver.epoll;
	if (options->device) {
		receiver_attach(&receiver);
		fds[1].fd = spine_region_descriptor(receiver.region);
	}
	app_start();
	while (!receiver_is_done(&receiver) && app_wait(fds, 2, backlog ? 0 : -1)) {
		if (fds[1].revents)
			app_rearm(receiver.region);
		if (receiver.region)
			backlog = receiver_drain_ring(&receiver);
		if (fds[0].revents)
			receiver_drain_sockets(&receiver);
	}
	printf("%llu received, %llu dropped\n", receiver.received, receiver_detach(&receiver));
	free(receiver.sockets);
	return EXIT_SUCCESS;
}
