// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/log/logbook.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define WAITING_MAX (1 << 20)

static int complain(struct keel_buffer *error, const char *what, int code)
{
	keel_buffer_printf(error, "%s: %s", what, strerror(code));
	return -code;
}

const char *logbook_name(int64_t day, char out[LOGBOOK_NAME_TEXT])
{
	char time[RECORD_TIME_TEXT];

	snprintf(out, LOGBOOK_NAME_TEXT, "%.10s.log", record_time_show(day * RECORD_DAY, time));
	return out;
}

/* The day of a file of this name, or -1. */
static int64_t day_of(const char *name)
{
	char text[RECORD_TIME_TEXT], own[LOGBOOK_NAME_TEXT];
	int64_t time;
	const int n = snprintf(text, sizeof(text), "%.10sT00:00:00Z", name);

	if (n < 0 || record_time_parse(text, (size_t)n, &time) ||
	    strcmp(logbook_name(time / RECORD_DAY, own), name) != 0)
		return -1;
	return time / RECORD_DAY;
}

int logbook_open(struct logbook *book, const char *folder, unsigned keep, struct keel_buffer *error)
{
	*book = (struct logbook){ .path = folder, .folder = -1, .file = -1, .day = -1, .keep = keep };
	keel_buffer_init(&book->waiting, WAITING_MAX);
	book->folder = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (book->folder < 0)
		return complain(error, folder, errno);
	if (!flock(book->folder, LOCK_EX | LOCK_NB))
		return 0;
	if (errno != EWOULDBLOCK)
		return complain(error, folder, errno);
	keel_buffer_printf(error, "%s: already in use by another nat64ctl log record", folder);
	return -EBUSY;
}

void logbook_close(struct logbook *book)
{
	keel_buffer_free(&book->waiting);
	keel_close_at(&book->file);
	keel_close_at(&book->folder);
	book->file = book->folder = -1;
}

bool logbook_is_other_day(const struct logbook *book, int64_t time)
{
	return time / RECORD_DAY != book->day;
}

bool logbook_is_detached(const struct logbook *book)
{
	char name[LOGBOOK_NAME_TEXT];
	struct stat named, opened;

	if (fstatat(book->folder, logbook_name(book->day, name), &named, 0))
		return errno == ENOENT;
	return !fstat(book->file, &opened) && opened.st_ino != named.st_ino;
}

/* 1: the file's last line has its newline, or there is none. 0, or -errno. */
static int ends_well(int file)
{
	struct stat status;
	char last;

	if (fstat(file, &status))
		return -errno;
	if (!status.st_size)
		return 1;
	if (pread(file, &last, 1, status.st_size - 1) != 1)
		return errno ? -errno : -EIO;
	return last == '\n';
}

/* Days before this one are too old. What cannot be removed is tried again tomorrow. */
static void remove_before(const struct logbook *book, int64_t day)
{
	const int fd = dup(book->folder);
	DIR *all = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *entry;

	if (!all) {
		if (fd >= 0)
			close(fd);
		return;
	}
	rewinddir(all);
	while ((entry = readdir(all))) {
		const int64_t of = day_of(entry->d_name);

		if (of >= 0 && of < day)
			unlinkat(book->folder, entry->d_name, 0);
	}
	closedir(all);
}

int logbook_turn(struct logbook *book, int64_t time, struct keel_buffer *error)
{
	const int64_t day = time / RECORD_DAY;
	char name[LOGBOOK_NAME_TEXT];
	KEEL_AUTO_CLOSE int file = -1;
	int ret;

	logbook_name(day, name);
	file = openat(book->folder, name, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
	if (file < 0)
		return complain(error, name, errno);
	ret = ends_well(file);
	if (ret < 0)
		return complain(error, name, -ret);
	if (!ret)
		keel_buffer_putc(&book->waiting, '\n');
	if (book->keep)
		remove_before(book, day - book->keep);
	if (fsync(book->folder))
		return complain(error, name, errno);
	keel_close_at(&book->file);
	book->file = keel_take_fd(file);
	book->day = day;
	return 0;
}

void logbook_put(struct logbook *book, const struct record *record)
{
	record_write(&book->waiting, record);
}

static int logbook_fail(const struct logbook *book, struct keel_buffer *error, int code)
{
	char name[LOGBOOK_NAME_TEXT];

	keel_buffer_printf(error, "cannot write %s/", book->path);
	return complain(error, logbook_name(book->day, name), code);
}

int logbook_write(struct logbook *book, struct keel_buffer *error)
{
	int ret;

	if (book->waiting.failed)
		return logbook_fail(book, error, -book->waiting.failed);
	ret = keel_disk_write(book->file, book->waiting.data, book->waiting.len);
	if (ret)
		return logbook_fail(book, error, -ret);
	keel_buffer_clear(&book->waiting);
	return 0;
}

int logbook_sync(struct logbook *book, struct keel_buffer *error)
{
	const int ret = logbook_write(book, error);

	if (ret)
		return ret;
	return fdatasync(book->file) ? logbook_fail(book, error, errno) : 0;
}
