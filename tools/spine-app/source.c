// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/spine-app/source.h"

#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/spine-app/operand.h"

#define BLOCK_SIZE 1024  /* bytes: with any key, a block's reply fits one datagram */
#define SERVER_TIMEOUT 5 /* seconds */

/* Each miss comes here, and printf() would take half of this program's instructions. */
static void reply_begin_value(struct keel_buffer *reply, const char *key, uint64_t flags, uint64_t size)
{
	keel_buffer_puts(reply, "VALUE ");
	keel_buffer_puts(reply, key);
	keel_buffer_putc(reply, ' ');
	keel_buffer_decimal(reply, flags);
	keel_buffer_putc(reply, ' ');
	keel_buffer_decimal(reply, size);
	keel_buffer_puts(reply, "\r\n");
}

/* ---- files ----------------------------------------------------------------------------------------------------- */

/* The key is PATH:BLOCK. The first block that is not full is the last; it may be empty. */
static int directory_get(const struct source *source, const char *key, struct keel_buffer *reply)
{
	const struct open_how how = {
		.flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY,
		.resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS,
	};
	const char *colon = strrchr(key, ':');
	char path[SOURCE_KEY_MAX + 1], data[BLOCK_SIZE], *end;
	KEEL_AUTO_CLOSE int fd = -1;
	unsigned long long block;
	struct stat status;
	ssize_t length;

	if (!colon || !isdigit((unsigned char)colon[1]))
		return -ENOENT;
	block = strtoull(colon + 1, &end, 10);
	snprintf(path, sizeof(path), "%.*s", (int)(colon - key), key);
	fd = (int)syscall(SYS_openat2, source->directory, path, &how, sizeof(how));
	if (*end || fd < 0 || fstat(fd, &status) || !S_ISREG(status.st_mode) ||
	    block > (uint64_t)status.st_size / BLOCK_SIZE)
		return -ENOENT;
	length = pread(fd, data, sizeof(data), (off_t)(block * BLOCK_SIZE));
	if (length < 0)
		return -errno;
	reply_begin_value(reply, key, 0, (uint64_t)length);
	keel_buffer_append(reply, data, (size_t)length);
	return keel_buffer_puts(reply, "\r\n");
}

/* ---- memcached ------------------------------------------------------------------------------------------------- */

static int memcached_connect(struct source *source)
{
	const struct timeval timeout = { .tv_sec = SERVER_TIMEOUT };
	const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int ret;

	if (fd < 0)
		return -errno;
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	if (!connect(fd, (const struct sockaddr *)&source->server, sizeof(source->server)))
		source->connection = fdopen(fd, "r");
	if (source->connection)
		return 0;
	ret = -errno;
	close(fd);
	return ret;
}

/* Reads the number after @prefix, such as " t" in "VA 5 f0 t-1". */
static bool field_parse(char **text, const char *prefix, long long *value)
{
	const size_t length = strlen(prefix);
	const char *start = *text + length;

	if (strncmp(*text, prefix, length) != 0)
		return false;
	*value = strtoll(start, text, 10);
	return *text != start;
}

/* By the meta command of memcached 1.6, since "get" does not report when an item expires. */
static int memcached_fetch(const struct source *source, const char *key, struct keel_buffer *reply, uint64_t *ttl)
{
	char line[SOURCE_KEY_MAX + 32], data[4096], *at = line;
	const ssize_t length = stpcpy(stpcpy(stpcpy(line, "mg "), key), " f t v\r\n") - line;
	long long size, flags, left;

	/* NOLINTNEXTLINE(clang-analyzer-unix.Stream): a failed connection has set errno */
	if (send(fileno(source->connection), line, (size_t)length, MSG_NOSIGNAL) != length ||
	    !fgets(line, sizeof(line), source->connection))
		return -ECONNRESET;
	if (!strncmp(line, "EN", 2))
		return -ENOENT;
	if (!field_parse(&at, "VA ", &size) || !field_parse(&at, " f", &flags) || !field_parse(&at, " t", &left) ||
	    size < 0 || size > INT32_MAX)
		return -EPROTO;
	/* memcached's clock counts whole seconds, so the last one may be nearly over */
	if (left >= 0)
		*ttl = MIN(*ttl, (uint64_t)MAX(left - 1, 0));
	reply_begin_value(reply, key, (uint64_t)flags, (uint64_t)size);
	for (size_t remaining = (size_t)size + 2; remaining;) {
		const size_t part = fread(data, 1, MIN(remaining, sizeof(data)), source->connection);

		if (!part)
			return -EPROTO;
		if (keel_buffer_append(reply, data, part))
			return reply->failed;
		remaining -= part;
	}
	return 0;
}

static int memcached_get(struct source *source, const char *key, struct keel_buffer *reply, uint64_t *ttl)
{
	int ret = -ECONNRESET;

	/* a connection that was idle while the server restarted fails once */
	for (int attempts = source->connection ? 2 : 1; attempts && ret == -ECONNRESET; attempts--) {
		ret = source->connection ? 0 : memcached_connect(source);
		if (ret)
			return ret;
		ret = memcached_fetch(source, key, reply, ttl);
		if (ret && ret != -ENOENT) {
			fclose(source->connection);
			source->connection = NULL;
		}
	}
	return ret;
}

void source_open(struct source *source, const struct options *options)
{
	*source = (struct source){ .directory = -1 };
	if (!options->memcached == !options->directory)
		errx(EXIT_USAGE, "give either --memcached IPV4:PORT or --directory PATH");
	if (options->memcached) {
		const struct app_address server = operand_parse_address(options->memcached, NULL);

		source->server = (struct sockaddr_in){ AF_INET, server.port, { server.address } };
		return;
	}
	source->directory = open(options->directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (source->directory < 0)
		err(EXIT_FAILURE, "cannot open %s", options->directory);
}

int source_get(struct source *source, const char *key, struct keel_buffer *reply, uint64_t *ttl)
{
	return source->directory >= 0 ? directory_get(source, key, reply) : memcached_get(source, key, reply, ttl);
}
