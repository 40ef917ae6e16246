// SPDX-License-Identifier: GPL-2.0-or-later
/* The cache's host program answers misses from the source, and leaves each reply in the region for the extension. */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/spine-app/operand.h"
#include "tools/spine-app/source.h"

#define REPLY_MAX (4 << 20) /* bytes; memcached's items have at most 1 MiB by default */
#define COMMAND_GET "get "
#define COMMAND_LENGTH (sizeof(COMMAND_GET) - 1)

/* In front of each datagram; see "UDP protocol" in memcached's protocol.txt. */
struct frame_header {
	__be16 request_id, sequence, datagrams, reserved;
};

struct cache {
	struct source source;
	uint64_t ttl;
	int fd;
	unsigned long long requests;

	struct spine_region *region; /* NULL with --socket */
	struct spine_map *index;
	uint32_t version; /* of the slot filled last */
};

/* Slots are reused in the order in which they were filled. */
static void cache_insert(struct cache *cache, const uint8_t *keys, size_t length, const struct keel_buffer *reply,
			 uint64_t expires)
{
	struct cache_entry entry = { .expires = expires };
	struct cache_slot *slot = spine_region_memory(cache->region);

	if (length > sizeof(entry.key) || reply->len > CACHE_REPLY_MAX)
		return;
	if (!++cache->version) /* 0 is that of an empty slot */
		cache->version++;
	slot += cache->version % CACHE_SLOTS;
	__atomic_store_n(&slot->version, cache->version, __ATOMIC_RELAXED);
	__atomic_thread_fence(__ATOMIC_RELEASE);
	memcpy(slot->reply, reply->data, reply->len);
	for (size_t i = 0; i < reply->len; i++)
		entry.sum += htons(i % 2 ? slot->reply[i] : (uint16_t)(slot->reply[i] << 8));
	memcpy(&entry.key, keys, length);
	entry.place = CACHE_PLACE(cache->version, cache->version % CACHE_SLOTS, reply->len);
	app_update_map(cache->index, &entry.key, &entry);
}

static bool key_is_valid(const uint8_t *key, size_t length)
{
	for (size_t i = 0; i < length; i++)
		if (key[i] < ' ' || key[i] == 0x7f)
			return false;
	return length <= SOURCE_KEY_MAX;
}

/* @keys: separated by spaces. Sets *@ttl to 0 if an item is missing, so that it is found as soon as it exists. */
static int cache_fetch(struct cache *cache, const uint8_t *keys, size_t length, struct keel_buffer *reply,
		       uint64_t *ttl)
{
	char key[SOURCE_KEY_MAX + 1];
	bool any = false;

	for (size_t start = 0, end = 0; start < length; start = ++end) {
		int ret;

		while (end < length && keys[end] != ' ')
			end++;
		if (end == start)
			continue;
		if (!key_is_valid(keys + start, end - start))
			return -EINVAL;
		snprintf(key, sizeof(key), "%.*s", (int)(end - start), keys + start);
		ret = source_get(&cache->source, key, reply, ttl);
		if (ret == -ENOENT)
			*ttl = 0;
		else if (ret)
			return ret;
		any = true;
	}
	return any ? keel_buffer_puts(reply, "END\r\n") : -ENOSYS;
}

static void cache_answer(struct cache *cache, const uint8_t *line, size_t length, struct keel_buffer *reply)
{
	const uint64_t now = app_now();
	uint64_t ttl = cache->ttl;
	int ret = -ENOSYS;

	if (length > COMMAND_LENGTH && !memcmp(line, COMMAND_GET, COMMAND_LENGTH) && line[length - 1] == '\n') {
		line += COMMAND_LENGTH;
		length -= COMMAND_LENGTH;
		ret = cache_fetch(cache, line, length - (length > 1 && line[length - 2] == '\r' ? 2 : 1), reply, &ttl);
	}
	if (!ret) {
		if (cache->region && ttl)
			cache_insert(cache, line, length, reply, now + ttl * 1000000000);
		return;
	}
	keel_buffer_free(reply);
	keel_buffer_init(reply, REPLY_MAX);
	if (ret == -ENOSYS)
		keel_buffer_puts(reply, "ERROR\r\n");
	else if (ret == -EINVAL)
		keel_buffer_puts(reply, "CLIENT_ERROR bad command line format\r\n");
	else
		keel_buffer_printf(reply, "SERVER_ERROR cannot fetch the item: %s\r\n", strerror(-ret));
}

static void cache_handle(struct cache *cache, const uint8_t *datagram, size_t length, struct sockaddr_in client)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer reply;
	struct frame_header header;
	size_t datagrams;

	keel_buffer_init(&reply, REPLY_MAX);
	if (length < sizeof(header))
		return;
	memcpy(&header, datagram, sizeof(header));
	if (ntohs(header.datagrams) != 1)
		return;
	cache->requests++;
	cache_answer(cache, datagram + sizeof(header), length - sizeof(header), &reply);
	datagrams = howmany(reply.len, CACHE_REPLY_MAX);
	for (size_t i = 0; i < datagrams; i++) {
		const size_t offset = i * CACHE_REPLY_MAX;
		struct iovec parts[] = {
			{ &header, sizeof(header) },
			{ reply.data + offset, MIN(reply.len - offset, CACHE_REPLY_MAX) },
		};
		const struct msghdr message = { &client, sizeof(client), parts, KEEL_COUNT(parts) };

		header = (struct frame_header){ header.request_id, htons((uint16_t)i), htons((uint16_t)datagrams) };
		if (sendmsg(cache->fd, &message, 0) < 0)
			return;
	}
}

static void cache_attach(struct cache *cache, const char *device, const struct app_address *address)
{
	const struct spine_region_settings settings = {
		.device = device,
		.name = "cache",
		.size = CACHE_SLOTS * sizeof(struct cache_slot),
	};
	struct spine_map *service = app_open_map(device, "cache", "service");
	const int ret = spine_region_open(&cache->region, &settings);

	if (ret)
		app_fail_region(&settings, ret);
	cache->index = app_open_map(device, "cache", "entries");
	/* so that the index entries of an earlier host program match no slot */
	if (getrandom(&cache->version, sizeof(cache->version), 0) < 0)
		err(EXIT_FAILURE, "cannot get a random number");
	app_update_map(service, &(uint32_t){ 0 }, address);
	spine_map_close(&service);
}

int cache_serve(const struct options *options, char **operands, int count)
{
	const struct app_address address = operand_parse_address(operands[0], NULL);
	struct pollfd fds[2] = { { -1, POLLIN }, { -1, POLLIN } };
	struct cache cache = { .ttl = options->ttl };

	source_open(&cache.source, options);
	fds[0].fd = cache.fd = app_bind(&address, 0);
	if (options->device) {
		cache_attach(&cache, options->device, &address);
		fds[1].fd = spine_region_descriptor(cache.region);
	}
	app_start();
	while (app_wait(fds, KEEL_COUNT(fds), -1)) {
		const struct batch *batch = app_receive(cache.fd, &count);

		if (fds[1].revents)
			app_rearm(cache.region);
		for (int i = 0; i < count; i++)
			cache_handle(&cache, batch->data[i], batch->message[i].msg_len, batch->source[i]);
	}
	warnx("the host answered %llu requests", cache.requests);
	return EXIT_SUCCESS;
}
