// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Installs the router extension and keeps its tables, as spined does it, for the scenario and the benchmark.
 *
 *	routed OBJECT SPINE DEVICE [PEER=DEVICE]...
 *
 * OBJECT is router.bpf.o. SPINE stands on DEVICE, PEER on its; packets may leave by all peers. Prints "ready"; ends with its input.
 */
#include <errno.h>
#include <net/if.h>
#include <netlink/attr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "daemons/spined/router.h"
#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/netlink.h"

#define PORTS 16

struct peer {
	unsigned int device; /* of kind spine */
	struct route_port port;
};

static int complain(const char *what, int status, const struct keel_buffer *error)
{
	fprintf(stderr, "routed: %s: %s %.*s\n", what, strerror(-status), (int)error->len,
		error->len ? (const char *)error->data : "");
	return 1;
}

static int answer(uint8_t command, struct nlattr **attrs, void *arg)
{
	if (attrs[OSNC_SPINE_ATTR_REFUSAL_WORD])
		fprintf(stderr, "routed: refused: %s at %u\n", nla_get_string(attrs[OSNC_SPINE_ATTR_REFUSAL_WORD]),
			nla_get_u32(attrs[OSNC_SPINE_ATTR_REFUSAL_AT]));
	return 0;
}

static void put_bindings(struct nl_msg *message, const struct peer *peer, size_t peers)
{
	struct nlattr *all = nla_nest_start(message, OSNC_SPINE_ATTR_BINDINGS);

	for (size_t i = 0; i < peers; i++) {
		struct nlattr *one = nla_nest_start(message, 1);

		nla_put_u32(message, OSNC_SPINE_BINDING_HANDLE, peer[i].port.handle);
		nla_put_u32(message, OSNC_SPINE_BINDING_OBJECT, OSNC_SPINE_OBJECT_PEER);
		nla_put_u32(message, OSNC_SPINE_BINDING_RIGHTS, OSNC_SPINE_RIGHT_FORWARD);
		nla_put_u32(message, OSNC_SPINE_BINDING_DEVICE, peer[i].device);
		nla_nest_end(message, one);
	}
	nla_nest_end(message, all);
}

/* Without a limit that its packets could reach: the budget is another test's. */
static int install(unsigned int device, int program, const struct peer *peer, size_t peers, struct keel_buffer *error)
{
	struct nlattr *all, *one;
	struct keel_netlink netlink;
	struct nl_msg *message;
	int status = keel_netlink_open(&netlink, OSNC_SPINE_FAMILY, OSNC_SPINE_VERSION, error);

	message = status ? NULL : keel_netlink_message(&netlink, OSNC_SPINE_CMD_INSTALL, 0);
	if (!message)
		return status ? status : -ENOMEM;
	nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device);
	nla_put_string(message, OSNC_SPINE_ATTR_NAME, "router");
	nla_put_u32(message, OSNC_SPINE_ATTR_PRIORITY, 1000000);
	nla_put_u32(message, OSNC_SPINE_ATTR_RATE, OSNC_SPINE_RATE_MAX);
	nla_put_u32(message, OSNC_SPINE_ATTR_BURST, UINT32_MAX);
	all = nla_nest_start(message, OSNC_SPINE_ATTR_HANDLERS);
	one = nla_nest_start(message, 1);
	nla_put_u32(message, OSNC_SPINE_HANDLER_EVENT, OSNC_SPINE_ON_PACKET);
	nla_put_u32(message, OSNC_SPINE_HANDLER_PROGRAM_FD, (uint32_t)program);
	nla_nest_end(message, one);
	nla_nest_end(message, all);
	put_bindings(message, peer, peers);
	status = keel_netlink_ask(&netlink, message, OSNC_SPINE_ATTR_MAX, answer, NULL, error);
	keel_netlink_close(&netlink);
	return status;
}

static void on_input(evutil_socket_t fd, short what, void *base)
{
	char octet;

	if (read(fd, &octet, 1) <= 0)
		event_base_loopbreak(base);
}

static int find_map(const struct bpf_object *object, size_t value_size)
{
	const struct bpf_map *map;

	bpf_object__for_each_map(map, object) if (bpf_map__value_size(map) == value_size) return bpf_map__fd(map);
	return -1;
}

/* NAME=DEVICE; the name's end is cut off. */
static int read_peer(char *word, uint8_t handle, struct peer *peer)
{
	char *lower = strchr(word, '=');

	if (!lower)
		return -EINVAL;
	*lower++ = '\0';
	peer->device = if_nametoindex(word);
	peer->port = (struct route_port){ .device = if_nametoindex(lower), .handle = handle };
	return peer->device && peer->port.device ? 0 : -ENODEV;
}

int main(int argc, char **argv)
{
	struct event_base *base = event_base_new();
	struct router_service *router = NULL;
	struct route_port port[PORTS];
	struct bpf_program *program;
	struct bpf_object *object;
	struct peer peer[PORTS];
	struct keel_buffer error;
	struct event *input;
	size_t peers = 0;
	int status;

	keel_buffer_init(&error, 0);
	if (argc < 4 || argc > 4 + PORTS) {
		fprintf(stderr, "usage: see tests/vm/spine/routed.c\n");
		return 2;
	}
	for (; peers < (size_t)argc - 4; peers++) {
		status = read_peer(argv[4 + peers], (uint8_t)(1 + peers), &peer[peers]);
		if (status)
			return complain(argv[4 + peers], status, &error);
		port[peers] = peer[peers].port;
	}
	object = bpf_object__open_file(argv[1], NULL);
	program = object ? bpf_object__find_program_by_name(object, "route") : NULL;
	if (!program || bpf_program__set_type(program, BPF_PROG_TYPE_XDP) || bpf_object__load(object))
		return complain(argv[1], -errno, &error);
	status = install(if_nametoindex(argv[2]), bpf_program__fd(program), peer, peers, &error);
	if (status)
		return complain("install", status, &error);
	status = router_start(base, find_map(object, sizeof(struct router)),
			      find_map(object, sizeof(struct router_block)), if_nametoindex(argv[3]), port, peers,
			      (struct route_yield){ .watched = OSNC_SPINE_YIELD_FEATURES }, &router, &error);
	if (status)
		return complain("router", status, &error);
	puts("ready");
	fflush(stdout);
	input = event_new(base, STDIN_FILENO, EV_READ | EV_PERSIST, on_input, base);
	event_add(input, NULL);
	event_base_dispatch(base);
	router_stop(&router);
	event_free(input);
	event_base_free(base);
	bpf_object__close(object);
	keel_buffer_free(&error);
	return 0;
}
