// SPDX-License-Identifier: GPL-2.0-or-later
/* Owners' access to the maps of their extensions; tools/lib/spine/map_wire.h has the protocol. */
#include <event2/event.h>
#include <stdlib.h>
#include <sys/socket.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "daemons/spined/kernel.h"
#include "daemons/spined/maps.h"
#include "daemons/spined/spined.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/descriptor.h"
#include "tools/lib/spine/map_wire.h"

#define CHANNELS_MAX 64 /* of one tenant */

struct map_channel {
	LIST_ENTRY(map_channel) link;
	struct event *event;
	uid_t uid;
	uint32_t id; /* not a descriptor, so that the map ends with its extensions */
	struct spine_map_info info;
};

static struct spine_map_info map_describe(const struct object_map *map)
{
	struct spine_map_info info = { map->type, map->key_size, map->value_size, map->max_entries, 0, map->value_size };
	const int cpus = libbpf_num_possible_cpus();

	if (map->type == BPF_MAP_TYPE_PERCPU_ARRAY || map->type == BPF_MAP_TYPE_PERCPU_HASH ||
	    map->type == BPF_MAP_TYPE_LRU_PERCPU_HASH) {
		info.cpus = cpus > 0 ? (uint32_t)cpus : 0;
		info.buffer_size = cpus > 0 ? ((map->value_size + 7) & ~7u) * info.cpus : UINT32_MAX;
	}
	return info;
}

/*
 * Opens the maps of the extension that the request names. Returns their number, or -errno with @error. *@missing is
 * the result of maps_open_all().
 */
static int request_open_maps(struct spined *spined, uid_t uid, const json_t *request,
			     struct object_map map[OBJECT_MAPS_MAX], int *missing, struct keel_buffer *error)
{
	json_auto_t *found = NULL, *note = NULL;
	size_t count;
	int ret;

	if (!json_string_length(json_object_get(request, "device")) ||
	    !json_string_length(json_object_get(request, "name"))) {
		keel_buffer_puts(error, "the device or the extension's name is missing");
		return -EINVAL;
	}
	ret = control_find(spined, uid, request, &found, error);
	if (ret)
		return ret;
	*missing = maps_open_all(json_array_get(found, 0), map, &count);
	note = kernel_note(&spined->kernel, json_array_get(found, 0));
	maps_restore_names(map, count, note);
	return (int)count;
}

void map_list_run(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct object_map map[OBJECT_MAPS_MAX] = { 0 };
	int missing = 0;
	const int count = request_open_maps(arg, keel_control_uid(call), request, map, &missing, &error);
	json_t *maps, *answer;

	if (count < 0) {
		keel_control_fail(call, "%s", error.len ? keel_buffer_text(&error) : strerror(-count));
		return;
	}
	maps = json_array();
	for (int i = 0; i < count; i++)
		json_array_append_new(maps, json_pack("{s:s, s:s?, s:I, s:I, s:I}", "map", maps_name(&map[i]), "type",
						      libbpf_bpf_map_type_str(map[i].type), "key_size",
						      (json_int_t)map[i].key_size, "value_size",
						      (json_int_t)map[i].value_size, "max_entries",
						      (json_int_t)map[i].max_entries));
	maps_close(map, (size_t)count);
	answer = json_pack("{s:o}", "maps", maps);
	if (missing)
		json_object_set_new(answer, "warnings",
				    json_pack("[s+]", "maps are missing: ", maps_explain_missing(missing)));
	keel_control_ok(call, answer);
}

static void map_channel_close(struct map_channel *channel)
{
	const int sock = event_get_fd(channel->event);

	LIST_REMOVE(channel, link);
	event_free(channel->event);
	close(sock);
	free(channel);
}

/* @input is the request's @length bytes after its header. Returns 0 or -errno. */
static int map_channel_execute(const struct map_channel *channel, const struct spine_map_request *request,
			       const uint8_t *input, size_t length, uint8_t *output)
{
	const uint32_t command = request->command;
	const uint8_t *data = command == BPF_MAP_UPDATE_ELEM ? input + channel->info.key_size : output;
	KEEL_AUTO_CLOSE int fd = -1;

	if ((command != BPF_MAP_LOOKUP_ELEM && command != BPF_MAP_UPDATE_ELEM && command != BPF_MAP_DELETE_ELEM &&
	     command != BPF_MAP_GET_NEXT_KEY) ||
	    length != channel->info.key_size + spine_map_input_size(&channel->info, command))
		return -EINVAL;
	fd = bpf_map_get_fd_by_id(channel->id);
	if (fd < 0)
		return errno == ENOENT ? -ENODEV : -errno;
	return spine_map_execute(fd, command, request->has_key ? input : NULL,
				 command == BPF_MAP_DELETE_ELEM ? NULL : data);
}

static void map_channel_on_request(evutil_socket_t sock, short what, void *arg)
{
	static struct {
		struct spine_map_request header;
		uint8_t data[SPINE_MAP_ELEMENT_MAX + 1];
	} request;
	static struct {
		int32_t status;
		uint8_t data[SPINE_MAP_ELEMENT_MAX];
	} response;
	struct map_channel *channel = arg;
	const ssize_t length = recv(sock, &request, sizeof(request), MSG_DONTWAIT);
	size_t size;

	if (length < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (length < (ssize_t)sizeof(request.header)) {
		map_channel_close(channel);
		return;
	}
	size = spine_map_output_size(&channel->info, request.header.command);
	memset(response.data, 0, size); /* it has held other tenants' values */
	response.status = map_channel_execute(channel, &request.header, request.data,
					      (size_t)length - sizeof(request.header), response.data);
	if (send(sock, &response, sizeof(response.status) + (response.status ? 0 : size), MSG_DONTWAIT | MSG_NOSIGNAL) <
	    0)
		map_channel_close(channel);
}

/* Takes @sock on success. */
static int map_channel_start(struct spined *spined, uid_t uid, int sock, const struct object_map *map)
{
	const struct spine_map_info info = map_describe(map);
	uint32_t count = 0;
	struct map_channel *channel;

	LIST_FOREACH(channel, &spined->map_channels, link)
	count += channel->uid == uid;
	if (count >= CHANNELS_MAX)
		return -EMFILE;
	if ((uint64_t)info.key_size + info.buffer_size > SPINE_MAP_ELEMENT_MAX)
		return -EMSGSIZE;
	channel = malloc(sizeof(*channel));
	if (!channel)
		return -ENOMEM;
	*channel = (struct map_channel){ .uid = uid, .id = map->id, .info = info };
	channel->event = event_new(spined->base, sock, EV_READ | EV_PERSIST, map_channel_on_request, channel);
	if (channel->event && !event_add(channel->event, NULL)) {
		LIST_INSERT_HEAD(&spined->map_channels, channel, link);
		return 0;
	}
	if (channel->event)
		event_free(channel->event);
	free(channel);
	return -ENOMEM;
}

void map_open_run(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *name = json_string_value(json_object_get(request, "map"));
	const int sock = keel_control_channel_open(call);
	const uid_t uid = keel_control_uid(call);
	struct object_map map[OBJECT_MAPS_MAX] = { 0 };
	const struct object_map *found = NULL;
	struct spine_map_hello hello = { 0 };
	int count, index, missing = 0;

	if (sock < 0) {
		keel_control_fail(call, "cannot open a channel: %s", strerror(-sock));
		return;
	}
	count = request_open_maps(arg, uid, request, map, &missing, &error);
	index = count < 0 ? count : maps_select(map, (size_t)count, missing, name ? name : "");
	if (index >= 0) {
		found = &map[index];
		hello.info = map_describe(found);
		hello.status = uid ? map_channel_start(arg, uid, sock, found) : 0;
	} else {
		hello.status = index;
	}
	keel_descriptor_send(sock, &hello, sizeof(hello), found && !uid ? found->fd : -1);
	if (hello.status || !uid)
		close(sock);
	maps_close(map, count > 0 ? (size_t)count : 0);
	if (hello.status)
		keel_control_fail(call, "cannot open the map: %s", strerror(-hello.status));
	else
		keel_control_ok(call, NULL);
}

void map_channels_close(struct spined *spined)
{
	struct map_channel *channel, *next;

	for (channel = LIST_FIRST(&spined->map_channels); channel; channel = next) {
		next = LIST_NEXT(channel, link);
		map_channel_close(channel);
	}
}
