// SPDX-License-Identifier: GPL-2.0-or-later
/* The cache's host program answers misses from the source, and passes each reply on to the extension. */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/spine-app/feed.h"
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
	struct feed *feed;        /* NULL with --socket */
	struct keel_buffer reply; /* keeps its memory between requests */
};

static void cache_insert(struct cache *cache, const uint8_t *keys, size_t length, const struct keel_buffer *reply,
			 uint64_t expires)
{
	struct cache_entry entry = { .expires = expires, .length = (uint32_t)reply->len };

	if (length > sizeof(entry.key) || reply->len > CACHE_REPLY_MAX)
		return;
	memcpy(&entry.key, keys, length);
	memcpy(entry.reply, reply->data, reply->len);
	for (size_t i = 0; i < reply->len; i += 2)
		entry.sum += htons((uint16_t)(entry.reply[i] << 8 | entry.reply[i + 1]));
	feed_add(cache->feed, &entry);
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
		memcpy(key, keys + start, end - start);
		key[end - start] = '\0';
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
		if (cache->feed && ttl)
			cache_insert(cache, line, length, reply, now + ttl * 1000000000);
		return;
	}
	keel_buffer_clear(reply);
	if (ret == -ENOSYS)
		keel_buffer_puts(reply, "ERROR\r\n");
	else if (ret == -EINVAL)
		keel_buffer_puts(reply, "CLIENT_ERROR bad command line format\r\n");
	else
		keel_buffer_printf(reply, "SERVER_ERROR cannot fetch the item: %s\r\n", strerror(-ret));
}

static void cache_handle(struct cache *cache, const uint8_t *datagram, size_t length, struct sockaddr_in client)
{
	struct keel_buffer *reply = &cache->reply;
	struct frame_header header;
	size_t datagrams;

	keel_buffer_clear(reply);
	if (length < sizeof(header))
		return;
	memcpy(&header, datagram, sizeof(header));
	if (ntohs(header.datagrams) != 1)
		return;
	cache->requests++;
	cache_answer(cache, datagram + sizeof(header), length - sizeof(header), reply);
	datagrams = howmany(reply->len, CACHE_REPLY_MAX);
	for (size_t i = 0; i < datagrams; i++) {
		const size_t offset = i * CACHE_REPLY_MAX;
		struct iovec parts[] = {
			{ &header, sizeof(header) },
			{ reply->data + offset, MIN(reply->len - offset, CACHE_REPLY_MAX) },
		};
		const struct msghdr message = { &client, sizeof(client), parts, KEEL_COUNT(parts) };

		header = (struct frame_header){ header.request_id, htons((uint16_t)i), htons((uint16_t)datagrams) };
		if (sendmsg(cache->fd, &message, 0) < 0)
			return;
	}
}

int cache_serve(const struct options *options, char **operands, int count)
{
	const struct app_address address = operand_parse_address(operands[0], NULL);
	struct pollfd requests = { .events = POLLIN };
	struct cache cache = { .ttl = options->ttl };
	int timeout = -1;

	keel_buffer_init(&cache.reply, REPLY_MAX);
	source_open(&cache.source, options);
	requests.fd = cache.fd = app_bind(&address, 0);
	if (options->device)
		cache.feed = feed_start(options->device, &address);
	app_start();
	while (app_wait(&requests, 1, timeout)) {
		const struct batch *batch = app_receive(cache.fd, &count);

		for (int i = 0; i < count; i++)
			cache_handle(&cache, batch->data[i], batch->message[i].msg_len, batch->source[i]);
		if (cache.feed)
			timeout = feed_flush(cache.feed);
	}
	if (cache.feed)
		feed_stop(cache.feed);
	keel_buffer_free(&cache.reply);
	warnx("the host answered %llu requests", cache.requests);
	return EXIT_SUCCESS;
}
