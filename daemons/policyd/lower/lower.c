// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/lower/lower.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

#define DEVICES "/sys/class/net/"
#define LOWER_PREFIX "lower_"

/* The device, then each lower device once for each path to it. */
struct stack {
	char names[OSNC_DEVICE_LOWERS_MAX + 1][OSNC_DEVICE_NAME_SIZE];
	unsigned count;
};

/* Appends the direct lower devices of an entry. Returns 0, -E2BIG if they do not fit, or another -errno. */
static int stack_extend(struct stack *stack, unsigned index)
{
	char path[sizeof(DEVICES) + OSNC_DEVICE_NAME_SIZE];
	DIR *directory;
	int ret = 0;

	snprintf(path, sizeof(path), DEVICES "%s", stack->names[index]);
	directory = opendir(path);
	if (!directory)
		return errno == ENOENT || errno == ENOTDIR ? 0 : -errno;
	for (const struct dirent *file = readdir(directory); file && !ret; file = readdir(directory)) {
		if (strncmp(file->d_name, LOWER_PREFIX, strlen(LOWER_PREFIX)) != 0)
			continue;
		if (stack->count == KEEL_COUNT(stack->names))
			ret = -E2BIG;
		else
			snprintf(stack->names[stack->count++], OSNC_DEVICE_NAME_SIZE, "%.*s", OSNC_DEVICE_NAME_SIZE - 1,
				 file->d_name + strlen(LOWER_PREFIX));
	}
	closedir(directory);
	return ret;
}

static int stack_read(struct stack *stack, const char *name)
{
	int ret = 0;

	stack->count = 0;
	if (strlen(name) >= OSNC_DEVICE_NAME_SIZE || strchr(name, '/'))
		return 0;
	memcpy(stack->names[stack->count++], name, strlen(name) + 1);
	for (unsigned i = 0; !ret && i < stack->count; i++)
		ret = stack_extend(stack, i);
	return ret;
}

static bool answer_is_stricter(const struct access_answer *answer, const struct access_answer *than)
{
	if (answer->verdict == than->verdict)
		return answer->recorded && !than->recorded;
	return answer->verdict == OSNC_ACCESS_REFUSED || than->verdict == OSNC_ACCESS_ALLOWED;
}

static int lower_compare(struct access_probe *probe, const struct access_request *upper, const char *name,
			 struct access_answer *answer, struct lower_cause *cause)
{
	const struct access_request request = { upper->subject, { ACCESS_DEVICE, { name } }, upper->operation };
	struct access_answer found;
	const int ret = access_probe_explain(probe, &request, &found);

	if (ret || !answer_is_stricter(&found, answer))
		return ret;
	*answer = found;
	snprintf(cause->name, sizeof(cause->name), "%s", name);
	return 0;
}

int lower_explain(struct access_probe *probe, const struct access_module_table *devices,
		  const struct access_request *request, struct access_answer *answer, struct lower_cause *cause)
{
	struct stack stack;
	int ret;

	*cause = (struct lower_cause){ .is_exceeded = false };
	if (request->object.class != ACCESS_DEVICE || !request->object.facts[0] || !devices->count)
		return 0;
	ret = stack_read(&stack, request->object.facts[0]);
	for (unsigned i = 1; !ret && i < stack.count; i++)
		if (access_lower_is_named(probe->origin, stack.names[i]))
			ret = lower_compare(probe, request, stack.names[i], answer, cause);
	if (ret != -E2BIG)
		return ret;
	cause->is_exceeded = true;
	ret = 0;
	for (unsigned i = 0; !ret && i < devices->count; i++) {
		const struct access_module_entry *entry = &devices->entries[i];

		if (entry->key.kind == OSNC_DEVICE_KEY_CLASS)
			ret = lower_compare(probe, request, probe->origin->labels->objects[entry->value].facts[0],
					    answer, cause);
	}
	return ret;
}
