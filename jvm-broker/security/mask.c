// SPDX-License-Identifier: GPL-2.0-or-later
/* Learn mode guesses which names and ports differ in the next run. */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "jvm-broker/security/learner.h"
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define NUMBER_LEN_MIN 6 /* counting the separators of a date */
#define HEX_LEN_MIN 8
#define WORD_LEN_MIN 10
#define WORD_CHANGES_MIN 5 /* between letters and digits; log4j2config has 4 */
#define DIGITS "0123456789"
#define UUID_SHAPE "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"

/* The sorted paths that the run created */
struct created {
	const char **paths;
	size_t n;
	const struct learner_run *run;
	struct keel_arena *arena;
};

static int string_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool uuid_starts(const char *text)
{
	for (const char *shape = UUID_SHAPE; *shape; shape++, text++)
		if (*shape == '-' ? *text != '-' : !isxdigit((unsigned char)*text))
			return false;
	return true;
}

/* The length of the long number or the date and time at the start of the text, or 0. */
static size_t number_len(const char *text)
{
	size_t len = strspn(text, DIGITS);

	while (len && text[len] && strchr(len < NUMBER_LEN_MIN ? "-_:" : "-_:.T", text[len]) &&
	       isdigit((unsigned char)text[len + 1]))
		len += 1 + strspn(text + len + 1, DIGITS);
	return len >= NUMBER_LEN_MIN ? len : 0;
}

/* The length of the word at the start of the text if it looks random, or 0. */
static size_t random_word_len(const char *text)
{
	size_t len = 0, changes = 0;
	bool hex = true;

	for (; isalnum((unsigned char)text[len]); len++) {
		hex &= isxdigit((unsigned char)text[len]) != 0;
		changes += len && !isdigit((unsigned char)text[len]) != !isdigit((unsigned char)text[len - 1]);
	}
	if (hex && changes && len >= HEX_LEN_MIN)
		return len;
	return len >= WORD_LEN_MIN && changes >= WORD_CHANGES_MIN ? len : 0;
}

/* Masks a name that is generated as a whole, and keeps its shape: a lone '*' would grant the whole directory. */
static bool name_mask(char *name)
{
	const size_t len = strlen(name);
	char *to = name;

	if (random_word_len(name) == len) {
		memset(name, '?', len);
		return true;
	}
	if (number_len(name) != len)
		return false;
	for (const char *from = name; *from;) {
		const size_t digits = strspn(from, DIGITS);

		*to++ = digits ? '*' : *from;
		from += digits ? digits : 1;
	}
	*to = '\0';
	return true;
}

/* Replaces the generated parts of a path component, which begins with its slash, in place. */
static void component_mask(char *component)
{
	bool in_word = false;
	char *to = component;

	if (name_mask(component + 1))
		return;
	/* first, because a version number before a UUID would run into it */
	for (char *at = component; *at; at++)
		if (uuid_starts(at))
			for (size_t i = 0; UUID_SHAPE[i]; i++)
				at[i] = UUID_SHAPE[i] == '-' ? '-' : '?';
	for (const char *from = component; *from;) {
		size_t len = in_word ? 0 : random_word_len(from);

		if (!len)
			len = number_len(from);
		in_word = isalnum((unsigned char)*from);
		*to++ = len ? '*' : *from;
		from += len ? len : 1;
	}
	*to = '\0';
}

/* Kubernetes renews a volume by pointing its link ..data at a new directory ..YYYY_MM_DD_hh_mm_ss.NUMBER. */
static bool component_is_volume(const char *component)
{
	const size_t skip = strlen("/..");

	return !strncmp(component, "/..", skip) && number_len(component + skip) &&
	       !component[skip + number_len(component + skip)];
}

static bool list_has(const struct keel_buffer *list, const char *text, size_t len)
{
	const char *const *members = (const char *const *)list->data;

	for (size_t i = 0; i < list->len / sizeof(*members); i++)
		if (strlen(members[i]) == len && !memcmp(members[i], text, len))
			return true;
	return false;
}

/* Replaces len bytes, at least one, by a wildcard. */
static void span_mask(char *at, size_t len)
{
	*at = '*';
	memmove(at + 1, at + len, strlen(at + len) + 1);
}

static void processes_mask(char *component, const struct learner_run *run)
{
	for (char *at = component; (at = strpbrk(at, DIGITS)); at += strspn(at, DIGITS))
		if (list_has(&run->processes, at, strspn(at, DIGITS)))
			span_mask(at, strspn(at, DIGITS));
}

/* The serial number in the name of a journal's segment, such as log.1f or db-7.log, or NULL. */
static const char *counter_find(const char *path, size_t *len)
{
	const char *name = strrchr(path, '/'), *counter = name ? strpbrk(name, DIGITS) : NULL;

	if (!counter || !strchr(".-_", counter[-1]) || learner_directory_is_shared(path, (size_t)(name - path)))
		return NULL;
	*len = strspn(counter, DIGITS "abcdef");
	if (counter[*len] && counter[*len] != '.')
		return NULL;
	return strpbrk(counter + *len, DIGITS) ? NULL : counter;
}

/* The component is a copy of the last one of the path, which the run has created. */
static void created_mask(char *component, const char *path, const struct learner_run *run)
{
	size_t len = 0;
	const char *counter = counter_find(path, &len);

	if (counter)
		span_mask(component + (counter - strrchr(path, '/')), len);
	component_mask(component);
	processes_mask(component, run);
}

/* Masks the version in the name of a link's target. A final '*' would cover all below it, so there it keeps its length. */
static void release_mask(char *name, const char *path, bool is_last)
{
	char *start = strpbrk(name, DIGITS), *end = name + strlen(name);

	if (!start || !name[strspn(name, DIGITS "abcdef")]) /* a colour, or a commit */
		start = name;
	else
		while (!isdigit((unsigned char)end[-1]))
			end--;
	/* Without a fixed start, the pattern would match the directories of other applications. */
	if (start == name && learner_directory_is_shared(path, strlen(path) - strlen(name) - 1))
		return;
	if (is_last && !*end)
		memset(start, '?', (size_t)(end - start));
	else if (start < end)
		span_mask(start, (size_t)(end - start));
}

/* A java.policy keeps names as they are given, and a program may write by an absolute name and read by a relative one. */
static bool created_has(const struct created *created, const char *path)
{
	const size_t len = strlen(path) - strlen(".");

	if (bsearch(&path, created->paths, created->n, sizeof(*created->paths), string_compare))
		return true;
	if (strncmp(path, "./", strlen("./")) != 0 || !strchr(path + strlen("./"), '/') || !strpbrk(path, DIGITS))
		return false;
	for (size_t i = 0; i < created->n; i++) {
		const char *other = created->paths[i];

		if (*other == '/' && strlen(other) >= len && !strcmp(other + strlen(other) - len, path + strlen(".")))
			return true;
	}
	return false;
}

static const char *path_mask(const char *path, const struct created *created)
{
	const size_t size = strlen(path) + 1;
	char *masked = keel_arena_zeroed(created->arena, size, 1), *prefix = keel_arena_take(created->arena, size);
	char *to = masked;

	if (!masked || !prefix)
		return NULL;
	for (const char *from = path, *end; *from; from = end) {
		end = strchrnul(from + 1, '/');
		*(char *)mempcpy(prefix, path, (size_t)(end - path)) = '\0';
		*(char *)mempcpy(to, from, (size_t)(end - from)) = '\0';
		if (component_is_volume(to))
			component_mask(to);
		else if (list_has(&created->run->links, prefix, strlen(prefix)))
			release_mask(to + 1, prefix, !*end);
		else if (created_has(created, prefix))
			created_mask(to, prefix, created->run);
		to += strlen(to);
	}
	return masked;
}

/* The attribute that is a path, or NULL. */
static const char **need_path_at(struct learner_need *need)
{
	const char **facts = need->target.facts;

	switch (need->target.class) {
	case SECURITY_CLASS_FILE:
		return facts[0] ? &facts[0] : NULL;
	case SECURITY_CLASS_SOCKET:
		return facts[SECURITY_SOCKET_PATH] ? &facts[SECURITY_SOCKET_PATH] : NULL;
	case SECURITY_CLASS_CLASS:
		return facts[SECURITY_REFLECT_JAR] ? &facts[SECURITY_REFLECT_JAR] : NULL;
	default:
		return NULL;
	}
}

void learner_need_append(struct keel_buffer *needs, const struct learner_need *need)
{
	const struct policy_class *files = &security_vocabulary.classes[SECURITY_CLASS_FILE];
	const bool is_file = need->target.class == SECURITY_CLASS_FILE && need->target.facts[0];
	struct learner_need recovery = *need;
	size_t len;

	keel_buffer_append(needs, need, sizeof(*need));
	if (!is_file || need->type || !need_is(need, "write"))
		return;
	/* A server that began without data reads its journal at the next start. */
	recovery.operation = (unsigned)policy_operation_find(files, "read", strlen("read"));
	if (counter_find(need->target.facts[0], &len))
		keel_buffer_append(needs, &recovery, sizeof(recovery));
}

static int paths_mask(struct learner_need *needs, size_t n, const struct learner_run *run, struct keel_arena *arena)
{
	struct created created = { .paths = keel_arena_zeroed(arena, n + 1, sizeof(*created.paths)),
				   .run = run,
				   .arena = arena };

	if (!created.paths)
		return -ENOMEM;
	for (struct learner_need *need = needs; need < needs + n; need++)
		if (need_path_at(need) && (need_is(need, "write") || need_is(need, "listen")))
			created.paths[created.n++] = *need_path_at(need);
	qsort(created.paths, created.n, sizeof(*created.paths), string_compare);
	for (struct learner_need *need = needs; need < needs + n; need++) {
		const char **path = need_path_at(need);

		if (!need->has_domain)
			need->subject = path_mask(need->subject, &created);
		if (path)
			*path = path_mask(*path, &created);
		if (!need->subject || (path && !*path))
			return -ENOMEM;
	}
	return 0;
}

static const char *need_port(const struct learner_need *need)
{
	const bool has_host = need->target.class == SECURITY_CLASS_SOCKET && need->target.facts[SECURITY_SOCKET_HOST];

	return has_host ? need->target.facts[SECURITY_SOCKET_PORT] : NULL;
}

static bool host_is_own(const char *name, const struct security_host *host, const struct learner_need *needs, size_t n)
{
	const char *const names[] = { "localhost", "0.0.0.0", "0:0:0:0:0:0:0:1", "[0:0:0:0:0:0:0:1]", host->name };

	if (pattern_is_address(name) && !strncmp(name, "127.", strlen("127.")))
		return true;
	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (!strcasecmp(name, names[i]))
			return true;
	for (const struct learner_need *need = needs; need < needs + n; need++)
		if (need_port(need) && need_is(need, "listen") &&
		    !strcmp(need->target.facts[SECURITY_SOCKET_HOST], name))
			return true;
	return false;
}

/* No record tells which port the kernel chose, and a child process such as Gradle's daemon sends no records. */
static int ports_mask(struct learner_need *needs, size_t n, const struct learner_run *run, struct keel_arena *arena)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct security_host *host = &run->host;
	bool chosen = run->has_free_port;
	const char *range;

	keel_buffer_printf(&text, "%u..%u", host->least_port, host->most_port);
	range = pattern_keep(&text, arena);
	if (!range)
		return -ENOMEM;
	for (const struct learner_need *need = needs; need < needs + n; need++)
		chosen |= need_is(need, "execute") || (need_is(need, "listen") && !strcmp(need_port(need) ?: "", "0"));
	for (struct learner_need *need = needs; need < needs + n && chosen; need++) {
		const unsigned long port = strtoul(need_port(need) ?: "0", NULL, 10);

		if (!port || port < host->least_port || port > host->most_port)
			continue;
		if (host_is_own(need->target.facts[SECURITY_SOCKET_HOST], host, needs, n))
			need->target.facts[SECURITY_SOCKET_PORT] = range;
	}
	return 0;
}

int learner_mask(struct learner_need *needs, size_t n, const struct learner_run *run, struct keel_arena *arena)
{
	const int ret = paths_mask(needs, n, run, arena);

	return ret ? ret : ports_mask(needs, n, run, arena);
}
