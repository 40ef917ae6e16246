// SPDX-License-Identifier: GPL-2.0-or-later
/* The spool's part of mailq. It does not read the files, whose content is the users'. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/sendmail/spool.h"

/* The service owns the directory, and has no right to another user's file. */
static bool entry_is_stuck(int directory, const struct spool_entry *entry)
{
	struct stat own, status;
	char name[NAME_MAX];

	spool_entry_name(entry, name);
	if (faccessat(directory, name, W_OK, 0))
		return errno != ENOENT;
	return !fstat(directory, &own) && !fstatat(directory, name, &status, 0) && status.st_uid != own.st_uid;
}

static void entry_print(const char *path, const struct spool_entry *entry, const char *state)
{
	const time_t arrival = (time_t)(entry->time_us / 1000000);
	char name[NAME_MAX], date[32] = "";
	struct tm fields;

	if (gmtime_r(&arrival, &fields))
		strftime(date, sizeof(date), "%F %T UTC", &fields);
	spool_entry_name(entry, name);
	printf("spool: %s, uid %" PRIu64 ", %s, %s/%s\n", state, entry->uid, date, path, name);
}

void spool_report(const char *path)
{
	KEEL_AUTO_CLOSE int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entries = { 0 };
	const int ret = directory < 0 ? -errno : spool_list(directory, &entries);
	bool has_failed = false, has_stuck = false;

	/* A host may run without the spool. */
	if (ret && ret != -ENOENT)
		warnx("cannot list the spool %s: %s", path, ret == -EACCES ? "that needs root" : strerror(-ret));
	for (size_t at = 0; at < entries.len; at += sizeof(struct spool_entry)) {
		const struct spool_entry *entry = (const void *)(entries.data + at);

		if (entry->stage == SPOOL_PARTIAL)
			continue;
		if (entry->stage == SPOOL_INVALID) {
			entry_print(path, entry, "FAILED");
			has_failed = true;
		} else if (entry_is_stuck(directory, entry)) {
			entry_print(path, entry, "STUCK");
			has_stuck = true;
		} else {
			entry_print(path, entry, "waiting");
		}
	}
	if (has_stuck)
		puts("spool: the service cannot write to a STUCK file; check its owner and its file system");
	if (has_failed)
		puts("spool: a FAILED message gets no further attempt; see porcupine-sendmail(8)");
	fflush(stdout);
}
