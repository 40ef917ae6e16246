// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/known_clients.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "porcupined/account/login/guess.h"
#include "porcupined/node/tally.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define FILE_NAME "known-clients"
#define FILE_VERSION 1
#define FILE_SIZE_MAX (16 << 20)
#define HEADER_SIZE 8
#define RECORD_SIZE 16

static int records_apply(struct tally *tally, const struct keel_buffer *file)
{
	const uint64_t now = (uint64_t)time(NULL);
	struct keel_cursor in;

	if (file->len % RECORD_SIZE != HEADER_SIZE)
		return -EBADMSG;
	keel_cursor_init(&in, file->data, file->len);
	if (keel_cursor_le64(&in) != FILE_VERSION)
		return -EBADMSG;
	while (keel_cursor_left(&in)) {
		const uint64_t key = keel_cursor_le64(&in);
		const uint64_t expiry = keel_cursor_le64(&in);

		if (expiry > now && expiry - now <= TALLY_LEVEL_MAX / TALLY_SECOND)
			tally_raise(tally, TALLY_KNOWN_CLIENT, key, (expiry - now) * TALLY_SECOND,
				    keel_clock_ms(CLOCK_MONOTONIC_COARSE));
	}
	return 0;
}

void known_clients_load(struct tally *tally, const char *store_path)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file;
	char path[PATH_MAX];
	int ret;

	keel_buffer_init(&file, FILE_SIZE_MAX);
	snprintf(path, sizeof(path), "%s/" FILE_NAME, store_path);
	ret = keel_disk_read(AT_FDCWD, path, &file);
	if (!ret)
		ret = records_apply(tally, &file);
	if (ret && ret != -ENOENT)
		keel_log(KEEL_LOG_WARNING, "cannot read the known clients", "path", path, "error", strerror(-ret),
			 NULL);
}

void known_clients_add(struct tally *tally, const struct in6_addr *client, const char *account)
{
	const struct guess_request request = { .client = *client, .user = account, .hash = "", .password = "" };
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC_COARSE);
	struct guess guess;

	guess_init(&guess, tally, &request, now);
	guess_remember(&guess, now);
	/* The first login follows at once, and may reach another node. */
	tally_flush(tally);
}

static void record_append(void *file, uint64_t key, uint64_t level)
{
	/* A record is appended whole or not at all. */
	if (keel_buffer_reserve(file, RECORD_SIZE))
		return;
	keel_buffer_le64(file, key);
	keel_buffer_le64(file, (uint64_t)time(NULL) + level / TALLY_SECOND);
}

void known_clients_save(struct tally *tally, const char *store_path)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file;
	char path[PATH_MAX];
	int ret;

	keel_buffer_init(&file, FILE_SIZE_MAX);
	keel_buffer_le64(&file, FILE_VERSION);
	tally_visit(tally, TALLY_KNOWN_CLIENT, record_append, &file, keel_clock_ms(CLOCK_MONOTONIC_COARSE));
	/* Without limits.guesses_per_account no client is known, and the store gets no file. */
	if (file.len <= HEADER_SIZE)
		return;
	snprintf(path, sizeof(path), "%s/" FILE_NAME, store_path);
	ret = keel_disk_replace(path, file.data, file.len, true);
	if (ret)
		keel_log(KEEL_LOG_WARNING, "cannot save the known clients", "path", path, "error", strerror(-ret),
			 NULL);
}
