// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/digest.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "jvm-broker/archive/archive.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define SEPARATOR "!/"

static bool digests_add_file(struct digests *digests, int fd)
{
	uint8_t block[1 << 16], digest[SECURITY_DIGEST_LEN / 2];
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
static const char *digests_add_entries(struct digests *digests, const uint8_t *data, size_t size, const char *path,
				       struct archive_inflater *inflater, struct keel_arena *arena)
{
	while (!strncmp(path, SEPARATOR, strlen(SEPARATOR))) {
		const char *name = path + strlen(SEPARATOR);
		uint8_t digest[SECURITY_DIGEST_LEN / 2];
		const struct archive_entry *entry;
		struct archive archive;

		path = strstr(name, SEPARATOR) ?: name + strlen(name);
		if (archive_open(data, size, NULL, arena, &archive))
			return "its archive cannot be read";
		entry = archive_find(&archive, name, (size_t)(path - name));
		if (!entry) /* a directory, such as BOOT-INF/classes */
			return NULL;
		if (digests->n == DIGEST_LEVELS_MAX)
			return "it is nested too deeply";
		size = entry->size;
		if (archive_read(&archive, entry, inflater, arena, &data) ||
		    !EVP_Digest(data, size, digest, NULL, EVP_sha256(), NULL))
			return "it cannot be read";
		keel_hex_encode(digest, sizeof(digest), digests->hex[digests->n++]);
	}
	return NULL;
}

static const char *digests_add_nested(struct digests *digests, int fd, size_t size, const char *path)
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

void digests_compute(struct digests *out, const char *file, const char *location)
{
	KEEL_AUTO_CLOSE int fd = -1;
	const size_t len = strlen(file);
	struct stat status;
	const char *why;

	out->n = 0;
	if (stat(file, &status) || !S_ISREG(status.st_mode))
		return;
	fd = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	if (fd < 0 || fstat(fd, &status) || !digests_add_file(out, fd))
		return;
	if (strncmp(location, file, len) != 0 || !location[len])
		return;
	why = digests_add_nested(out, fd, (size_t)status.st_size, location + len);
	if (why)
		fprintf(stderr, "dvm-run: cannot compute the digest of %s: %s; a revocation of it has no effect\n",
			location, why);
}
