// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Learn mode under a java.policy. Permissions for files and sockets become needs, are generalized as under a policy of
 * domains, and become the narrowest permission that covers the resulting pattern.
 */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "jvm-broker/security/java_policy.h"
#include "jvm-broker/security/learner.h"
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define BODY_START " { "
#define BODY_END " };"
#define LOAD "loadLibrary."
#define WORKING "./" /* before a relative name, so that each component has its slash */

struct java_entry {
	const char *head; /* the grant up to its body */
	const struct java_permission *permission;
	const char *path; /* of a file or library, before it is generalized */
};

struct draft {
	struct keel_arena *arena;
	struct keel_buffer needs; /* of struct learner_need */
	struct keel_buffer lines; /* of const char *: a head, a line feed and a permission; or a comment */
	bool failed;              /* out of memory */
};

static void draft_exit(struct draft *draft)
{
	keel_buffer_free(&draft->needs);
	keel_buffer_free(&draft->lines);
}

/* Returns the first len bytes of start, followed by end. */
static const char *draft_join(struct draft *draft, const char *start, size_t len, const char *end)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *kept;

	keel_buffer_printf(&text, "%.*s%s", (int)len, start, end);
	kept = pattern_keep(&text, draft->arena);
	draft->failed |= !kept;
	return kept ?: "";
}

static void draft_add_line(struct draft *draft, const struct keel_buffer *text)
{
	const char *line = pattern_keep(text, draft->arena);

	if (!line || keel_buffer_append(&draft->lines, &line, sizeof(line)))
		draft->failed = true;
}

static void string_write(const char *text, struct keel_buffer *out)
{
	keel_buffer_puts(out, " \"");
	for (; *text; text++)
		keel_buffer_printf(out, strchr("\"\\", *text) ? "\\%c" : "%c", *text);
	keel_buffer_putc(out, '"');
}

static void draft_grant(struct draft *draft, const struct java_entry *entry, const char *name, const char *actions)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const bool is_wider = strcmp(name, entry->permission->name) != 0;

	keel_buffer_printf(&text, "%s\n\tpermission %s", entry->head, entry->permission->class);
	string_write(name, &text);
	if (*actions) {
		keel_buffer_putc(&text, ',');
		string_write(actions, &text);
	}
	keel_buffer_puts(&text, is_wider ? "; // wider than the run" : ";");
	draft_add_line(draft, &text);
}

/* Returns false if the class has no such operation. */
static bool draft_need(struct draft *draft, const struct java_entry *entry, struct policy_object target,
		       const char *operation)
{
	const int index =
		policy_operation_find(&security_vocabulary.classes[target.class], operation, strcspn(operation, ","));
	const struct learner_need need = { .subject = entry->head,
					   .has_domain = true,
					   .target = target,
					   .operation = (unsigned)index,
					   .entry = entry };

	if (index >= 0)
		learner_need_append(&draft->needs, &need);
	return index >= 0;
}

static bool draft_add_file(struct draft *draft, struct java_entry *entry, const char *name, const char *action)
{
	if (!*name || !strcmp(name, "<<ALL FILES>>") || strchr(action, ','))
		return false;
	entry->path = *name == '/' || *name == '.' ? name : draft_join(draft, WORKING, strlen(WORKING), name);
	return draft_need(draft, entry,
			  (struct policy_object){ .class = SECURITY_CLASS_FILE, .facts = { entry->path } }, action);
}

static bool draft_add_socket(struct draft *draft, const struct java_entry *entry)
{
	const char *name = entry->permission->name, *actions = entry->permission->actions, *colon = strrchr(name, ':');
	struct policy_object target = { .class = SECURITY_CLASS_SOCKET };

	/* The next client has another address and port. A policy of domains admits every peer too. */
	if (!strcmp(actions, "accept,resolve")) {
		draft_grant(draft, entry, "*", actions);
		return true;
	}
	if (!colon || colon[1 + strspn(colon + 1, "0123456789")])
		return false;
	target.facts[SECURITY_SOCKET_HOST] = draft_join(draft, name, (size_t)(colon - name), "");
	target.facts[SECURITY_SOCKET_PORT] = colon + 1;
	return draft_need(draft, entry, target, actions);
}

/* Servers name an MBean after each connection, queue or worker. The class, the member and the domain stay. */
static bool draft_add_mbean(struct draft *draft, const struct java_entry *entry)
{
	const char *name = entry->permission->name, *colon = strchr(strchrnul(name, '['), ':');

	if (colon)
		draft_grant(draft, entry, draft_join(draft, name, (size_t)(colon - name), ":*]"),
			    entry->permission->actions);
	return colon != NULL;
}

/* Returns false if the permission stays as it is. */
static bool draft_add_general(struct draft *draft, struct java_entry *entry)
{
	const struct java_permission *permission = entry->permission;

	if (!strcmp(permission->class, "java.io.FilePermission"))
		return draft_add_file(draft, entry, permission->name, permission->actions);
	if (!strcmp(permission->class, "java.net.SocketPermission"))
		return draft_add_socket(draft, entry);
	if (!strcmp(permission->class, "javax.management.MBeanPermission"))
		return draft_add_mbean(draft, entry);
	if (!strcmp(permission->class, "java.lang.RuntimePermission") &&
	    !strncmp(permission->name, LOAD "/", strlen(LOAD "/")))
		return draft_add_file(draft, entry, permission->name + strlen(LOAD), "load");
	return false;
}

static int text_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Code in the JVM chooses the names, and a record may be cut short. Returns NULL unless it is one permission. */
static const struct java_grant *grant_parse(const char *text, struct keel_arena *arena)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	const size_t len = strlen(text);
	struct java_grant *grant;
	bool quoted = false;
	const char *body;

	if (!strstr(text, BODY_START) || len < strlen(BODY_END) || strcmp(text + len - strlen(BODY_END), BODY_END) != 0)
		return NULL;
	if (java_policy_parse(&(struct security_policy){ "a record", text, len }, arena, &grant, &ignored))
		return NULL;
	if (!grant || grant->next || !grant->permissions || grant->permissions->next)
		return NULL;
	/* Code without a location has only the grants for all code, which the reviewer must choose to widen. */
	if (!grant->code_base && !grant->restriction)
		return NULL;
	/* The head must end at the first brace, and a principal's name must not be a wildcard. */
	body = strstr(text, BODY_START);
	for (const char *at = text; at < body; at += *at == '\\' ? 2 : 1)
		quoted ^= *at == '"';
	if (quoted || memmem(text, (size_t)(body - text), "\"*\"", strlen("\"*\"")))
		return NULL;
	return grant;
}

static void printable_write(const char *text, struct keel_buffer *out)
{
	for (; *text; text++)
		keel_buffer_putc(out, iscntrl((unsigned char)*text) ? '?' : *text);
}

static void draft_add(struct draft *draft, const char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer comment = { 0 };
	const struct java_grant *grant = grant_parse(text, draft->arena);
	struct java_entry *entry = keel_arena_zeroed(draft->arena, 1, sizeof(*entry));

	draft->failed |= !entry;
	if (!grant || !entry) {
		keel_buffer_printf(&comment, "// Not learned: %s", text);
		draft_add_line(draft, &comment);
		return;
	}
	entry->head = draft_join(draft, text, (size_t)(strstr(text, BODY_START) - text), " {");
	entry->permission = grant->permissions;
	if (!draft_add_general(draft, entry))
		draft_grant(draft, entry, entry->permission->name, entry->permission->actions);
}

/* A FilePermission has a wildcard only for all entries of a directory, or for all that lies below it. */
static const char *draft_file_name(struct draft *draft, const struct learner_need *need)
{
	const char *pattern = need->target.facts[0], *path = need->entry->path, *name = need->entry->permission->name;
	const size_t skip = path == name ? 0 : strlen(WORKING);
	size_t directory = 0;

	if (!strcmp(pattern, path))
		return name;
	if (need_is(need, "load"))
		return LOAD "*";
	for (size_t i = 0; pattern[i] == path[i]; i++)
		if (path[i] == '/')
			directory = i + 1;
	if (directory == 1 || directory < skip) /* the root is never granted */
		return name;
	return draft_join(draft, path + skip, directory - skip, strchr(path + directory, '/') ? "-" : "*");
}

static void draft_warn_wider(struct draft *draft, const struct learner_need *need, const char *name)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	keel_buffer_puts(&text, SECURITY_WARNING "file names vary, so the policy grants all of \"");
	printable_write(name, &text);
	keel_buffer_puts(&text, need_is(need, "load") ? "\"; give the library a fixed name"
						      : "\"; keep other files out of that directory");
	draft_add_line(draft, &text);
}

/* Loading stored data runs other code than creating it. */
static void draft_warn_restart(struct draft *draft)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	keel_buffer_puts(&text, SECURITY_WARNING "the run wrote files, and a restart that loads them may need more; "
						 "learn a restart too, starting from this policy");
	draft_add_line(draft, &text);
}

static void draft_grant_need(struct draft *draft, const struct learner_need *need, const struct security_host *host)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer range = { 0 };
	const char *name = need->entry->permission->name, *actions = need->entry->permission->actions;

	if (need->target.class == SECURITY_CLASS_FILE) {
		name = draft_file_name(draft, need);
		if (strcmp(name, need->entry->permission->name) != 0)
			draft_warn_wider(draft, need, name);
		if (need_is(need, "write"))
			draft_warn_restart(draft);
		if (need_is(need, "read")) /* it may be implied by a write */
			actions = "read";
	} else if (strstr(need->target.facts[SECURITY_SOCKET_PORT], "..")) {
		keel_buffer_printf(&range, "%s:%u-%u", need->target.facts[SECURITY_SOCKET_HOST], host->least_port,
				   host->most_port);
		draft->failed |= range.failed != 0;
		name = keel_buffer_text(&range) ?: name;
	}
	draft_grant(draft, need->entry, name, actions);
}

static void lines_write(const char **lines, size_t n, struct keel_buffer *out)
{
	const char *open = NULL; /* a line of the grant that is being written */

	qsort(lines, n, sizeof(*lines), text_compare);
	for (size_t i = 0; i < n; i++)
		if (security_reason_starts(lines[i], SECURITY_WARNING) && (!i || strcmp(lines[i - 1], lines[i]) != 0))
			keel_buffer_printf(out, "%s\n", lines[i]);
	for (size_t i = 0; i < n; i++) {
		const size_t head_len = strcspn(lines[i], "\n");

		if (!lines[i][head_len] || (open && !strcmp(open, lines[i])))
			continue;
		if (!open || strncmp(open, lines[i], head_len + 1) != 0)
			keel_buffer_printf(out, "%s%.*s\n", open ? "};\n" : "", (int)head_len, lines[i]);
		open = lines[i];
		keel_buffer_printf(out, "%s\n", lines[i] + head_len + 1);
	}
	for (size_t i = 0; i < n; i++)
		if (!strchr(lines[i], '\n') && !security_reason_starts(lines[i], SECURITY_WARNING))
			keel_buffer_printf(out, "%s\n", lines[i]);
	keel_buffer_puts(out, open ? "};\n" : "");
}

int java_learned_write(const char **texts, size_t n, const struct learner_run *run, struct keel_arena *arena,
		       struct keel_buffer *out)
{
	KEEL_CLEANUP(draft_exit) struct draft draft = { .arena = arena };
	struct learner_need *needs;
	size_t n_needs;

	if (!n)
		return out->failed;
	qsort(texts, n, sizeof(*texts), text_compare);
	for (size_t i = 0; i < n; i++)
		if (!i || strcmp(texts[i - 1], texts[i]) != 0)
			draft_add(&draft, texts[i]);
	if (draft.failed || draft.needs.failed)
		return -ENOMEM;
	needs = (struct learner_need *)draft.needs.data;
	n_needs = draft.needs.len / sizeof(*needs);
	if (n_needs && (learner_mask(needs, n_needs, run, arena) || learner_generalize(needs, n_needs, arena)))
		return -ENOMEM;
	for (size_t i = 0; i < n_needs; i++)
		draft_grant_need(&draft, &needs[i], &run->host);
	if (draft.failed || !draft.lines.data)
		return -ENOMEM;
	keel_buffer_puts(out, "\n// Learned by dvm-run. Review these grants before enforcing them.\n");
	lines_write((const char **)draft.lines.data, draft.lines.len / sizeof(const char *), out);
	return out->failed;
}
