// SPDX-License-Identifier: GPL-2.0-or-later
/* A TLS report (RFC 8460 4.4). */
#include <stdio.h>
#include <sys/param.h>
#include <time.h>

#include "porcupined/filter/report/parse.h"
#include "tools/lib/keel/cleanup.h"

#define JSON_MAX (1u << 20) /* bytes; jansson needs up to 100 times as much */

static const char *member_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

/* Copies the member key, or else the member fallback. */
static void member_copy(char out[REPORT_TEXT_SIZE], const json_t *object, const char *key, const char *fallback)
{
	const char *text = member_text(object, key);

	if (!*text && fallback)
		text = member_text(object, fallback);
	report_text_copy(out, REPORT_TEXT_SIZE, text, strlen(text));
}

/* Reporters that use Go's encoder leave out a zero. */
static bool member_count(const json_t *object, const char *key, uint64_t *count)
{
	const json_t *value = json_object_get(object, key);

	*count = (uint64_t)json_integer_value(value);
	return (!value || json_is_integer(value)) && *count <= REPORT_COUNT_MAX;
}

/* RFC 3339. The offset from UTC is ignored: the summary counts whole days, and reports are to use UTC. */
static uint64_t member_time(const json_t *object, const char *key)
{
	struct tm parts = { 0 };
	const char *rest = strptime(member_text(object, key), "%Y-%m-%d", &parts);
	time_t seconds;

	if (!rest || !*rest || !strptime(rest + 1, "%H:%M:%S", &parts))
		return 0;
	seconds = timegm(&parts);
	return seconds > 0 ? (uint64_t)seconds : 0;
}

static enum report_level line_level(const char *text)
{
	const char *mode = text ? strstr(text, "mode:") : NULL;

	if (!mode)
		return REPORT_LEVEL_NONE;
	mode += strlen("mode:");
	mode += strspn(mode, " \t");
	if (!strncmp(mode, "enforce", strlen("enforce")))
		return REPORT_LEVEL_STRICT;
	return strncmp(mode, "testing", strlen("testing")) ? REPORT_LEVEL_NONE : REPORT_LEVEL_CAUTIOUS;
}

static enum report_level policy_level(const json_t *policy)
{
	const json_t *lines = json_object_get(policy, "policy-string");
	enum report_level level = line_level(json_string_value(lines));

	if (strcmp(member_text(policy, "policy-type"), "sts") != 0)
		return REPORT_LEVEL_NONE;
	for (size_t i = 0; !level && i < json_array_size(lines); i++)
		level = line_level(json_string_value(json_array_get(lines, i)));
	return level;
}

static const char *failures_take(const json_t *details, struct report *report, uint64_t *sum)
{
	for (size_t i = 0; i < json_array_size(details); i++) {
		const json_t *detail = json_array_get(details, i);
		struct report_failure failure = { 0 };

		if (!member_count(detail, "failed-session-count", &failure.count))
			return "a count is not a number up to 10^9";
		if (!failure.count)
			continue;
		member_copy(failure.result, detail, "result-type", NULL);
		member_copy(failure.host, detail, "receiving-mx-hostname", "receiving-ip");
		member_copy(failure.detail, detail, "failure-reason-code", NULL);
		if (keel_buffer_append(&report->rows, &failure, sizeof(failure)))
			return REPORT_NO_MEMORY;
		*sum += failure.count;
	}
	return NULL;
}

static const char *policy_take(const json_t *entry, const char *domain, struct report *report)
{
	const json_t *policy = json_object_get(entry, "policy"), *summary = json_object_get(entry, "summary");
	const enum report_level level = policy_level(policy);
	uint64_t passed, failed, detailed = 0;
	const char *fault;

	if (!*member_text(policy, "policy-domain") || !json_is_object(summary))
		return "a policy lacks its domain or summary";
	if (!report_text_is_domain(member_text(policy, "policy-domain"), domain))
		return NULL;
	if (!member_count(summary, "total-successful-session-count", &passed) ||
	    !member_count(summary, "total-failure-session-count", &failed))
		return "a count is not a number up to 10^9";
	fault = failures_take(json_object_get(entry, "failure-details"), report, &detailed);
	report->is_foreign = false;
	report->level = MAX(report->level, level);
	report->passed += passed;
	/* One session can have several details, so these count only in place of a missing total. */
	report->failed += failed ? failed : MIN(detailed, REPORT_COUNT_MAX);
	/* Without the policy, the sender has not verified the certificate by it. */
	if (level != REPORT_LEVEL_NONE)
		report->proven += passed;
	return fault;
}

/* Before jansson recurses. */
static bool json_is_too_deep(const uint8_t *data, size_t n)
{
	bool in_string = false;
	int depth = 0;

	for (size_t i = 0; i < n && depth <= REPORT_DEPTH_MAX; i++) {
		if (in_string && data[i] == '\\')
			i++;
		else if (data[i] == '"')
			in_string = !in_string;
		else if (!in_string && (data[i] == '[' || data[i] == '{'))
			depth++;
		else if (!in_string && (data[i] == ']' || data[i] == '}'))
			depth--;
	}
	return depth > REPORT_DEPTH_MAX;
}

const char *report_tls_parse(const uint8_t *data, size_t n, const char *domain, struct report *report)
{
	const size_t start = report_content_start(data, n);
	json_auto_t *root = NULL;
	const json_t *policies, *range;
	const char *fault = NULL;

	if (n > JSON_MAX)
		return "the JSON is larger than 1 MiB";
	if (json_is_too_deep(data, n))
		return "the JSON is nested more than 16 levels deep";
	root = json_loadb((const char *)data + start, n - start, JSON_DISABLE_EOF_CHECK, NULL);
	if (!root)
		return "the JSON is truncated or invalid";
	policies = json_object_get(root, "policies");
	if (!json_is_array(policies))
		return "the JSON is not a TLS report with policies";
	range = json_object_get(root, "date-range");
	report->kind = REPORT_TLS;
	report->begin = member_time(range, "start-datetime");
	report->end = member_time(range, "end-datetime");
	report->is_foreign = json_array_size(policies) > 0;
	member_copy(report->reporter, root, "organization-name", "contact-info");
	member_copy(report->id, root, "report-id", NULL);
	for (size_t i = 0; !fault && i < json_array_size(policies); i++)
		fault = policy_take(json_array_get(policies, i), domain, report);
	return fault;
}
