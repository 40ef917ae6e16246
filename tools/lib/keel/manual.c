// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/manual.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

#define SETTINGS_BEFORE "settings before "

/* In mdoc, each sentence begins a line, and a line that begins with a dot or an apostrophe is a macro. */
static void text_print(const char *text)
{
	if (*text == '.' || *text == '\'')
		fputs("\\&", stdout);
	for (const char *at = text; *at; at++) {
		const bool follows_period = at > text && at[-1] == '.';

		if (*at == ' ' && follows_period && isalnum((unsigned char)at[1]))
			putchar('\n');
		else if (*at == '\\')
			fputs("\\e", stdout);
		else
			putchar(*at);
	}
	putchar('\n');
}

static void setting_print(const struct keel_manual *manual, const struct keel_setting *row)
{
	const char *mark = manual->setting_mark ? manual->setting_mark(row) : NULL;

	printf(".It Va %s", row->name);
	if (mark)
		printf(" Pq %s", mark);
	putchar('\n');
	text_print(row->help);
	printf("Default: %s.\n", row->default_value && *row->default_value ? row->default_value : "empty");
	if (row->restart)
		puts("A change takes effect at the next start.");
}

/* These return false if there is nothing to list. */
static bool settings_print(const struct keel_manual *manual, const struct keel_setting **next,
			   const struct keel_setting *end)
{
	if (!end || end <= *next)
		return false;
	for (; *next < end; (*next)++)
		setting_print(manual, *next);
	return true;
}

static bool entries_print(const struct keel_manual *manual, const char *list)
{
	const char *previous = "";

	for (size_t i = 0; i < manual->entry_count; i++) {
		const struct keel_manual_entry *entry = &manual->entries[i];

		if (strcmp(entry->list, list) != 0 || !strcmp(entry->name, previous))
			continue;
		printf(".It Dv %s\n", entry->name);
		text_print(entry->text);
		previous = entry->name;
	}
	return *previous;
}

static bool list_print(const struct keel_manual *manual, const char *list, const struct keel_setting **next)
{
	const struct keel_settings *table = manual->settings;

	if (!strcmp(list, "settings"))
		return settings_print(manual, next, table->rows + table->n);
	if (!strncmp(list, SETTINGS_BEFORE, strlen(SETTINGS_BEFORE)))
		return settings_print(manual, next, keel_settings_row(table, list + strlen(SETTINGS_BEFORE), NULL));
	return entries_print(manual, list);
}

int keel_manual_generate(const struct keel_manual *manual)
{
	const struct keel_setting *next = manual->settings->rows;
	KEEL_AUTO_FREE char *line = NULL;
	size_t size = 0;

	while (getline(&line, &size, stdin) > 0) {
		if (*line != '@') {
			fputs(line, stdout);
			continue;
		}
		line[strcspn(line, "\n")] = '\0';
		puts(".Bl -tag -width Ds");
		if (!list_print(manual, line + 1, &next)) {
			fprintf(stderr, "%s: no such entries; see tools/lib/keel/manual.h\n", line);
			return 1;
		}
		puts(".El");
	}
	return fflush(stdout) || ferror(stdout) || ferror(stdin);
}
