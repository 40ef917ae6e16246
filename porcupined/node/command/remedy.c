// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/remedy.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/assert.h"

#define SHARD_DOWN "a shard does not answer"

static _Thread_local struct remedy *current;

enum remedy_audience remedy_audience(const struct principal *principal)
{
	if (!principal)
		return REMEDY_FOR_SHELL;
	return strchr(principal->name, '@') ? REMEDY_FOR_PAGE : REMEDY_FOR_API;
}

void remedy_begin(struct remedy *remedy, const struct principal *principal)
{
	keel_assert(!current);
	*remedy = (struct remedy){ .audience = remedy_audience(principal) };
	current = remedy;
}

void remedy_end(void)
{
	keel_assert(current);
	current = NULL;
}

static enum remedy_audience remedy_record(const char *command, const char *argument, const char *parameter)
{
	if (!current)
		return REMEDY_FOR_SHELL;
	current->command = command;
	current->parameter = parameter;
	snprintf(current->argument, sizeof(current->argument), "%s", argument ?: "");
	return current->audience;
}

static struct phrase command_spell(const char *before, const char *command, const char *argument, const char *after)
{
	struct phrase phrase;

	snprintf(phrase.text, sizeof(phrase.text), "%sporcupinectl %s%s%s%s", before, command, argument ? " " : "",
		 argument ?: "", after);
	return phrase;
}

struct phrase remedy_hint(const char *command, const char *argument)
{
	if (remedy_record(command, argument, NULL) == REMEDY_FOR_PAGE)
		return (struct phrase){ "" };
	return command_spell(" (", command, argument, ")");
}

struct phrase remedy_see(const char *command)
{
	if (remedy_record(command, NULL, NULL) == REMEDY_FOR_PAGE)
		return (struct phrase){ "" };
	return command_spell(" (see ", command, NULL, ")");
}

struct phrase remedy_command(const char *command, const char *argument)
{
	remedy_record(command, argument, NULL);
	return command_spell("", command, argument, "");
}

struct phrase remedy_option(const char *parameter)
{
	const enum remedy_audience audience = remedy_record(NULL, NULL, parameter);
	struct phrase phrase;

	if (audience == REMEDY_FOR_API) {
		snprintf(phrase.text, sizeof(phrase.text), "\"%s\"", parameter);
		return phrase;
	}
	if (audience == REMEDY_FOR_PAGE)
		snprintf(phrase.text, sizeof(phrase.text), "the option %c%s", toupper(*parameter), parameter + 1);
	else
		snprintf(phrase.text, sizeof(phrase.text), "--%s", parameter);
	for (char *at = phrase.text; (at = strchr(at, '_'));)
		*at = audience == REMEDY_FOR_PAGE ? ' ' : '-';
	return phrase;
}

const char *remedy_option_as(const char *parameter, const char *shell, const char *api, const char *page)
{
	const char *const texts[] = { [REMEDY_FOR_SHELL] = shell, [REMEDY_FOR_API] = api, [REMEDY_FOR_PAGE] = page };

	return texts[remedy_record(NULL, NULL, parameter)];
}

const char *remedy_shard_down(void)
{
	if (remedy_record("cluster status", NULL, NULL) == REMEDY_FOR_PAGE)
		return SHARD_DOWN;
	return SHARD_DOWN " (see porcupinectl cluster status)";
}
