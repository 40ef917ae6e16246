// SPDX-License-Identifier: GPL-2.0-or-later
/* The site's overview, as text. */
#include <string.h>

#include "tools/porcupinectl/command.h"

static json_int_t count_of(json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

static void problems_list(json_t *rows, const char *label, FILE *out)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		fprintf(out, "%-10s %s%s%s\n", label, text_of(row, "title"), *text_of(row, "subject") ? ": " : "",
			text_of(row, "subject"));
}

static void mail_show(json_t *mail, FILE *out)
{
	char since[DATE_SIZE];
	json_t *row;
	size_t i;

	fprintf(out, "mail       %lld received, %lld junked, %lld sent, %lld bounced since %s\n",
		count_of(mail, "received"), count_of(mail, "junked"), count_of(mail, "sent"), count_of(mail, "bounced"),
		time_of(mail, "since", since));
	fprintf(out, "           not received: %lld refused, %lld discarded\n", count_of(mail, "refused"),
		count_of(mail, "discarded"));
	json_array_foreach(json_object_get(mail, "missing"), i, row)
		fprintf(out, "           incomplete: %s %s\n", text_of(row, "node"), text_of(row, "why"));
}

static void storage_show(json_t *storage, FILE *out)
{
	char mail[24], kept[24];

	if (!storage)
		return;
	fprintf(out, "stored     %s in mailboxes, %s kept for undelete%s\n",
		size_show((uint64_t)count_of(storage, "mail_bytes"), mail),
		size_show((uint64_t)count_of(storage, "kept_bytes"), kept),
		json_is_true(json_object_get(storage, "complete")) ? "" : "; some shards are not counted");
}

static void disk_show(json_t *disk, FILE *out)
{
	char available[24], total[24], used[24];

	fprintf(out, "disk       %s of %s free on %s", size_show((uint64_t)count_of(disk, "free_bytes"), available),
		size_show((uint64_t)count_of(disk, "total_bytes"), total), text_of(disk, "node"));
	if (json_object_get(disk, "used_bytes"))
		fprintf(out, "; mail takes %s", size_show((uint64_t)count_of(disk, "used_bytes"), used));
	fputc('\n', out);
}

int overview_show(json_t *answer, FILE *out)
{
	json_t *row;
	size_t i;

	fprintf(out, "%s.\n", text_of(answer, "summary"));
	problems_list(json_object_get(answer, "problems"), "problem", out);
	problems_list(json_object_get(answer, "pending"), "pending", out);
	mail_show(json_object_get(answer, "mail"), out);
	storage_show(json_object_get(answer, "storage"), out);
	json_array_foreach(json_object_get(answer, "disks"), i, row)
		disk_show(row, out);
	fprintf(out, "backup     %s\n", text_of(json_object_get(answer, "backup"), "summary"));
	fprintf(out, "junk       %s\n", text_of(json_object_get(answer, "junk_filter"), "summary"));
	json_array_foreach(json_object_get(answer, "steps"), i, row)
		if (!strcmp(text_of(row, "state"), "open") || !strcmp(text_of(row, "state"), "unknown"))
			fprintf(out, "%-10s %s: %s\n", strcmp(text_of(row, "state"), "open") ? "unchecked" : "to do",
				text_of(row, "title"), text_of(row, "command"));
	return 0;
}
