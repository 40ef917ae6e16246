// SPDX-License-Identifier: LGPL-2.1-or-later
/* Access to the maps of extensions; map_wire.h has the protocol. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "tools/lib/spine/map_wire.h"

#define CONTROL_DEFAULT "/run/spined/control"
#define NAME_BYTES 128                    /* longer than any device, extension or map name */
#define NAME_ESCAPED (6 * NAME_BYTES + 1) /* \u00XX for each byte */

struct spine_map {
	int fd;      /* of the BPF map, or -1 */
	int channel; /* to spined, or -1 */
	struct spine_map_info info;
};

/* Returns the length of the message or -errno. *fd is the descriptor that came with it, or -1. */
static ssize_t message_receive(int sock, void *data, size_t size, int *fd)
{
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(sizeof(int))];
	} control;
	struct iovec part = { data, size };
	struct msghdr message = {
		.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control)
	};
	ssize_t length;

	*fd = -1;
	do
		length = recvmsg(sock, &message, MSG_CMSG_CLOEXEC);
	while (length < 0 && errno == EINTR);
	if (length < 0)
		return -errno;
	if (message.msg_controllen >= CMSG_LEN(sizeof(int)) && control.header.cmsg_type == SCM_RIGHTS)
		memcpy(fd, CMSG_DATA(&control.header), sizeof(*fd));
	/* the access policy or the descriptor limit has withheld it */
	return message.msg_flags & MSG_CTRUNC ? -EPERM : length;
}

static const char *name_escape(const char *name, char escaped[NAME_ESCAPED])
{
	char *to = escaped;

	for (size_t i = 0; i < NAME_BYTES && name[i]; i++) {
		if ((unsigned char)name[i] < ' ' || name[i] == '"' || name[i] == '\\')
			to += sprintf(to, "\\u%04x", name[i]);
		else
			*to++ = name[i];
	}
	*to = '\0';
	return escaped;
}

static int control_connect(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int sock, ret;

	if (!path)
		path = secure_getenv("SPINED_CONTROL");
	if (!path || !*path)
		path = CONTROL_DEFAULT;
	if (strlen(path) >= sizeof(address.sun_path))
		return -ENAMETOOLONG;
	memcpy(address.sun_path, path, strlen(path));
	sock = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (sock < 0)
		return -errno;
	if (!connect(sock, (const struct sockaddr *)&address, sizeof(address)))
		return sock;
	ret = errno == ENOENT ? -ECONNREFUSED : -errno;
	close(sock);
	return ret;
}

/* Returns the channel's descriptor or -errno. */
static int channel_open(const char *control, const char *device, const char *extension, const char *name)
{
	char escaped[3][NAME_ESCAPED], line[3 * NAME_ESCAPED + 64];
	const int sock = control_connect(control);
	int channel = -1;
	ssize_t length;

	if (sock < 0)
		return sock;
	length = snprintf(line, sizeof(line),
			  "{\"verb\":\"map open\",\"device\":\"%s\",\"name\":\"%s\",\"map\":\"%s\"}\n",
			  name_escape(device, escaped[0]), name_escape(extension, escaped[1]),
			  name_escape(name, escaped[2]));
	if (send(sock, line, (size_t)length, MSG_NOSIGNAL) == length)
		message_receive(sock, line, sizeof(line), &channel);
	close(sock);
	return channel >= 0 ? channel : -EACCES;
}

int spine_map_open(struct spine_map **map, const char *control, const char *device, const char *extension,
		   const char *name)
{
	struct spine_map_hello hello = { .status = -EPROTO };
	struct spine_map *opened = malloc(sizeof(*opened));
	ssize_t length;
	int ret;

	if (!opened)
		return -ENOMEM;
	opened->fd = -1;
	opened->channel = channel_open(control, device, extension, name);
	length = opened->channel < 0 ? opened->channel
				     : message_receive(opened->channel, &hello, sizeof(hello), &opened->fd);
	ret = length < 0 ? (int)length : length == sizeof(hello) ? hello.status : -EPROTO;
	if (ret) {
		spine_map_close(&opened);
		return ret;
	}
	if (opened->fd >= 0) {
		close(opened->channel);
		opened->channel = -1;
	}
	opened->info = hello.info;
	*map = opened;
	return 0;
}

void spine_map_close(struct spine_map **map)
{
	if (!*map)
		return;
	if ((*map)->fd >= 0)
		close((*map)->fd);
	if ((*map)->channel >= 0)
		close((*map)->channel);
	free(*map);
	*map = NULL;
}

const struct spine_map_info *spine_map_describe(const struct spine_map *map)
{
	return &map->info;
}

int spine_map_descriptor(const struct spine_map *map)
{
	return map->fd >= 0 ? map->fd : -EPERM;
}

static int map_operate(const struct spine_map *map, uint32_t command, const void *key, const void *data)
{
	struct spine_map_request request = { .command = command, .has_key = key != NULL };
	int32_t status = -ECONNRESET;
	/* without a key, the buffer for the next one supplies the bytes */
	struct iovec out[] = {
		{ &request, sizeof(request) },
		{ (void *)(uintptr_t)(key ? key : data), map->info.key_size },
		{ (void *)(uintptr_t)data, spine_map_input_size(&map->info, command) },
	};
	struct iovec in[] = { { &status, sizeof(status) },
			      { (void *)(uintptr_t)data, spine_map_output_size(&map->info, command) } };
	ssize_t length;

	if (map->fd >= 0)
		return spine_map_execute(map->fd, command, key, data);
	do
		length = sendmsg(map->channel, &(struct msghdr){ .msg_iov = out, .msg_iovlen = 3 }, MSG_NOSIGNAL);
	while (length < 0 && errno == EINTR);
	if (length < 0)
		return errno == EPIPE ? -ECONNRESET : -errno;
	do
		length = recvmsg(map->channel, &(struct msghdr){ .msg_iov = in, .msg_iovlen = 2 }, 0);
	while (length < 0 && errno == EINTR);
	return length < 0 ? -errno : status;
}

int spine_map_lookup(struct spine_map *map, const void *key, void *value)
{
	return map_operate(map, BPF_MAP_LOOKUP_ELEM, key, value);
}

int spine_map_update(struct spine_map *map, const void *key, const void *value)
{
	return map_operate(map, BPF_MAP_UPDATE_ELEM, key, value);
}

int spine_map_delete(struct spine_map *map, const void *key)
{
	return map_operate(map, BPF_MAP_DELETE_ELEM, key, NULL);
}

int spine_map_next(struct spine_map *map, const void *key, void *next)
{
	return map_operate(map, BPF_MAP_GET_NEXT_KEY, key, next);
}
