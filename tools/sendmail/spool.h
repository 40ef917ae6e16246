/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The spool keeps the mail that the node cannot accept yet. It is a service, since a directory that every user can write
 * to has no quota. The kernel names the user of each connection, and each message is later submitted as that user, so
 * the node needs no trust in the spool. The service itself never parses a message.
 *
 * A client sends the size of a record.h as a uint64_t, and the record. The reply is an int32_t: 0 once that is on disk,
 * or -errno.
 */
#ifndef SENDMAIL_SPOOL_H
#define SENDMAIL_SPOOL_H

#include <limits.h>
#include <sys/types.h>

#include "tools/lib/keel/buffer.h"

#define SPOOL_FIRST_USER 1000 /* the IDs below are the system's, for which the others cannot use up the spool */

/* spool_client.c. Returns 0 or -errno: -EDQUOT if the spool is full. */
int spool_submit(const char *path, const struct keel_buffer *record);

/* spool.c: listens on path, and delivers to node. Returns a status of sysexits.h after a failure. */
int spool_serve(const char *directory, const char *path, const char *node);

/* spool_delivery.c */
_Noreturn void spool_deliver(int directory, const char *node);

/* spool_report.c: prints the entries of that directory. */
void spool_report(const char *path);

/* spool_entry.c: the files of the directory. */
enum spool_stage { SPOOL_WHOLE, SPOOL_PARTIAL, SPOOL_INVALID, SPOOL_STAGES };

/* Its name has all of this, so a listing needs no other call. */
struct spool_entry {
	uint64_t time_us, pid; /* of its arrival */
	uint64_t uid, size;
	enum spool_stage stage;
};

void spool_entry_name(const struct spool_entry *entry, char name[NAME_MAX]);
/* Returns 0 or -errno. */
int spool_entry_move(int directory, struct spool_entry *entry, enum spool_stage stage);
/* Appends the entries by user ID, and each user's oldest first. Returns 0 or -errno. */
int spool_list(int directory, struct keel_buffer *entries);
/* Stores the record that the client sends, within the quotas. Returns 0 or -errno. */
int spool_receive(int directory, int client, uid_t uid);

/* spool_notice.c: reports the end of the attempts to the postmaster and the user. Returns false if that must be repeated. */
bool spool_notice_send(const struct spool_entry *entry, const char *cause, const char *node, bool is_expired);

#endif
