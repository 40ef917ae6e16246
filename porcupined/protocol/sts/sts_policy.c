// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/sts/sts_policy.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define RECORD_VERSION "v=STSv1"
#define BOM "\xef\xbb\xbf"
#define BLANKS " \t"

static bool record_read_id(const char *record, char id[STS_ID_SIZE])
{
	for (const char *at = strchr(record, ';'); at; at = strchr(at, ';')) {
		size_t length = 0;

		at += 1 + strspn(at + 1, BLANKS);
		if (strncmp(at, "id=", 3) != 0)
			continue;
		at += 3;
		while (isalnum((unsigned char)at[length]))
			length++;
		if (!length || length >= STS_ID_SIZE || length != strcspn(at, ";" BLANKS))
			return false;
		memcpy(id, at, length);
		id[length] = '\0';
		return true;
	}
	return false;
}

bool sts_record_parse(const struct keel_buffer *records, char id[STS_ID_SIZE])
{
	const char *all = (const char *)records->data, *found = NULL;

	for (size_t at = 0; at < records->len; at += strlen(all + at) + 1) {
		const char *record = all + at;
		const size_t length = strcspn(record, ";" BLANKS);

		if (length != strlen(RECORD_VERSION) || strncmp(record, RECORD_VERSION, length) != 0)
			continue;
		if (found)
			return false;
		found = record;
	}
	return found && record_read_id(found, id);
}

static char *text_trim(char *text)
{
	size_t length = strlen(text);

	while (length && strchr(BLANKS, text[length - 1]))
		text[--length] = '\0';
	return text + strspn(text, BLANKS);
}

void sts_policy_add_pattern(struct sts_policy *policy, const char *pattern)
{
	size_t length = strlen(pattern);

	if (length && pattern[length - 1] == '.')
		length--;
	if (!length)
		return;
	keel_buffer_append(&policy->patterns, pattern, length);
	keel_buffer_putc(&policy->patterns, '\0');
}

static const char *policy_complete(struct sts_policy *policy, const char *version, const char *mode,
				   const char *max_age)
{
	if (!version || strcasecmp(version, "STSv1") != 0)
		return "the policy's version is not STSv1";
	if (!mode)
		return "the policy has no mode";
	if (!strcasecmp(mode, "enforce"))
		policy->mode = STS_MODE_ENFORCE;
	else if (!strcasecmp(mode, "testing"))
		policy->mode = STS_MODE_TESTING;
	else if (strcasecmp(mode, "none") != 0)
		return "the policy's mode is not enforce, testing or none";
	if (!max_age || !*max_age || max_age[strspn(max_age, "0123456789")])
		return "the policy's max_age is not a number";
	policy->max_age = strtoull(max_age, NULL, 10);
	if (policy->max_age > STS_MAX_AGE_MAX)
		policy->max_age = STS_MAX_AGE_MAX;
	if (policy->patterns.failed)
		return "out of memory";
	if (policy->mode != STS_MODE_NONE && !policy->patterns.len)
		return "the policy has no mx";
	return NULL;
}

const char *sts_policy_parse(char *text, struct sts_policy *policy)
{
	const char *version = NULL, *mode = NULL, *max_age = NULL, *error;

	*policy = (struct sts_policy){ .mode = STS_MODE_NONE };
	if (!strncmp(text, BOM, strlen(BOM)))
		text += strlen(BOM);
	while (text) {
		char *value = strsep(&text, "\r\n");
		const char *key = text_trim(strsep(&value, ":"));

		if (!value)
			continue;
		value = text_trim(value);
		/* RFC 8461 3.2: of a repeated field other than mx, the first counts. */
		if (!strcasecmp(key, "mx"))
			sts_policy_add_pattern(policy, value);
		else if (!version && !strcasecmp(key, "version"))
			version = value;
		else if (!mode && !strcasecmp(key, "mode"))
			mode = value;
		else if (!max_age && !strcasecmp(key, "max_age"))
			max_age = value;
	}
	error = policy_complete(policy, version, mode, max_age);
	if (error)
		keel_buffer_free(&policy->patterns);
	return error;
}

bool sts_policy_allows(const struct sts_policy *policy, const char *host)
{
	const char *all = (const char *)policy->patterns.data, *parent = strchr(host, '.');

	for (size_t at = 0; at < policy->patterns.len; at += strlen(all + at) + 1) {
		const char *pattern = all + at;

		if (!strcasecmp(pattern, host))
			return true;
		/* RFC 8461 4.1: a wildcard stands for exactly one label. */
		if (*pattern == '*' && parent && !strcasecmp(pattern + 1, parent))
			return true;
	}
	return false;
}
