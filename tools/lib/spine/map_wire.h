/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The channel between libspine and spined for one map: a SOCK_SEQPACKET pair, in host byte order. spined first sends
 * struct spine_map_hello. For root it attaches the map's descriptor and closes the channel. For a tenant it executes
 * the requests itself: a descriptor would keep the map's memory after the extension's removal, beyond tenant.memory.
 *
 *	request		struct spine_map_request, the key, and for an update the value
 *	response	int32_t status, and after a success the value or the next key, if the command has one
 */
#ifndef SPINE_MAP_WIRE_H
#define SPINE_MAP_WIRE_H

#include <errno.h>
#include <linux/bpf.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tools/lib/spine/spine.h"

#define SPINE_MAP_ELEMENT_MAX 65536 /* bytes of key and value on a channel */

struct spine_map_hello {
	int32_t status; /* 0 or -errno */
	struct spine_map_info info;
};

struct spine_map_request {
	uint32_t command; /* BPF_MAP_LOOKUP_ELEM, BPF_MAP_UPDATE_ELEM, BPF_MAP_DELETE_ELEM or BPF_MAP_GET_NEXT_KEY */
	uint32_t has_key; /* 0 asks BPF_MAP_GET_NEXT_KEY for the first key; the request still has the key's bytes */
};

/* The bytes that follow the key in a request. */
static inline size_t spine_map_input_size(const struct spine_map_info *info, uint32_t command)
{
	return command == BPF_MAP_UPDATE_ELEM ? info->buffer_size : 0;
}

/* The bytes that follow the status in a successful response. */
static inline size_t spine_map_output_size(const struct spine_map_info *info, uint32_t command)
{
	if (command == BPF_MAP_GET_NEXT_KEY)
		return info->key_size;
	return command == BPF_MAP_LOOKUP_ELEM ? info->buffer_size : 0;
}

/* @data is the value or the next key; NULL for a deletion. Returns 0 or -errno. */
static inline int spine_map_execute(int fd, uint32_t command, const void *key, const void *data)
{
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.map_fd = (uint32_t)fd;
	attr.key = (uintptr_t)key;
	attr.value = (uintptr_t)data;
	return syscall(SYS_bpf, command, &attr, sizeof(attr)) ? -errno : 0;
}

#endif
