// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/landlock.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <linux/landlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tools/dvm-run/java_command.h"
#include "tools/lib/keel/cleanup.h"

/* The versions of the ABI that added a feature, and what Debian 12's headers lack. */
enum { ABI_REFER = 2, ABI_TRUNCATE = 3, ABI_PORTS = 4 };
#define FS_TRUNCATE (1ULL << 14)
#define NET_BIND (1ULL << 0)
#define NET_CONNECT (1ULL << 1)
#define RULE_PORT 2

struct ruleset_attributes {
	uint64_t files, ports;
};

struct port_rule {
	uint64_t access, port;
};

#define FS_READ (LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR)
#define FS_RUN (LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_EXECUTE)
#define FS_CONTENT (LANDLOCK_ACCESS_FS_WRITE_FILE | FS_TRUNCATE)
#define FS_REMOVE (LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_REMOVE_DIR)
#define FS_CREATE (LANDLOCK_ACCESS_FS_MAKE_REG | LANDLOCK_ACCESS_FS_MAKE_DIR | LANDLOCK_ACCESS_FS_MAKE_FIFO)
/* Renaming needs only write, and removes the old name. */
#define FS_WRITE (FS_CONTENT | FS_CREATE | FS_REMOVE | LANDLOCK_ACCESS_FS_REFER | LANDLOCK_ACCESS_FS_MAKE_SOCK)
#define FS_OF_FILE (FS_RUN | FS_CONTENT)
#define FS_OF_PARENT (FS_CREATE | FS_REMOVE | LANDLOCK_ACCESS_FS_MAKE_SYM | LANDLOCK_ACCESS_FS_MAKE_SOCK)

static const struct {
	const char *operation;
	uint64_t access;
} file_operations[] = {
	{ "read", FS_READ },     { "write", FS_WRITE },
	{ "delete", FS_REMOVE }, { "link", LANDLOCK_ACCESS_FS_MAKE_SYM },
	{ "execute", FS_RUN },   { "load", LANDLOCK_ACCESS_FS_READ_FILE },
};

/* What the JVM and the C library open by themselves. Running a program executes the dynamic linker. */
static const struct {
	const char *paths;
	uint64_t access;
} system_files[] = {
	{ "/lib:/lib64:/usr/lib:/usr/lib64", FS_READ | FS_RUN },
	{ "/proc:/sys:/dev/random:/dev/urandom:/dev/zero", FS_READ },
	{ "/dev/null", FS_READ | FS_CONTENT },
	{ "/etc/ld.so.cache:/etc/nsswitch.conf:/etc/passwd:/etc/group:/etc/mime.types", FS_READ },
	{ "/etc/hosts:/etc/host.conf:/etc/resolv.conf:/etc/gai.conf", FS_READ },
	{ "/etc/localtime:/etc/timezone:/usr/share/zoneinfo:/usr/share/locale", FS_READ },
	{ "/etc/fonts:/usr/share/fontconfig:/usr/share/fonts:/usr/local/share/fonts:/var/cache/fontconfig", FS_READ },
};

/* The options of java whose value is a list of paths */
static const struct {
	const char *prefix;
	uint64_t access;
} path_options[] = {
	{ "@", FS_READ },
	{ "--module-path=", FS_READ },
	{ "-Ddvm.jars=", FS_READ },
	{ "-Djava.library.path=", FS_READ },
	{ "-XX:SharedArchiveFile=", FS_READ },
	{ "-XX:AOTCache=", FS_READ },
	{ "-XX:DumpLoadedClassList=", FS_CONTENT },
};

struct ruleset {
	int fd;
	struct ruleset_attributes handled;
	uint64_t everywhere; /* the access that the root directory got */
	int error;           /* the first errno */
};

int landlock_scope_parse(const char *name)
{
	if (!strcmp(name, "all"))
		return LANDLOCK_ALL;
	return strcmp(name, "files") ? -EINVAL : LANDLOCK_FILES;
}

/* Returns false if the path cannot be opened. */
static bool ruleset_add(struct ruleset *ruleset, const char *path, uint64_t access)
{
	KEEL_AUTO_CLOSE int fd = open(path, O_PATH | O_CLOEXEC);
	struct landlock_path_beneath_attr rule = { access & ruleset->handled.files, fd };
	struct stat status, root;

	if (fd < 0 || fstat(fd, &status))
		return false;
	if (!S_ISDIR(status.st_mode))
		rule.allowed_access &= FS_OF_FILE;
	if (!stat("/", &root) && root.st_dev == status.st_dev && root.st_ino == status.st_ino)
		ruleset->everywhere |= access;
	if (!rule.allowed_access || !syscall(SYS_landlock_add_rule, ruleset->fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0))
		return true;
	/* EBADFD: a pipe or socket behind /dev/stdout, which Landlock does not restrict */
	if (errno != EBADFD && !ruleset->error)
		ruleset->error = errno;
	return true;
}

/* Takes paths that colons separate. A final asterisk, as in a class path, stands for the directory. */
static void ruleset_add_list(struct ruleset *ruleset, const char *paths, uint64_t access)
{
	for (size_t len; paths; paths = paths[len] ? paths + len + 1 : NULL) {
		char path[PATH_MAX];

		len = strcspn(paths, ":");
		snprintf(path, sizeof(path), "%.*s", (int)(len - (len && paths[len - 1] == '*')), paths);
		/* Only an existing file can have a rule of its own. */
		if (access == FS_CONTENT)
			keel_close_at(&(int){ open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644) });
		ruleset_add(ruleset, *path ? path : ".", access);
	}
}

static void path_cut_last(char *path)
{
	char *slash = strrchr(path, '/');

	if (slash && slash != path)
		*slash = '\0';
	else
		memcpy(path, "/", sizeof("/"));
}

/* Copies the text before the first wildcard. Returns whether that is all. */
static bool pattern_literal(const char *pattern, char path[PATH_MAX])
{
	size_t len = 0;

	for (; *pattern && !strchr("*?", *pattern) && len < PATH_MAX - 1; pattern++) {
		pattern += *pattern == '\\' && pattern[1];
		path[len++] = *pattern;
	}
	path[len] = '\0';
	return !*pattern;
}

/* Landlock knows only existing files and whole directory trees, so a pattern gets the nearest one that holds it. */
static void ruleset_add_pattern(struct ruleset *ruleset, const char *pattern, uint64_t access)
{
	const bool changes_entries = access & FS_OF_PARENT;
	char path[PATH_MAX] = "";
	const bool exact = pattern_literal(pattern, path);
	struct stat status;
	const bool exists = exact && !stat(path, &status);

	/* The right to list a directory says nothing about the files in it. */
	if (exists && S_ISDIR(status.st_mode)) {
		ruleset_add(ruleset, path, access & LANDLOCK_ACCESS_FS_READ_DIR);
		return;
	}
	if (exists && (!changes_entries || S_ISCHR(status.st_mode))) {
		ruleset_add(ruleset, path, access);
		return;
	}
	/* Programs probe for files that do not exist. Those must not open the directories above them. */
	if (exact && !changes_entries)
		return;
	do
		path_cut_last(path);
	while (!ruleset_add(ruleset, path, access) && changes_entries && path[1]);
}

static void ruleset_add_policy(struct ruleset *ruleset, const struct keel_buffer *files)
{
	for (size_t at = 0; at < files->len;) {
		const uint8_t operations = files->data[at];
		const char *pattern = (const char *)files->data + at + 1;
		uint64_t access = operations & SECURITY_REACH_BIND ? LANDLOCK_ACCESS_FS_MAKE_SOCK : 0;

		for (size_t i = 0; i < KEEL_COUNT(file_operations); i++)
			if (operations & security_operation(SECURITY_CLASS_FILE, file_operations[i].operation))
				access |= file_operations[i].access;
		ruleset_add_pattern(ruleset, pattern, access);
		at += strlen(pattern) + 2;
	}
}

/* Debian's JDK has its configuration and its trust store behind symbolic links. */
static void ruleset_add_jdk(struct ruleset *ruleset, const char *jdk)
{
	FTS *tree = fts_open((char *[]){ (char *)jdk, NULL }, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);

	ruleset_add(ruleset, jdk, FS_READ | FS_RUN);
	if (!tree) {
		ruleset->error = errno;
		return;
	}
	for (const FTSENT *entry; (entry = fts_read(tree));)
		if (entry->fts_info == FTS_SL)
			ruleset_add(ruleset, entry->fts_path, FS_READ);
	fts_close(tree);
}

static void ruleset_add_arguments(struct ruleset *ruleset, char *const *arguments)
{
	struct java_command command;
	const char *class_path;

	java_command_parse(&command, arguments);
	class_path = command.class_path ?: getenv("CLASSPATH");
	/* The default for a main class; MODULE/CLASS needs none. */
	if (!class_path && *command.application && !strchr(command.application, '/'))
		class_path = ".";
	ruleset_add_list(ruleset, class_path, FS_READ);
	for (size_t i = 0; i < command.n_options; i++) {
		if (!strcmp(arguments[i], "-p") || !strcmp(arguments[i], "--module-path"))
			ruleset_add_list(ruleset, arguments[i + 1], FS_READ);
		for (size_t k = 0; k < KEEL_COUNT(path_options); k++) {
			const size_t len = strlen(path_options[k].prefix);

			if (!strncmp(arguments[i], path_options[k].prefix, len))
				ruleset_add_list(ruleset, arguments[i] + len, path_options[k].access);
		}
	}
}

static uint64_t port_access(const struct security_reach *reach, unsigned port)
{
	const uint8_t operations = reach->ports.data[port];
	uint64_t access = port ? 0 : NET_BIND; /* clients bind to port 0 */

	if (operations & security_operation(SECURITY_CLASS_SOCKET, "listen"))
		access |= NET_BIND;
	if (operations & security_operation(SECURITY_CLASS_SOCKET, "connect"))
		access |= NET_CONNECT;
	return access;
}

/* The access that some port lacks. The other needs no rules. */
static uint64_t ports_restricted(const struct security_reach *reach)
{
	uint64_t common = NET_BIND | NET_CONNECT;

	for (unsigned port = 1; port <= SECURITY_PORT_MAX && common; port++)
		common &= port_access(reach, port);
	return (NET_BIND | NET_CONNECT) & ~common;
}

static void ruleset_add_ports(struct ruleset *ruleset, const struct security_reach *reach)
{
	for (unsigned port = 0; port <= SECURITY_PORT_MAX && !ruleset->error; port++) {
		struct port_rule rule = { 0, port };

		if (!port || reach->ports.data[port])
			rule.access = port_access(reach, port) & ruleset->handled.ports;
		if (rule.access && syscall(SYS_landlock_add_rule, ruleset->fd, RULE_PORT, &rule, 0))
			ruleset->error = errno;
	}
}

static void ruleset_warn(const struct ruleset *ruleset, enum landlock_scope scope, long abi)
{
	const bool has_ports = scope == LANDLOCK_ALL;
	const struct {
		bool applies;
		const char *text;
	} warnings[] = {
		{ ruleset->everywhere & LANDLOCK_ACCESS_FS_READ_FILE,
		  "does not restrict reading: a rule needs the root directory" },
		{ ruleset->everywhere & FS_CONTENT, "does not restrict writing: a rule needs the root directory" },
		{ has_ports && !(ruleset->handled.ports & NET_CONNECT),
		  "does not restrict connecting: a rule allows every port" },
		{ has_ports && !(ruleset->handled.ports & NET_BIND),
		  "does not restrict listening: a rule allows every port" },
		{ abi < ABI_TRUNCATE, "does not restrict truncating files before Linux 6.2" },
		{ abi < ABI_REFER, "refuses to move files between directories before Linux 5.19" },
	};

	for (size_t i = 0; i < KEEL_COUNT(warnings); i++)
		if (warnings[i].applies)
			fprintf(stderr, "dvm-run: warning: Landlock %s\n", warnings[i].text);
}

static int landlock_fail(struct keel_buffer *error, const char *cause, int code)
{
	keel_buffer_printf(error, "cannot confine the JVM: %s", cause);
	return -code;
}

int landlock_build(enum landlock_scope scope, const struct security_reach *reach, const char *jdk,
		   char *const *arguments, struct keel_buffer *error)
{
	const long abi = syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
	struct ruleset ruleset = { .handled.files = LANDLOCK_ACCESS_FS_REFER - 1 };

	if (abi < 0)
		return landlock_fail(
			error,
			"Landlock is not available; it needs Linux 5.13, and landlock in the boot parameter lsm=",
			ENOTSUP);
	if (scope == LANDLOCK_ALL && abi < ABI_PORTS)
		return landlock_fail(
			error, "this kernel's Landlock has no rules for ports; use Linux 6.7, or --landlock files",
			ENOTSUP);
	ruleset.handled.files |= abi >= ABI_REFER ? LANDLOCK_ACCESS_FS_REFER : 0;
	ruleset.handled.files |= abi >= ABI_TRUNCATE ? FS_TRUNCATE : 0;
	ruleset.handled.ports = scope == LANDLOCK_ALL ? ports_restricted(reach) : 0;
	ruleset.fd = (int)syscall(SYS_landlock_create_ruleset, &ruleset.handled, sizeof(ruleset.handled), 0);
	if (ruleset.fd < 0)
		return landlock_fail(error, strerror(errno), errno);
	for (size_t i = 0; i < KEEL_COUNT(system_files); i++)
		ruleset_add_list(&ruleset, system_files[i].paths, system_files[i].access);
	ruleset_add_jdk(&ruleset, jdk);
	ruleset_add_arguments(&ruleset, arguments);
	ruleset_add_policy(&ruleset, &reach->files);
	ruleset_add_ports(&ruleset, reach);
	if (ruleset.error) {
		close(ruleset.fd);
		return landlock_fail(error, strerror(ruleset.error), ruleset.error);
	}
	ruleset_warn(&ruleset, scope, abi);
	return ruleset.fd;
}

int landlock_enter(int ruleset)
{
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
		return -1;
	return (int)syscall(SYS_landlock_restrict_self, ruleset, 0);
}
