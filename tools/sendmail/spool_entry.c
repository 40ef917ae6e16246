// SPDX-License-Identifier: GPL-2.0-or-later
/* The files of the spool, and the quotas on them. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/number.h"
#include "tools/sendmail/spool.h"

#define USER_BYTES (128u << 20)
#define USERS_BYTES (1u << 30)  /* of all from SPOOL_FIRST_USER on, since one person may have thousands of IDs */
#define LEAST_BYTES (16u << 10) /* that an entry counts for, which bounds their number */
#define RECEIVE_MS 30000
#define CHUNK 65536

static const char *const suffixes[SPOOL_STAGES] = {
	[SPOOL_WHOLE] = "", [SPOOL_PARTIAL] = ".part", [SPOOL_INVALID] = ".invalid"
};

/* ---- names ---- */

void spool_entry_name(const struct spool_entry *entry, char name[NAME_MAX])
{
	snprintf(name, NAME_MAX, "%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu64 "%s", entry->time_us, entry->pid,
		 entry->uid, entry->size, suffixes[entry->stage]);
}

static bool entry_parse(const char *name, struct spool_entry *entry)
{
	uint64_t *const numbers[] = { &entry->time_us, &entry->pid, &entry->uid, &entry->size };

	for (size_t i = 0; i < KEEL_COUNT(numbers); i++) {
		if (i && *name++ != '-')
			return false;
		if (keel_number_read(&name, KEEL_DECIMAL, i ? UINT32_MAX : INT64_MAX, numbers[i]))
			return false;
	}
	for (entry->stage = 0; entry->stage < SPOOL_STAGES; entry->stage++)
		if (!strcmp(name, suffixes[entry->stage]))
			return true;
	return false;
}

int spool_entry_move(int directory, struct spool_entry *entry, enum spool_stage stage)
{
	char from[NAME_MAX], to[NAME_MAX];

	spool_entry_name(entry, from);
	entry->stage = stage;
	spool_entry_name(entry, to);
	return renameat(directory, from, directory, to) ? -errno : 0;
}

static int entry_compare(const void *a, const void *b)
{
	const struct spool_entry *x = a, *y = b;

	if (x->uid != y->uid)
		return x->uid < y->uid ? -1 : 1;
	return (x->time_us > y->time_us) - (x->time_us < y->time_us);
}

int spool_list(int directory, struct keel_buffer *entries)
{
	struct dirent **files;
	const int n = scandirat(directory, ".", &files, NULL, NULL);

	if (n < 0)
		return -errno;
	for (int i = 0; i < n; i++) {
		struct spool_entry entry = { 0 };

		if (entry_parse(files[i]->d_name, &entry))
			keel_buffer_append(entries, &entry, sizeof(entry));
		free(files[i]);
	}
	free((void *)files);
	if (entries->len)
		qsort(entries->data, entries->len / sizeof(struct spool_entry), sizeof(struct spool_entry),
		      entry_compare);
	return entries->failed;
}

/* ---- arrivals ---- */

static int quota_check(int directory, const struct spool_entry *added)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entries = { 0 };
	uint64_t own = 0, users = 0;
	int ret = spool_list(directory, &entries);

	if (!ret)
		ret = keel_buffer_append(&entries, added, sizeof(*added));
	if (ret)
		return ret;
	for (size_t at = 0; at < entries.len; at += sizeof(*added)) {
		const struct spool_entry *entry = (const void *)(entries.data + at);

		if (entry->uid == added->uid)
			own += MAX(entry->size, LEAST_BYTES);
		if (entry->uid >= SPOOL_FIRST_USER)
			users += MAX(entry->size, LEAST_BYTES);
	}
	if (own > USER_BYTES)
		return -EDQUOT;
	return added->uid >= SPOOL_FIRST_USER && users > USERS_BYTES ? -EDQUOT : 0;
}

/* The name reserves the space. Returns the descriptor or -errno. */
static int entry_create(int directory, const struct spool_entry *entry, const char *name)
{
	/* The inherited descriptor would share its lock with the other processes. */
	KEEL_AUTO_CLOSE int lock = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int ret;

	if (lock < 0 || flock(lock, LOCK_EX))
		return -errno;
	ret = quota_check(directory, entry);
	if (ret)
		return ret;
	ret = openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return ret < 0 ? -errno : ret;
}

/* Returns 0 or -errno. */
static int client_read(int client, void *out, size_t len, uint64_t deadline_ms)
{
	for (size_t got = 0; got < len;) {
		const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC);
		ssize_t n;

		if (now >= deadline_ms || poll(&(struct pollfd){ client, POLLIN }, 1, (int)(deadline_ms - now)) <= 0)
			return -ETIMEDOUT;
		n = read(client, (char *)out + got, len - got);
		if (n < 0 && errno == EAGAIN)
			continue;
		if (n <= 0)
			return -ECONNRESET;
		got += (size_t)n;
	}
	return 0;
}

static int entry_write(int fd, int client, uint64_t size, uint64_t deadline_ms)
{
	static uint8_t chunk[CHUNK];

	while (size) {
		const size_t len = MIN(size, sizeof(chunk));
		int ret = client_read(client, chunk, len, deadline_ms);

		if (!ret)
			ret = keel_disk_write(fd, chunk, len);
		if (ret)
			return ret;
		size -= len;
	}
	return fsync(fd) ? -errno : 0;
}

int spool_receive(int directory, int client, uid_t uid)
{
	const uint64_t deadline_ms = keel_clock_ms(CLOCK_MONOTONIC) + RECEIVE_MS;
	struct spool_entry entry = { keel_clock_us(CLOCK_REALTIME), (uint64_t)getpid(), uid, .stage = SPOOL_PARTIAL };
	KEEL_AUTO_CLOSE int fd = -1;
	char name[NAME_MAX];
	int ret = client_read(client, &entry.size, sizeof(entry.size), deadline_ms);

	if (ret)
		return ret;
	/* A greater one could make the sums wrap. */
	if (entry.size > USER_BYTES)
		return -EDQUOT;
	spool_entry_name(&entry, name);
	fd = entry_create(directory, &entry, name);
	if (fd < 0)
		return fd;
	ret = entry_write(fd, client, entry.size, deadline_ms);
	if (!ret)
		ret = spool_entry_move(directory, &entry, SPOOL_WHOLE);
	if (!ret)
		return keel_disk_sync_directory(directory, ".");
	unlinkat(directory, name, 0);
	return ret;
}
