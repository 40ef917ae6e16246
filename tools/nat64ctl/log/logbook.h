/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of a log (record.h): one a UTC day in a folder, DAY.log, only ever appended to. Time comes in, in milliseconds since 1970. */
#ifndef NAT64CTL_LOG_LOGBOOK_H
#define NAT64CTL_LOG_LOGBOOK_H

#include "tools/nat64ctl/log/record.h"

struct logbook {
	const char *path; /* of the directory; the caller's */
	int folder, file; /* -1: not open */
	int64_t day;      /* of file; since 1970 */
	unsigned keep;    /* days that files are kept; 0: for ever */
	struct keel_buffer waiting;
};

#define LOGBOOK_NAME_TEXT 24

/* Opens and locks the folder; keep: as above. 0 or -errno with error: -EBUSY: another recorder has it. logbook_close() in any case. */
int logbook_open(struct logbook *book, const char *folder, unsigned keep, struct keel_buffer *error);
/* What waits is lost. */
void logbook_close(struct logbook *book);

/* Whether a line of this time belongs to another file than the open one. */
bool logbook_is_other_day(const struct logbook *book, int64_t time);
/* Whether the open file has been removed, renamed or replaced. */
bool logbook_is_detached(const struct logbook *book);
/* Opens the day's file, which begins a line if the last one was torn, and removes those that are too old. 0 or -errno with error. */
int logbook_turn(struct logbook *book, int64_t time, struct keel_buffer *error);
/* A line, which waits to be written. */
void logbook_put(struct logbook *book, const struct record *record);
/* Writes what waits. 0 or -errno with error. */
int logbook_write(struct logbook *book, struct keel_buffer *error);
/* The same, and it is on the disk. */
int logbook_sync(struct logbook *book, struct keel_buffer *error);

/* The name of a day's file, into out, which is returned. */
const char *logbook_name(int64_t day, char out[LOGBOOK_NAME_TEXT]);

#endif
