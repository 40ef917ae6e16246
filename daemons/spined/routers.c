// SPDX-License-Identifier: GPL-2.0-or-later
/* Which of the installed extensions are routers, and so want a mirror of the kernel's routes: by their maps, and root's only. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <bpf/bpf.h>

#include "bpf/include/router.h"
#include "daemons/spined/kernel.h"
#include "daemons/spined/link.h"
#include "daemons/spined/maps.h"
#include "daemons/spined/router.h"
#include "daemons/spined/spined.h"
#include "daemons/spined/yield.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define PORTS_MAX ROUTE_YIELD_PORTS /* as many as the extension has names for, and more */
#define POLL_MS 100                 /* most netfilter hooks come and go without notification */

/* What a mirror is made for. Another map or port, and it is another one. */
struct task {
	uint32_t data, blocks; /* the maps' numbers */
	uint32_t device;       /* whose packets the extension sees */
	struct route_port port[PORTS_MAX];
	size_t ports;
};

struct routing {
	LIST_ENTRY(routing) link;
	struct task task;
	struct router_service *mirror;
	struct yield_devices devices;
	struct route_yield yield;
	bool wanted;
};

static uint32_t number_of(int map)
{
	struct bpf_map_info info = { 0 };
	uint32_t size = sizeof(info);

	return bpf_obj_get_info_by_fd(map, &info, &size) ? 0 : info.id;
}

/* The map of the shape that only a router's has, or NULL. */
static const struct object_map *find_map(const struct object_map *map, size_t n, size_t value, uint32_t entries)
{
	for (size_t i = 0; i < n; i++)
		if (map[i].type == BPF_MAP_TYPE_ARRAY && map[i].value_size == value && map[i].max_entries == entries &&
		    map[i].flags & BPF_F_MMAPABLE)
			return &map[i];
	return NULL;
}

/* The devices below those that the extension may send to. One that has gone is none. */
static void read_ports(const json_t *extension, struct task *task)
{
	const json_t *handle;
	size_t i;

	json_array_foreach(json_object_get(extension, "handles"), i, handle) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
		const char *device = json_string_value(json_object_get(handle, "device"));
		struct link link;

		keel_buffer_init(&error, 0);
		if (task->ports == PORTS_MAX || !device ||
		    strcmp(json_string_value(json_object_get(handle, "object")), "peer") ||
		    link_find(device, &link, &error) || link.elsewhere)
			continue;
		task->port[task->ports++] = (struct route_port){
			.device = link.lower,
			.handle = (uint8_t)json_integer_value(json_object_get(handle, "handle")),
		};
	}
}

static struct routing *find(struct spined *spined, const struct task *task)
{
	struct routing *routing;

	LIST_FOREACH(routing, &spined->routings, link)
	if (!memcmp(&routing->task, task, sizeof(*task)))
		return routing;
	return NULL;
}

static void end(struct routing *routing)
{
	LIST_REMOVE(routing, link);
	router_stop(&routing->mirror);
	free(routing);
}

static int routers_note_stack(const struct link *link, void *arg)
{
	struct spined *spined = arg;
	struct routing *routing;

	if (link->elsewhere)
		return 0;
	LIST_FOREACH(routing, &spined->routings, link)
	{
		struct yield_devices *devices = &routing->devices;

		devices->yieldable = link->yieldable;
		if (devices->ingress.index == link->lower)
			devices->ingress.stack = link->stack;
		for (size_t i = 0; i < devices->ports; i++)
			if (devices->port[i].index == link->lower)
				devices->port[i].stack = link->stack;
	}
	return 0;
}

/* Reads the host's state for all routers. An ingress device that cannot be read counts as unknown. */
static void routers_read_stacks(struct spined *spined)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct routing *routing;

	LIST_FOREACH(routing, &spined->routings, link)
	routing->devices.ingress.stack = LINK_STACK_UNKNOWN;
	link_each(routers_note_stack, spined, &error);
}

static void routing_log_yield(const struct spined *spined, const struct routing *routing)
{
	json_auto_t *reasons = json_array();
	char name[IF_NAMESIZE] = "?";
	json_t *reason;
	size_t i;

	yield_decide(&routing->devices, spined->settings, reasons);
	json_array_foreach(reasons, i, reason)
		keel_log(KEEL_LOG_NOTICE, "router leaves traffic to the host", "why", json_string_value(reason), NULL);
	if_indextoname(routing->task.device, name);
	if (!json_array_size(reasons))
		keel_log(KEEL_LOG_NOTICE, "router resumes forwarding", "device", name, NULL);
}

static void routers_poll(evutil_socket_t fd, short what, void *arg)
{
	struct spined *spined = arg;
	struct routing *routing;

	routers_read_stacks(spined);
	LIST_FOREACH(routing, &spined->routings, link)
	{
		const struct route_yield yield = yield_decide(&routing->devices, spined->settings, NULL);
		const bool is_news = yield.families != routing->yield.families || yield.ports != routing->yield.ports;

		if (!is_news && yield.watched == routing->yield.watched)
			continue;
		routing->yield = yield;
		router_set_yield(routing->mirror, yield);
		if (is_news)
			routing_log_yield(spined, routing);
	}
}

static int routers_poll_start(struct spined *spined)
{
	const struct timeval period = { .tv_usec = POLL_MS * 1000 };

	if (!spined->routers_poll)
		spined->routers_poll = event_new(spined->base, -1, EV_PERSIST, routers_poll, spined);
	if (!spined->routers_poll || event_add(spined->routers_poll, &period))
		return -ENOMEM;
	return 0;
}

static void routers_poll_stop(struct spined *spined)
{
	if (spined->routers_poll)
		event_free(keel_take(spined->routers_poll));
}

typedef void (*visit_fn)(struct spined *spined, const struct task *task, int data, int blocks, void *arg);

static void visit(struct spined *spined, const json_t *extension, visit_fn visit, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	const char *device = json_string_value(json_object_get(extension, "device"));
	struct object_map map[OBJECT_MAPS_MAX];
	size_t n;
	const int missing = maps_open_all(extension, map, &n);
	const struct object_map *data = find_map(map, n, sizeof(struct router), 1);
	const struct object_map *blocks = find_map(map, n, sizeof(struct router_block), ROUTER_BLOCKS);
	struct task task;
	struct link link;

	keel_buffer_init(&error, 0);
	memset(&task, 0, sizeof(task)); /* it is compared, with what is between its members */
	if (missing && (!data || !blocks))
		keel_log_limited(&limit, KEEL_LOG_WARNING,
				 "cannot open an extension's maps; if it is a router, it gets no routes", "extension",
				 json_string_value(json_object_get(extension, "name")), "why",
				 maps_explain_missing(missing), NULL);
	if (data && blocks && device && !link_find(device, &link, &error) && !link.elsewhere) {
		task.device = link.lower;
		task.data = number_of(data->fd);
		task.blocks = number_of(blocks->fd);
		read_ports(extension, &task);
		visit(spined, &task, data->fd, blocks->fd, arg);
	}
	maps_close(map, n);
}

static void keep(struct spined *spined, const struct task *task, int data, int blocks, void *arg)
{
	struct routing *routing = find(spined, task);

	if (routing)
		routing->wanted = true;
}

static void begin(struct spined *spined, const struct task *task, int data, int blocks, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct routing *routing = find(spined, task) ? NULL : calloc(1, sizeof(*routing));
	int ret;

	if (!routing)
		return;
	routing->task = *task;
	routing->devices.ingress.index = task->device;
	routing->devices.ports = task->ports;
	for (size_t i = 0; i < task->ports; i++)
		routing->devices.port[i].index = task->port[i].device;
	LIST_INSERT_HEAD(&spined->routings, routing, link);
	ret = routers_poll_start(spined);
	routers_read_stacks(spined);
	routing->yield = yield_decide(&routing->devices, spined->settings, NULL);
	if (!routing->devices.yieldable)
		keel_log(KEEL_LOG_WARNING,
			 "spine.ko is outdated; the router obeys a new firewall only at the next poll", NULL);
	if (routing->yield.families || routing->yield.ports)
		routing_log_yield(spined, routing);
	if (!ret)
		ret = router_start(spined->base, data, blocks, task->device, task->port, task->ports, routing->yield,
				   &routing->mirror, &error);
	if (!ret)
		return;
	end(routing);
	keel_log_limited(&limit, KEEL_LOG_WARNING,
			 "cannot give a router extension its routes; the host forwards all traffic", "why",
			 error.len ? keel_buffer_text(&error) : strerror(-ret), NULL);
}

void routers_settle(struct spined *spined)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct routing *routing, *next;
	const json_t *extension;
	json_t *all;
	size_t i;

	keel_buffer_init(&error, 0);
	if (kernel_extensions(&spined->kernel, 0, &all, &error))
		return; /* whatever is wrong, the next change asks again */
	LIST_FOREACH(routing, &spined->routings, link)
	routing->wanted = false;
	json_array_foreach(all, i, extension)
		if (!json_integer_value(json_object_get(extension, "owner")))
			visit(spined, extension, keep, NULL);
	/* first these: a successor may have its predecessor's map, which one mirror writes to */
	for (routing = LIST_FIRST(&spined->routings); routing; routing = next) {
		next = LIST_NEXT(routing, link);
		if (!routing->wanted)
			end(routing);
	}
	json_array_foreach(all, i, extension)
		if (!json_integer_value(json_object_get(extension, "owner")))
			visit(spined, extension, begin, NULL);
	json_decref(all);
	if (LIST_EMPTY(&spined->routings))
		routers_poll_stop(spined);
}

void routers_stop(struct spined *spined)
{
	while (!LIST_EMPTY(&spined->routings))
		end(LIST_FIRST(&spined->routings));
	routers_poll_stop(spined);
}

static void routing_explain(struct spined *spined, const struct task *task, int data, int blocks, void *arg)
{
	const struct routing *routing = find(spined, task);
	char name[IF_NAMESIZE] = "?";
	json_t **reasons = arg;

	if (!routing)
		return;
	routers_poll(-1, 0, spined); /* so that the answer describes what the router does from now on */
	*reasons = json_array();
	yield_decide(&routing->devices, spined->settings, *reasons);
	if_indextoname(task->device, name);
	for (uint32_t family = 0; family < ROUTER_FAMILIES; family++) {
		const char *obstacle = router_obstacle(routing->mirror, family);

		if (obstacle)
			json_array_append_new(*reasons, json_sprintf("IPv%d from %s: %s", family == ROUTER_IPV4 ? 4 : 6,
								     name, obstacle));
	}
}

json_t *routers_explain(struct spined *spined, const json_t *extension)
{
	json_t *reasons = NULL;

	visit(spined, extension, routing_explain, &reasons);
	return reasons;
}
