// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/wire/location.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "jvm-broker/archive/archive.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define SEPARATOR "!/"
#define INFLATED_MAX (256u << 20) /* bytes, of all levels together */

static bool digests_add_file(struct wire_digests *digests, int fd)
{
	uint8_t block[1 << 16], digest[WIRE_SHA256_SIZE / 2];
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	ssize_t n = -1;

	if (context && EVP_DigestInit_ex(context, EVP_sha256(), NULL))
		do
			n = read(fd, block, sizeof(block));
		while (n > 0 && EVP_DigestUpdate(context, block, (size_t)n));
	if (n == 0 && EVP_DigestFinal_ex(context, digest, NULL))
		keel_hex_encode(digest, sizeof(digest), digests->hex[digests->n++]);
	EVP_MD_CTX_free(context);
	return digests->n;
}

/* 'path' is the rest of the location. Returns why an entry has no digest, or NULL. */
static const char *digests_add_entries(struct wire_digests *digests, const uint8_t *data, size_t size, const char *path,
				       struct archive_inflater *inflater, struct keel_arena *arena)
{
	/* Stored entries are hashed in place, whatever their size. */
	static const struct archive_limits limits = { 1u << 20, UINT32_MAX, (uint64_t)16 << 30 };
	uint64_t inflated = 0;

	while (!strncmp(path, SEPARATOR, strlen(SEPARATOR))) {
		const char *name = path + strlen(SEPARATOR);
		uint8_t digest[WIRE_SHA256_SIZE / 2];
		const struct archive_entry *entry;
		struct archive archive;

		path = strstr(name, SEPARATOR) ?: name + strlen(name);
		if (archive_open(data, size, &limits, arena, &archive))
			return "its archive cannot be read";
		entry = archive_find(&archive, name, (size_t)(path - name));
		if (!entry) /* a directory, such as BOOT-INF/classes */
			return NULL;
		if (digests->n == WIRE_LEVELS_MAX)
			return "it is nested too deeply";
		size = entry->size;
		if (entry->method != ARCHIVE_STORED)
			inflated += size;
		if (inflated > INFLATED_MAX)
			return "it unpacks to more than 256 MiB";
		if (archive_read(&archive, entry, inflater, arena, &data) ||
		    !EVP_Digest(data, size, digest, NULL, EVP_sha256(), NULL))
			return "it cannot be read";
		keel_hex_encode(digest, sizeof(digest), digests->hex[digests->n++]);
	}
	return NULL;
}

static const char *digests_add_nested(struct wire_digests *digests, int fd, size_t size, const char *path)
{
	struct archive_inflater *inflater = archive_inflater_new();
	void *data = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
	const char *why = "its archive cannot be read";
	struct keel_arena arena;

	keel_arena_init(&arena, 0);
	if (inflater && data != MAP_FAILED)
		why = digests_add_entries(digests, data, size, path, inflater, &arena);
	keel_arena_free(&arena);
	if (data != MAP_FAILED)
		munmap(data, size);
	archive_inflater_free(&inflater);
	return why;
}

const char *wire_location_digests(struct wire_digests *out, const char *file, const char *location)
{
	KEEL_AUTO_CLOSE int fd = -1;
	const size_t len = strlen(file);
	struct stat status;

	out->n = 0;
	if (stat(file, &status) || !S_ISREG(status.st_mode))
		return NULL;
	fd = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	if (fd < 0 || fstat(fd, &status) || !digests_add_file(out, fd))
		return NULL;
	if (strncmp(location, file, len) != 0 || !location[len])
		return NULL;
	return digests_add_nested(out, fd, (size_t)status.st_size, location + len);
}
