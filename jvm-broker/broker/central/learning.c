// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/central/learning.h"

#include <errno.h>
#include <fcntl.h>
#include <regex.h>
#include <stdlib.h>
#include <unistd.h>

#include "jvm-broker/security/security.h"
#include "jvm-broker/wire/tree.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define LEARNING_TEXT_MAX 1024

/* Each client has its own path to its cache. The learner escapes wildcards, so a mark stands for them until the end. */
static const struct {
	const char *expression, *mark, *pattern;
} cache_paths[] = {
	{ "/[^\"]*/[0-9a-f]{16}/applications/[0-9a-f]{32}", "/DVM-CACHE-JARS", "*/applications/*" },
	{ "/[^\"]*/[0-9a-f]{16}/jdks/[0-9a-f]{64}", "/DVM-CACHE-JDK", "*/jdks/*" },
};

static json_t *text_mark(const char *given)
{
	static regex_t compiled[KEEL_COUNT(cache_paths)];
	static bool ready;
	WIRE_AUTO_JSON json_t *text = wire_printable(given, LEARNING_TEXT_MAX);
	const char *value = json_string_value(text) ?: "";
	regmatch_t match;

	for (size_t i = 0; !ready && i < KEEL_COUNT(cache_paths); i++)
		if (regcomp(&compiled[i], cache_paths[i].expression, REG_EXTENDED))
			abort();
	ready = true;
	for (size_t i = 0; i < KEEL_COUNT(cache_paths); i++)
		if (!regexec(&compiled[i], value, 1, &match, 0))
			return json_sprintf("%.*s%s%s", (int)match.rm_so, value, cache_paths[i].mark,
					    value + match.rm_eo);
	return keel_take(text);
}

static void text_unmark(const char *text, struct keel_buffer *out)
{
	while (*text) {
		size_t i = 0;

		while (i < KEEL_COUNT(cache_paths) &&
		       strncmp(text, cache_paths[i].mark, strlen(cache_paths[i].mark)) != 0)
			i++;
		if (i < KEEL_COUNT(cache_paths)) {
			keel_buffer_puts(out, cache_paths[i].pattern);
			text += strlen(cache_paths[i].mark);
		} else {
			keel_buffer_putc(out, (uint8_t)*text++);
		}
	}
}

char *learning_path(const struct state *state, const char *group)
{
	return wire_printf("%s/learned/%s.jsonl", state->directory, group);
}

static int file_sync(const char *path)
{
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd < 0 || fdatasync(fd) ? -errno : 0;
}

/* The first line of the file names the publication that it belongs to, so that the next one starts afresh. */
static int needs_load(const char *path, json_int_t since, json_t *needs)
{
	KEEL_AUTO_FREE char *header =
		wire_printf("{\"format\":%d,\"since\":%" JSON_INTEGER_FORMAT "}\n", WIRE_FORMAT, since);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	int ret = keel_disk_read(AT_FDCWD, path, &text);

	if (ret && ret != -ENOENT)
		return ret;
	if (strncmp(keel_buffer_text(&text) ?: "", header, strlen(header)) != 0) {
		ret = wire_parents_create(path);
		if (!ret)
			ret = wire_parents_sync(path);
		return ret ? ret : keel_disk_replace(path, header, strlen(header), true);
	}
	/* A killed broker may have written lines without a sync, and their repetition will not be stored. */
	ret = file_sync(path);
	if (ret)
		return ret;
	for (char *rest = (char *)text.data + strlen(header); rest;) {
		const char *line = strsep(&rest, "\n");
		WIRE_AUTO_JSON json_t *need = json_loads(line, 0, NULL);

		if (need && json_object_set_new(needs, line, json_null()))
			return -ENOMEM;
	}
	return 0;
}

/* The set of the file's lines, borrowed from 'known'. */
static int needs_get(json_t *known, const struct state *state, const char *group, json_t **out)
{
	const json_int_t since = wire_number(json_object_get(groups_get(state), group), "learning_since");
	KEEL_AUTO_FREE char *path = learning_path(state, group);

	if (wire_number(json_object_get(known, group), "since") != since) {
		WIRE_AUTO_JSON json_t *needs = json_object();
		const int ret = needs_load(path, since, needs);

		if (ret)
			return ret;
		if (json_object_set_new(known, group, json_pack("{s:I, s:O}", "since", since, "needs", needs)))
			return -ENOMEM;
	}
	*out = json_object_get(json_object_get(known, group), "needs");
	return 0;
}

/* NULL if the record calls for no rule. The code counts only if it has no domain. */
static char *need_format(const json_t *record)
{
	const char *domain = wire_text(record, "domain"), *reason = wire_text(record, "reason");
	WIRE_AUTO_JSON json_t *need = NULL;

	if (strcmp(wire_text(record, "verdict"), "permitted") != 0)
		return NULL;
	if (security_reason_starts(reason, SECURITY_MISSING_GRANT) || security_reason_starts(reason, SECURITY_VARIES)) {
		need = json_pack("{s:o}", "reason", wire_printable(reason, LEARNING_TEXT_MAX));
		return json_dumps(need, JSON_COMPACT);
	}
	if (strncmp(reason, SECURITY_MISSING_RULE, strlen(SECURITY_MISSING_RULE)) != 0)
		return NULL;
	need = json_pack("{s:o, s:o, s:o, s:o, s:o}", "jar", text_mark(*domain ? "" : wire_text(record, "jar")),
			 "domain", wire_printable(domain, LEARNING_TEXT_MAX), "operation",
			 wire_printable(wire_text(record, "operation"), LEARNING_TEXT_MAX), "target",
			 text_mark(wire_text(record, "target")), "type",
			 wire_printable(wire_text(record, "type"), LEARNING_TEXT_MAX));
	return json_dumps(need, JSON_COMPACT);
}

int learning_add(json_t *known, const struct state *state, const char *group, const json_t *records,
		 struct keel_buffer *lines)
{
	json_t *needs, *record;
	size_t i;
	int ret;

	if (strcmp(wire_text(json_object_get(groups_get(state), group), "mode"), "learn") != 0)
		return 0;
	ret = needs_get(known, state, group, &needs);
	if (ret)
		return ret;
	json_array_foreach(records, i, record) {
		KEEL_AUTO_FREE char *line = need_format(record);

		/* One more than the limit is kept, as the sign that it was exceeded. */
		if (!line || json_object_get(needs, line) || json_object_size(needs) > LEARNING_NEEDS_MAX)
			continue;
		json_object_set_new(needs, line, json_null());
		keel_buffer_printf(lines, "%s\n", line);
	}
	return lines->failed;
}

void learning_forget(json_t *known, const char *group)
{
	json_object_del(known, group);
}

static bool policy_has_name(const struct policy *policy, const char *name)
{
	for (const struct policy_group *group = policy->groups; group; group = group->next)
		if (!strcmp(group->name, name))
			return true;
	return !*name;
}

/* base is NULL for a java.policy. */
static void learner_feed(struct security_learner *learner, const struct policy *base, json_t *needs)
{
	const char *line;
	json_t *unused;

	json_object_foreach(needs, line, unused) {
		WIRE_AUTO_JSON json_t *need = json_loads(line, 0, NULL);
		const char *reason = json_string_value(json_object_get(need, "reason"));
		const struct security_record record = { .verdict = SECURITY_PERMITTED,
							.jar = wire_text(need, "jar"),
							.sha256 = "",
							.domain = wire_text(need, "domain"),
							.operation = wire_text(need, "operation"),
							.target = wire_text(need, "target"),
							.type = wire_text(need, "type"),
							.reason = reason ?: SECURITY_MISSING_RULE };

		/* A record can be late, from a JVM that still had the previous policy. */
		if (!base || (policy_has_name(base, record.domain) && policy_has_name(base, record.type)))
			security_learner_add(learner, &record);
	}
}

int learning_write(json_t *known, const struct state *state, const char *group, struct keel_buffer *out,
		   struct keel_buffer *error)
{
	static const struct security_host host = { "", SECURITY_EPHEMERAL_LEAST, SECURITY_EPHEMERAL_MOST };
	const char *text = wire_text(json_object_get(groups_get(state), group), "learning_from");
	const struct security_policy base = { "the group's policy", text, strlen(text), SECURITY_LEARN };
	KEEL_CLEANUP(security_learner_free) struct security_learner *learner = security_learner_alloc(&host);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer marked = { 0 };
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	const bool is_java = security_is_java_policy(base.text, base.len);
	const struct policy *parsed = NULL;
	json_t *needs;
	int ret = group_check(state, group, error);

	if (ret || !learner)
		return ret ?: -ENOMEM;
	if (!*text) {
		keel_buffer_puts(error,
				 "the group has not learned; run dvmctl broker publish --group NAME --learn FILE");
		return -ENOENT;
	}
	ret = needs_get(known, state, group, &needs);
	if (!ret && !is_java)
		ret = security_parse(&base, &arena, &parsed, error);
	if (ret)
		return ret;
	learner_feed(learner, parsed, needs);
	ret = security_learner_write(learner, &base, &marked, error);
	if (ret)
		return ret;
	text_unmark(keel_buffer_text(&marked) ?: "", out);
	if (json_object_size(needs) > LEARNING_NEEDS_MAX)
		keel_buffer_printf(
			out, "%s Incomplete: the limit of %d operations was reached. Learn again from this policy.\n",
			is_java ? "//" : "#", LEARNING_NEEDS_MAX);
	return out->failed;
}
