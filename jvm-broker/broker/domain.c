// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/domain.h"

#include <errno.h>
#include <stdio.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/setting.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"

static int jars_add(struct domain_limits *limits, const char *pattern, struct keel_buffer *cause)
{
	const size_t len = strlen(limits->jars), capacity = sizeof(limits->jars) - len;

	if ((size_t)snprintf(limits->jars + len, capacity, "%s%s", len ? "," : "", pattern) < capacity)
		return 0;
	keel_buffer_printf(cause, "the patterns have more than %d bytes", DOMAIN_JARS_SIZE - 1);
	return -EINVAL;
}

int domain_limits_parse(const char *entry, struct domain_limits *out, struct keel_buffer *error)
{
	static const struct keel_setting rows[] = {
		{ "work", KEEL_SETTING_NUMBER, offsetof(struct domain_limits, work), "0", 1 },
		{ "memory", KEEL_SETTING_SIZE, offsetof(struct domain_limits, memory), "0", 1 },
		{ "threads", KEEL_SETTING_NUMBER, offsetof(struct domain_limits, threads), "0", 1 },
		{ "resources", KEEL_SETTING_NUMBER, offsetof(struct domain_limits, resources), "0", 1 },
	};
	static const struct keel_settings table = { rows, KEEL_COUNT(rows), sizeof(*out) };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer copy = { 0 };
	char *words = keel_buffer_append(&copy, entry, strlen(entry) + 1) ? (char[]){ "" } : (char *)copy.data;
	char *rest;
	const char *name = strtok_r(words, " \t", &rest) ?: "", *word = strtok_r(NULL, " \t", &rest);
	int ret = 0;

	if (!word || strlen(name) > REWRITE_DOMAIN_MAX || name[strspn(name, NAME_CHARACTERS)]) {
		keel_buffer_printf(
			error,
			"policy.limits: \"%s\" is not a domain of up to %d letters, digits, _ or -, followed by "
			"words such as jar=plugins/* work=1000000 memory=64M threads=4",
			entry, REWRITE_DOMAIN_MAX);
		return -EINVAL;
	}
	*out = (struct domain_limits){ 0 };
	snprintf(out->name, sizeof(out->name), "%s", name);
	for (; word && !ret; word = strtok_r(NULL, " \t", &rest))
		ret = strncmp(word, "jar=", 4) ? keel_settings_set(&table, out, word, &cause)
					       : jars_add(out, word + 4, &cause);
	if (!ret && (!*out->jars || !(out->work || out->memory || out->threads || out->resources))) {
		keel_buffer_puts(&cause, "an entry needs jar=PATTERN and at least one limit");
		ret = -EINVAL;
	}
	if (ret)
		keel_buffer_printf(error, "policy.limits: \"%s\": %s", entry, keel_buffer_text(&cause) ?: "");
	return ret;
}
