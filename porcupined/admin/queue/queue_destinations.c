// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb queue.destinations. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/queue/queue_select.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

#define ROWS_MAX 500 /* a line of the control socket holds a MiB */

struct destination {
	char domain[256];
	uint64_t entries, held, bytes;
	struct store_message oldest;
};

struct survey {
	json_t *places;          /* the index of each domain's row */
	struct keel_buffer rows; /* struct destination */
};

static void survey_exit(struct survey *survey)
{
	json_decref(survey->places);
	keel_buffer_free(&survey->rows);
}

static struct destination *survey_rows(const struct survey *survey, size_t *n)
{
	*n = survey->rows.len / sizeof(struct destination);
	return (struct destination *)(void *)survey->rows.data;
}

static int survey_count(struct survey *survey, const char *recipient, const struct store_message *message)
{
	const char *end = recipient + strcspn(recipient, "\t"),
		   *at = memrchr(recipient, '@', (size_t)(end - recipient));
	struct destination fresh = { .oldest = *message }, *row;
	size_t n;

	snprintf(fresh.domain, sizeof(fresh.domain), "%.*s", at ? (int)(end - at - 1) : 0, at ? at + 1 : "");
	for (char *letter = fresh.domain; *letter; letter++)
		if (*letter >= 'A' && *letter <= 'Z')
			*letter += 'a' - 'A';
	if (!json_object_get(survey->places, fresh.domain)) {
		survey_rows(survey, &n);
		if (json_object_set_new_nocheck(survey->places, fresh.domain, json_integer((json_int_t)n)) ||
		    keel_buffer_append(&survey->rows, &fresh, sizeof(fresh)))
			return -ENOMEM;
	}
	row = survey_rows(survey, &n) + json_integer_value(json_object_get(survey->places, fresh.domain));
	row->entries++;
	row->held += (message->flags & QUEUE_HELD) != 0;
	row->bytes += message->size;
	if (message->date < row->oldest.date)
		row->oldest = *message;
	return 0;
}

static int survey_take(const struct admin *admin, const struct queue_entries *entries, struct survey *survey)
{
	int ret = 0;

	for (size_t i = 0; !ret && i < entries->n; i++) {
		struct store_account account;
		struct mail_read read;

		if (admin->progress && admin->progress(i, entries->n, admin->arg))
			return -ECANCELED;
		ret = queue_entries_open(admin, entries, i, &account, &read);
		if (!ret) {
			ret = survey_count(survey, read.delivered_to, &entries->messages[i]);
			mail_read_close(&read);
		}
		/* It has been sent since the listing, or is damaged and never will be. */
		if (ret == -ENOENT || ret == -EBADMSG)
			ret = 0;
	}
	return ret;
}

static int destination_compare(const void *one, const void *other)
{
	const struct destination *a = one, *b = other;

	if (a->entries != b->entries)
		return a->entries > b->entries ? -1 : 1;
	return strcmp(a->domain, b->domain);
}

/* Replaces the entries with the oldest of each row, whose last attempt stands for the destination. */
static int rows_describe(const struct admin *admin, const struct destination *rows, size_t n,
			 struct queue_entries *entries, json_t *list)
{
	KEEL_AUTO_FREE struct admin_attempt *attempts = NULL;
	int ret;

	for (size_t i = 0; i < n; i++)
		entries->messages[i] = rows[i].oldest;
	ret = queue_entries_ask(admin, entries, n, &attempts);
	for (size_t i = 0; !ret && i < n; i++)
		json_array_append_new(list,
				      json_pack("{s:s, s:I, s:I, s:I, s:I, s:s}", "domain", rows[i].domain, "entries",
						(json_int_t)rows[i].entries, "held",
						(json_int_t)(attempts[i].held ? rows[i].entries : rows[i].held),
						"bytes", (json_int_t)rows[i].bytes, "oldest",
						(json_int_t)rows[i].oldest.date, "last_answer", attempts[i].said));
	return ret;
}

ADMIN_RUN(admin_queue_destinations)
{
	KEEL_CLEANUP(queue_entries_free) struct queue_entries entries = { .n = 0 };
	KEEL_CLEANUP(survey_exit) struct survey survey = { json_object() };
	json_auto_t *list = json_array();
	struct destination *rows;
	size_t n;
	int ret = queue_entries_find(admin, &(struct queue_selection){ .entry = 0 }, &entries, error);

	if (ret)
		return ret;
	ret = survey_take(admin, &entries, &survey);
	rows = survey_rows(&survey, &n);
	if (n)
		qsort(rows, n, sizeof(*rows), destination_compare);
	if (!ret)
		ret = rows_describe(admin, rows, n < ROWS_MAX ? n : ROWS_MAX, &entries, list);
	if (ret)
		return admin_say(error, ret, "cannot read the queue: %s", strerror(-ret));
	*result = json_pack("{s:O, s:I}", "destinations", list, "total", (json_int_t)n);
	if (n > ROWS_MAX)
		admin_warn(*result, "only the %d longest of %zu destinations are listed", ROWS_MAX, n);
	if (entries.unreadable)
		json_object_set_new(*result, "unreadable_queues", json_integer((json_int_t)entries.unreadable));
	return 0;
}
