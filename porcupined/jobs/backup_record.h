/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The site's record of its backups. Times are Unix seconds, and 0 means none. No I/O. */
#ifndef PORCUPINED_JOBS_BACKUP_RECORD_H
#define PORCUPINED_JOBS_BACKUP_RECORD_H

#include <jansson.h>
#include <stdbool.h>

#define BACKUP_TEXT_SIZE 400

enum backup_outcome {
	BACKUP_GOOD,
	BACKUP_FAILED,
	BACKUP_DAMAGED, /* has failed because the store is damaged */
	BACKUP_PENDING, /* the directory is complete, and the caller's own step follows */
};

struct backup_report {
	enum backup_outcome outcome;
	json_int_t began, ended;
	json_int_t node;             /* its id in the cluster */
	bool is_scheduled;           /* the caller has stated 'every' */
	json_int_t every;            /* seconds between backups; 0 ends the schedule */
	char text[BACKUP_TEXT_SIZE]; /* the place of a good backup, or the cause of a failure; UTF-8 */
};

struct backup_record {
	json_int_t time;          /* of the last good backup */
	json_int_t node;          /* the id of the member that made it, or 0 if only the name in 'place' is known */
	json_int_t days;          /* with a good backup, since the last long pause */
	json_int_t deadline;      /* for the next scheduled one */
	json_int_t schedule_node; /* the id of the member that made the last good scheduled one, or 0 */
	json_int_t failed;
	bool schedule_failed; /* the failure is that of a scheduled backup */
	bool has_grace;       /* such a failure is no problem before the deadline */
	char place[BACKUP_TEXT_SIZE], error[BACKUP_TEXT_SIZE];
};

void backup_record_apply(struct backup_record *record, const struct backup_report *report);
/* The time after which the next good backup is overdue. */
json_int_t backup_record_due(const struct backup_record *record);
/* Whether the last backup has failed, and that is a problem by now. */
bool backup_record_is_failing(const struct backup_record *record, json_int_t now);
json_t *backup_record_encode(const struct backup_record *record);
/* Absent members read as none, and so does NULL. */
struct backup_record backup_record_decode(const json_t *object);

#endif
