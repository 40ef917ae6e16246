// SPDX-License-Identifier: GPL-2.0-or-later
/* From the entries of a java.policy file to rights. An entry that is not understood grants nothing and is reported. */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "jvm-broker/security/java_policy.h"
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define ARENA_MAX (256u << 20)
#define RIGHTS_MAX 10000

struct translation {
	struct security_import *import;
	const char *name;
	struct keel_arena arena;
	struct keel_buffer rights; /* of struct java_right */
	struct keel_buffer cause;  /* why the current entry is left out */
	struct java_names names;
	struct java_scope code; /* of the current grant */
};

/* The result of translating a permission */
enum outcome { OUTCOME_DONE, OUTCOME_OMITTED, OUTCOME_UNCHECKED };

static void translation_exit(struct translation *translation)
{
	keel_arena_free(&translation->arena);
	keel_buffer_free(&translation->rights);
	keel_buffer_free(&translation->cause);
}

static enum outcome translation_omit(struct translation *translation, const char *cause)
{
	keel_buffer_puts(&translation->cause, cause);
	return OUTCOME_OMITTED;
}

static void right_add(struct translation *translation, struct java_right right)
{
	right.code = translation->code;
	keel_buffer_append(&translation->rights, &right, sizeof(right));
}

static void right_add_class(struct translation *translation, unsigned class, const char *operation)
{
	right_add(translation, (struct java_right){ .target = { class, JAVA_ALL, "" },
						    .operations = security_operation(class, operation) });
}

/* Returns a bit for each of the names in the comma-separated list, or 0 if it has another word. */
static unsigned actions_parse(const char *text, const char *const *names, size_t n)
{
	unsigned found = 0;

	for (text += strspn(text, " \t,"); *text; text += strspn(text, " \t,")) {
		const size_t len = strcspn(text, " \t,");
		size_t i = 0;

		while (i < n && (strlen(names[i]) != len || strncasecmp(names[i], text, len) != 0))
			i++;
		if (i == n)
			return 0;
		found |= 1u << i;
		text += len;
	}
	return found;
}

static enum outcome all_translate(struct translation *translation, const char *name, const char *actions)
{
	for (unsigned class = 0; class < SECURITY_CLASS_COUNT; class ++)
		if (security_vocabulary.classes[class].n_operations && class != SECURITY_CLASS_PERMISSION)
			right_add(translation, (struct java_right){ .target = { class, JAVA_ALL, "" }, .all = true });
	return OUTCOME_DONE;
}

static enum outcome file_translate(struct translation *translation, const char *name, const char *actions)
{
	static const char *const names[] = { "read", "write", "delete", "execute", "readlink" };
	const unsigned found = actions_parse(actions, names, KEEL_COUNT(names));
	const uint32_t delete = security_operation(SECURITY_CLASS_FILE, "delete");
	struct java_right right = { .target = { SECURITY_CLASS_FILE, JAVA_ALL, "" } };

	if (!found)
		return translation_omit(translation, "its actions are not valid");
	if (strcmp(name, "<<ALL FILES>>") != 0 && !java_file_parse(&translation->names, name, true, &right.target))
		return OUTCOME_OMITTED;
	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (found >> i & 1)
			right.operations |= security_operation(SECURITY_CLASS_FILE, names[i]);
	if (!right.operations)
		return translation_omit(translation, "reading a link needs read, which would also open the file");
	/* Deleting a symbolic link leaves the file that it points to. */
	if (right.target.extent == JAVA_EXACT && (right.operations & delete)) {
		struct java_right entry = { .operations = delete };

		if (!java_file_parse(&translation->names, name, false, &entry.target))
			return OUTCOME_OMITTED;
		right_add(translation, entry);
		right.operations &= ~delete;
	}
	if (right.operations)
		right_add(translation, right);
	return OUTCOME_DONE;
}

/* For Java, port 0 stands for the ports that the kernel chooses from, and they for port 0. */
static void right_add_ports(struct translation *translation, struct java_right right, const char *operation)
{
	right.operations = security_operation(SECURITY_CLASS_SOCKET, operation);
	right_add(translation, right);
	if (!right.least) {
		right.least = SECURITY_EPHEMERAL_LEAST;
		right.most = SECURITY_EPHEMERAL_MOST;
		right_add(translation, right);
	} else if (right.least <= SECURITY_EPHEMERAL_LEAST && right.most >= SECURITY_EPHEMERAL_MOST) {
		right.least = right.most = 0;
		right_add(translation, right);
	}
}

static enum outcome socket_translate(struct translation *translation, const char *name, const char *actions)
{
	enum { CONNECT = 1, LISTEN = 2, ACCEPT = 4 };
	static const char *const names[] = { "connect", "listen", "accept", "resolve" };
	const unsigned found = actions_parse(actions, names, KEEL_COUNT(names));
	struct java_right right = { 0 }, lookup;

	if (!found)
		return translation_omit(translation, "its actions are not valid");
	if (!java_socket_parse(&translation->names, name, &right))
		return OUTCOME_OMITTED;
	lookup = (struct java_right){ .target = right.target,
				      .most = SECURITY_PORT_MAX,
				      .operations = security_operation(SECURITY_CLASS_SOCKET, "resolve") };
	right_add(translation, lookup);
	if (found & CONNECT)
		right_add_ports(translation, right, "connect");
	/* Java asks for "localhost:PORT", whatever address the socket is bound to. */
	if ((found & LISTEN) && (right.target.extent == JAVA_ALL || !strcmp(right.target.text, "localhost"))) {
		right.target = (struct java_scope){ SECURITY_CLASS_SOCKET, JAVA_ALL, "" };
		right_add_ports(translation, right, "listen");
	} else if (found & LISTEN) {
		return translation_omit(translation, "listen is granted only by the hosts localhost and *");
	}
	if (!(found & ACCEPT))
		return OUTCOME_DONE;
	keel_buffer_puts(&translation->cause, "accept: ");
	return OUTCOME_UNCHECKED;
}

static enum outcome library_translate(struct translation *translation, const char *library)
{
	const unsigned class = *library == '/' ? SECURITY_CLASS_FILE : SECURITY_CLASS_LIBRARY;
	struct java_right right = { .target = { class, JAVA_EXACT, library },
				    .operations = security_operation(class, "load") };

	if (strchr(library, '*'))
		return translation_omit(translation, "only loadLibrary.* may have a wildcard");
	if (*library == '/' && !java_file_parse(&translation->names, library, true, &right.target))
		return OUTCOME_OMITTED;
	if (right.target.extent != JAVA_EXACT)
		return translation_omit(translation, "it names no library");
	right_add(translation, right);
	return OUTCOME_DONE;
}

/* As for a BasicPermission, only "*" and a final ".*" are wildcards. */
static enum outcome setting_add(struct translation *translation, unsigned class, const char *name, uint32_t operations)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct java_right right = { .target = { class, JAVA_EXACT }, .operations = operations };
	size_t len = strlen(name);

	if (!len)
		return translation_omit(translation, "its name is not valid");
	if (!strcmp(name, "*"))
		right.target.extent = JAVA_ALL;
	else if (len >= 2 && !strcmp(name + len - 2, ".*"))
		right.target.extent = JAVA_PREFIX;
	len -= right.target.extent != JAVA_EXACT;
	keel_buffer_append(&text, name, len);
	right.target.text = pattern_keep(&text, &translation->arena);
	if (right.target.text)
		right_add(translation, right);
	else
		translation->names.failed = true;
	return OUTCOME_DONE;
}

static enum outcome tls_add(struct translation *translation, const char *name)
{
	return setting_add(translation, SECURITY_CLASS_TLS, name, security_operation(SECURITY_CLASS_TLS, "write"));
}

static enum outcome property_translate(struct translation *translation, const char *name, const char *actions)
{
	const struct policy_class *class = &security_vocabulary.classes[SECURITY_CLASS_PROPERTY];
	const unsigned found = actions_parse(actions, class->operations, class->n_operations);

	if (!found)
		return translation_omit(translation, "its actions are not valid");
	return setting_add(translation, SECURITY_CLASS_PROPERTY, name, found);
}

static enum outcome ssl_translate(struct translation *translation, const char *name, const char *actions)
{
	const bool all = !strcmp(name, "*");
	enum outcome outcome = OUTCOME_UNCHECKED;

	if (all || !strcmp(name, "setDefaultSSLContext"))
		outcome = tls_add(translation, "context");
	if (all || !strcmp(name, "setHostnameVerifier"))
		outcome = tls_add(translation, "verifier");
	return outcome;
}

static bool text_begins(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

static enum outcome security_translate(struct translation *translation, const char *name, const char *actions)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer property = { 0 };

	if (!strcmp(name, "*")) {
		tls_add(translation, "provider.*");
		return tls_add(translation, "property.*");
	}
	if (!strcmp(name, "insertProvider") || !strcmp(name, "insertProvider.*"))
		return tls_add(translation, "provider.insert");
	if (!strcmp(name, "removeProvider.*"))
		return tls_add(translation, "provider.remove");
	if (text_begins(name, "insertProvider.") || text_begins(name, "removeProvider."))
		return translation_omit(translation, "the rights on tls name=provider.* cover every provider");
	if (!text_begins(name, "setProperty."))
		return OUTCOME_UNCHECKED;
	keel_buffer_printf(&property, "property.%s", name + strlen("setProperty."));
	translation->names.failed |= property.failed != 0;
	return tls_add(translation, keel_buffer_text(&property) ?: "");
}

static enum outcome runtime_translate(struct translation *translation, const char *name, const char *actions)
{
	const bool all = !strcmp(name, "*");
	const size_t before = translation->rights.len;

	if (all || !strcmp(name, "exitVM") || !strncmp(name, "exitVM.", strlen("exitVM.")))
		right_add_class(translation, SECURITY_CLASS_JVM, "exit");
	if (!strcmp(name, "manageProcess"))
		return translation_omit(translation, "stopping a process needs manage, which is full trust");
	if (text_begins(name, "getenv."))
		return setting_add(translation, SECURITY_CLASS_ENVIRONMENT, name + strlen("getenv."),
				   security_operation(SECURITY_CLASS_ENVIRONMENT, "read"));
	if (all || !strcmp(name, "setFactory"))
		tls_add(translation, "factory");
	if (all) {
		right_add_class(translation, SECURITY_CLASS_JVM, "manage");
		right_add_class(translation, SECURITY_CLASS_ENVIRONMENT, "read");
	}
	if (all || !strcmp(name, "loadLibrary.*")) {
		right_add_class(translation, SECURITY_CLASS_LIBRARY, "load");
		right_add_class(translation, SECURITY_CLASS_FILE, "load");
	} else if (!strncmp(name, "loadLibrary.", strlen("loadLibrary."))) {
		return library_translate(translation, name + strlen("loadLibrary."));
	}
	return translation->rights.len > before ? OUTCOME_DONE : OUTCOME_UNCHECKED;
}

static enum outcome reflect_translate(struct translation *translation, const char *name, const char *actions)
{
	if (strcmp(name, "suppressAccessChecks") != 0 && strcmp(name, "*") != 0)
		return OUTCOME_UNCHECKED;
	right_add_class(translation, SECURITY_CLASS_CLASS, "reflect");
	return OUTCOME_DONE;
}

static enum outcome link_translate(struct translation *translation, const char *name, const char *actions)
{
	if (strcmp(name, "hard") != 0 && strcmp(name, "symbolic") != 0)
		return translation_omit(translation, "its name is not valid");
	right_add_class(translation, SECURITY_CLASS_FILE, "link");
	return OUTCOME_DONE;
}

static enum outcome attach_translate(struct translation *translation, const char *name, const char *actions)
{
	if (!strcmp(name, "createAttachProvider"))
		return OUTCOME_UNCHECKED;
	if (strcmp(name, "attachVirtualMachine") != 0)
		return translation_omit(translation, "its name is not valid");
	right_add_class(translation, SECURITY_CLASS_JVM, "manage");
	return OUTCOME_DONE;
}

static enum outcome url_translate(struct translation *translation, const char *name, const char *actions)
{
	return translation_omit(translation, "URLs are not checked; allow connect to the host and port instead");
}

static enum outcome management_translate(struct translation *translation, const char *name, const char *actions)
{
	if (strcmp(name, "control") != 0)
		return OUTCOME_UNCHECKED;
	return translation_omit(translation, "diagnostic commands and heap dumps need manage, which is full trust");
}

static enum outcome net_translate(struct translation *translation, const char *name, const char *actions)
{
	if (strcmp(name, "accessUnixDomainSocket") != 0 && strcmp(name, "*") != 0)
		return OUTCOME_UNCHECKED;
	return translation_omit(translation, "Unix sockets need a type with socket path=PATH");
}

static const struct {
	const char *class;
	enum outcome (*translate)(struct translation *translation, const char *name, const char *actions);
} translators[] = {
	{ "java.security.AllPermission", all_translate },
	{ "java.io.FilePermission", file_translate },
	{ "java.net.SocketPermission", socket_translate },
	{ "java.lang.RuntimePermission", runtime_translate },
	{ "java.lang.reflect.ReflectPermission", reflect_translate },
	{ "java.nio.file.LinkPermission", link_translate },
	{ "com.sun.tools.attach.AttachPermission", attach_translate },
	{ "java.net.URLPermission", url_translate },
	{ "java.lang.management.ManagementPermission", management_translate },
	{ "java.net.NetPermission", net_translate },
	{ "java.util.PropertyPermission", property_translate },
	{ "javax.net.ssl.SSLPermission", ssl_translate },
	{ "java.security.SecurityPermission", security_translate },
};

/* The remaining permission classes below "java.", where no application can define one. */
static const char *const unchecked_classes[] = { "java.awt.AWTPermission", "java.io.SerializablePermission",
						 "java.sql.SQLPermission", "java.util.logging.LoggingPermission" };

static bool class_is_misspelt(const char *class)
{
	for (size_t i = 0; i < KEEL_COUNT(unchecked_classes); i++)
		if (!strcmp(unchecked_classes[i], class))
			return false;
	return text_begins(class, "java.");
}

static enum outcome permission_translate(struct translation *translation, const struct java_permission *permission)
{
	for (size_t i = 0; i < KEEL_COUNT(translators); i++) {
		const char *name, *actions;

		if (strcmp(translators[i].class, permission->class) != 0)
			continue;
		name = java_expand(&translation->names, permission->name);
		actions = name ? java_expand(&translation->names, permission->actions) : NULL;
		return actions ? translators[i].translate(translation, name, actions) : OUTCOME_OMITTED;
	}
	if (class_is_misspelt(permission->class))
		return translation_omit(translation, "Java has no such permission class");
	return OUTCOME_UNCHECKED;
}

/* Ends the line that began at start, and hides its control characters. */
static void line_finish(struct keel_buffer *report, size_t start)
{
	for (size_t i = start; i < report->len; i++)
		if (iscntrl(report->data[i]))
			report->data[i] = '?';
	keel_buffer_putc(report, '\n');
}

static void permission_report(struct translation *translation, const struct java_permission *permission,
			      enum outcome outcome)
{
	struct security_import *import = translation->import;
	struct keel_buffer *report = outcome == OUTCOME_OMITTED ? &import->omitted : &import->unchecked;
	const size_t start = report->len;

	keel_buffer_printf(report, "%s%s:%u: %s: %s", import->prefix, translation->name, permission->line,
			   outcome == OUTCOME_OMITTED ? "warning: left out" : "note: no equivalent", permission->class);
	if (*permission->name)
		keel_buffer_printf(report, " \"%s\"", permission->name);
	if (*permission->actions)
		keel_buffer_printf(report, ", \"%s\"", permission->actions);
	keel_buffer_printf(report, ": %s%s", keel_buffer_text(&translation->cause),
			   outcome == OUTCOME_OMITTED ? "" : "not checked for any code");
	line_finish(report, start);
}

static bool grant_select_code(struct translation *translation, const struct java_grant *grant)
{
	const char *url;

	translation->code = (struct java_scope){ SECURITY_CLASS_CODE, JAVA_ALL, "" };
	if (grant->restriction) {
		keel_buffer_printf(&translation->cause, "%s has no equivalent; select the code by jar or sha256",
				   grant->restriction);
		return false;
	}
	if (!grant->code_base)
		return true;
	url = java_expand(&translation->names, grant->code_base);
	return url && java_code_base_parse(&translation->names, url, &translation->code);
}

static void grant_translate(struct translation *translation, const struct java_grant *grant)
{
	struct security_import *import = translation->import;
	const size_t start = import->omitted.len;

	keel_buffer_clear(&translation->cause);
	if (!grant_select_code(translation, grant)) {
		keel_buffer_printf(&import->omitted, "%s%s:%u: warning: left out: the whole grant: %s", import->prefix,
				   translation->name, grant->line, keel_buffer_text(&translation->cause));
		line_finish(&import->omitted, start);
		return;
	}
	for (const struct java_permission *permission = grant->permissions; permission; permission = permission->next) {
		enum outcome outcome;

		keel_buffer_clear(&translation->cause);
		outcome = permission_translate(translation, permission);
		if (outcome != OUTCOME_DONE)
			permission_report(translation, permission, outcome);
	}
}

static int translation_run(struct translation *translation, const struct security_policy *source,
			   struct keel_buffer *error)
{
	struct security_import *import = translation->import;
	struct java_grant *grants;
	int ret = java_policy_parse(source, &translation->arena, &grants, error);

	if (ret)
		return ret;
	for (; grants && !translation->rights.failed; grants = grants->next)
		grant_translate(translation, grants);
	if (translation->rights.failed == -EMSGSIZE)
		return -E2BIG;
	if (translation->rights.failed || translation->names.failed)
		return -ENOMEM;
	ret = java_rights_write((struct java_right *)translation->rights.data,
				translation->rights.len / sizeof(struct java_right), &translation->arena,
				&import->text);
	if (!ret && (import->text.failed || import->omitted.failed || import->unchecked.failed))
		return -ENOMEM;
	return ret;
}

int security_import(struct security_import *import, const struct security_policy *source, struct keel_buffer *error)
{
	KEEL_CLEANUP(translation_exit) struct translation translation = { import, source->name };
	int ret;

	keel_arena_init(&translation.arena, ARENA_MAX);
	keel_buffer_init(&translation.rights, RIGHTS_MAX * sizeof(struct java_right));
	translation.names =
		(struct java_names){ import->properties, .arena = &translation.arena, .cause = &translation.cause };
	java_names_set_defaults(&translation.names);
	ret = translation_run(&translation, source, error);
	import->is_local = translation.names.is_local;
	if (ret == -ENOMEM)
		keel_buffer_printf(error, "cannot import %s: out of memory", source->name);
	if (ret == -E2BIG)
		keel_buffer_printf(error, "cannot import %s: it needs more than %d rights or %d domains and types",
				   source->name, RIGHTS_MAX, JAVA_GROUPS_MAX);
	return ret == -E2BIG ? -EINVAL : ret;
}

void security_import_exit(struct security_import *import)
{
	keel_buffer_free(&import->text);
	keel_buffer_free(&import->omitted);
	keel_buffer_free(&import->unchecked);
}
