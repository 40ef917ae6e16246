// SPDX-License-Identifier: GPL-2.0-or-later
/* dvmctl jdk secure: copies a JDK, compiles the gate with it, patches the image and dumps its class data archives. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jvm-broker/change/source.h"
#include "jvm-broker/jdk/jdk.h"
#include "jvm-broker/security/security.h"
#include "jvm-broker/wire/tree.h"
#include "tools/dvmctl/command.h"
#include "tools/dvmctl/output.h"
#include "tools/dvmctl/tree.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

/* JDK classes that the gate adds to every start; without a place in the archive, each start would parse them. */
static const char *const archived_classes[] = {
	"java/lang/ClassValue",
	"java/lang/ClassValue$ClassValueMap",
	"java/lang/ClassValue$Entry",
	"java/lang/ClassValue$Identity",
	"java/lang/ClassValue$Version",
	"java/lang/ProcessEnvironment",
	"java/lang/ProcessEnvironment$StringEnvironment",
	"java/lang/ProcessEnvironment$Value",
	"java/lang/ProcessEnvironment$Variable",
	"java/lang/StackStreamFactory",
	"java/lang/StackStreamFactory$FrameBuffer",
	"java/lang/StackStreamFactory$StackFrameTraverser",
	"java/lang/StackWalker$Option",
	"sun/nio/fs/UnixException",
};

/* The first is always dumped, the others if the stock JDK has them. ZGC and heaps above 32 GiB need "nocoops". */
static const struct {
	const char *path;
	const char *options[2];
} archives[] = {
	{ "/lib/server/classes.jsa", { "-XX:+UseCompressedOops" } },
	{ "/lib/server/classes_nocoops.jsa", { "-XX:-UseCompressedOops" } },
	{ "/lib/server/classes_coh.jsa", { "-XX:+UseCompressedOops", "-XX:+UseCompactObjectHeaders" } },
	{ "/lib/server/classes_nocoops_coh.jsa", { "-XX:-UseCompressedOops", "-XX:+UseCompactObjectHeaders" } },
};

struct job {
	char from[PATH_MAX]; /* the stock JDK, resolved */
	const char *source;  /* the same with its links, which an update may move */
	char work[PATH_MAX]; /* a directory beside OUT; a broker does not take it for a JDK */
	char javac[PATH_MAX + sizeof("/bin/javac")];
	char to[PATH_MAX]; /* the directory in it that becomes OUT */
	int lock;          /* on work: tells it from the directory of a run that was killed */
	bool replaces;
	unsigned release;
	struct keel_arena arena;
	struct keel_buffer resources; /* of struct jdk_resource */
	struct keel_buffer error;
};

static void job_free(struct job *job)
{
	if (*job->work)
		keel_disk_remove(job->work);
	keel_close_at(&job->lock);
	keel_arena_free(&job->arena);
	keel_buffer_free(&job->resources);
	keel_buffer_free(&job->error);
}

/* Returns the concatenation, in the arena. */
static char *job_join(struct job *job, const char *first, const char *second)
{
	char *text = keel_arena_take(&job->arena, strlen(first) + strlen(second) + 1);

	if (!text) {
		fputs("dvmctl: out of memory\n", stderr);
		exit(EXIT_UNREAD);
	}
	stpcpy(stpcpy(text, first), second);
	return text;
}

static int job_fail(struct job *job, const char *action, const char *path, int code)
{
	keel_buffer_printf(&job->error, "cannot %s %s: %s", action, path, strerror(code));
	return -EIO;
}

static int job_execute_to(struct job *job, char *const *argv, int output)
{
	posix_spawn_file_actions_t actions;
	int code, status;
	pid_t pid;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
	code = posix_spawnp(&pid, argv[0], &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (code || waitpid(pid, &status, 0) < 0)
		return job_fail(job, "run", argv[0], code ? code : errno);
	if (status)
		keel_buffer_printf(&job->error, "%s failed", argv[0]);
	return status ? -EINVAL : 0;
}

/* -Xshare:dump reports on standard output, also its errors. */
static int job_execute(struct job *job, char *const *argv)
{
	return job_execute_to(job, argv, STDERR_FILENO);
}

static bool job_finds_secured(struct job *job, const char *home)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	return !keel_disk_read(AT_FDCWD, job_join(job, home, "/release"), &text) &&
	       strstr(keel_buffer_text(&text) ?: "", SECURITY_RELEASE_LINE);
}

/* Returns the feature release, or 0. */
static unsigned job_read_release(struct job *job, const char *home, bool *secured)
{
	static const char version_key[] = "JAVA_VERSION=\"";
	FILE *file = fopen(job_join(job, home, "/release"), "re");
	unsigned release = 0;
	char line[256];

	*secured = false;
	while (file && fgets(line, sizeof(line), file)) {
		*secured |= !strncmp(line, SECURITY_RELEASE_LINE, strcspn(SECURITY_RELEASE_LINE, "\""));
		if (!strncmp(line, version_key, strlen(version_key)))
			release = (unsigned)strtoul(line + strlen(version_key), NULL, 10);
	}
	if (file)
		fclose(file);
	return release;
}

/* Returns the absolute path without resolving its links. */
static const char *job_locate(struct job *job, const char *jdk)
{
	KEEL_AUTO_FREE char *directory = get_current_dir_name();

	if (*jdk == '/')
		return jdk;
	return directory ? job_join(job, job_join(job, directory, "/"), jdk) : job->from;
}

static int job_identify(struct job *job, const char *jdk, const char *compiler)
{
	char resolved[PATH_MAX];
	bool secured, ignored;

	if (!realpath(jdk, job->from))
		return job_fail(job, "open", jdk, errno);
	if (!realpath(compiler, resolved))
		return job_fail(job, "open", compiler, errno);
	job->source = job_locate(job, jdk);
	snprintf(job->javac, sizeof(job->javac), "%s/bin/javac", resolved);
	job->release = job_read_release(job, job->from, &secured);
	if (!job->release)
		keel_buffer_printf(&job->error, "%s is not a JDK: it has no release file with JAVA_VERSION", jdk);
	else if (secured)
		keel_buffer_printf(&job->error, "%s is already secured; start from the stock JDK", jdk);
	else if (!jdk_release_is_supported(job->release))
		keel_buffer_printf(&job->error, "%s is Java %u; the supported releases are %s", jdk, job->release,
				   jdk_releases);
	else if (access(job->javac, X_OK))
		keel_buffer_printf(&job->error, "%s has no bin/javac; name a JDK %u with --javac", compiler,
				   job->release);
	else if (job_read_release(job, resolved, &ignored) != job->release)
		keel_buffer_printf(&job->error, "%s is not Java %u, as %s is", compiler, job->release, jdk);
	return job->error.len ? -EINVAL : 0;
}

static int job_create_directory(struct job *job, const char *out)
{
	char *path = job_join(job, out, ""), resolved[PATH_MAX];
	struct stat status;

	for (size_t len = strlen(path); len > 1 && path[len - 1] == '/';)
		path[--len] = '\0';
	job->replaces = !lstat(path, &status);
	if (job->replaces && !(S_ISDIR(status.st_mode) && job_finds_secured(job, path))) {
		keel_buffer_printf(&job->error, "cannot create %s: %s, and is not the directory of a secured JDK", out,
				   strerror(EEXIST));
		return -EEXIST;
	}
	path = job_join(job, path, ".tmp-");
	tree_remove_abandoned(path, "jdk");
	path = job_join(job, path, "XXXXXX");
	if (!mkdtemp(path))
		return job_fail(job, "create", out, errno);
	snprintf(job->work, sizeof(job->work), "%s", path);
	if (!realpath(path, resolved))
		return job_fail(job, "create", out, errno);
	memcpy(job->work, resolved, sizeof(resolved));
	job->lock = open(job->work, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (job->lock < 0)
		return job_fail(job, "create", out, errno);
	/* Where a directory cannot be locked, no later run can lock and remove it either. */
	flock(job->lock, LOCK_EX);
	path = job_join(job, job->work, "/jdk");
	if (mkdir(path, 0755))
		return job_fail(job, "create", out, errno);
	snprintf(job->to, sizeof(job->to), "%s", path);
	if (!strncmp(job->to, job_join(job, job->from, "/"), strlen(job->from) + 1)) {
		keel_buffer_printf(&job->error, "cannot create %s inside the JDK", out);
		return -EINVAL;
	}
	return 0;
}

/* Stale archives, and jmods, from which jlink would make an image without the gate, stay behind. */
static bool path_is_replaced(const char *path)
{
	const char *suffix = strrchr(path, '.');

	return !strcmp(path, "lib/modules") || !strcmp(path, "lib/classlist") || !strcmp(path, "release") ||
	       !strcmp(path, "jmods") || (suffix && !strcmp(suffix, ".jsa"));
}

/* Takes a line of ldd, "\tNAME => PATH (ADDRESS)". */
static int job_link_library(struct job *job, char *line)
{
	char *path = strstr(line, job_join(job, " => ", job_join(job, job->from, "/")));
	char *end = strrchr(line, '('), *name, directory[PATH_MAX];
	const char *link;

	if (!path || !end || end < path)
		return 0;
	path += strlen(" => ");
	end[-1] = '\0';
	name = strrchr(path, '/');
	if (!realpath(dirname(job_join(job, path, "")), directory))
		return job_fail(job, "open", path, errno);
	if (!strncmp(job_join(job, directory, "/"), job_join(job, job->from, "/"), strlen(job->from) + 1))
		return 0;
	link = job_join(job, job_join(job, job->to, "/lib"), name);
	if (symlink(job_join(job, directory, name), link) && errno != EEXIST)
		return job_fail(job, "create", link, errno);
	return 0;
}

/*
 * A JDK from conda finds libjpeg and others by a relative path that leaves the JDK, and would leave the copy for another
 * place. Its libraries also search their own directory, so the copy gets links there.
 */
static int job_link_libraries(struct job *job)
{
	/* ldd fails on a file that is not a shared library. */
	char *const argv[] = { "sh", "-c", "command -v ldd && { ldd \"$0\"/lib/*.so 2>&1 || :; }", job->from, NULL };
	KEEL_AUTO_CLOSE int output = memfd_create("ldd", MFD_CLOEXEC);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char *rest;
	int ret;

	if (output < 0)
		return job_fail(job, "run", "ldd", errno);
	if (job_execute_to(job, argv, output)) {
		keel_buffer_clear(&job->error);
		fputs("dvmctl: warning: cannot run ldd; the copy may not find libraries that lie beside the JDK\n",
		      stderr);
		return 0;
	}
	ret = lseek(output, 0, SEEK_SET) < 0 ? -errno : keel_disk_read_fd(output, &text);
	if (ret)
		return job_fail(job, "read", "the output of ldd", -ret);
	rest = job_join(job, keel_buffer_text(&text) ?: "", "");
	for (char *line; !ret && (line = strsep(&rest, "\n"));)
		ret = job_link_library(job, line);
	return ret;
}

static int job_add_class(struct job *job, const char *path, const char *relative)
{
	struct jdk_resource resource = { .name = job_join(job, "/java.base", relative) };
	const uint8_t *data;
	const int ret = source_map(path, &data, &resource.size);
	uint8_t *copy;

	if (ret)
		return job_fail(job, "read", path, -ret);
	resource.data = copy = keel_arena_take(&job->arena, resource.size);
	if (copy)
		memcpy(copy, data, resource.size);
	source_unmap(data, resource.size);
	return !copy || keel_buffer_append(&job->resources, &resource, sizeof(resource))
		       ? job_fail(job, "read", path, ENOMEM)
		       : 0;
}

static int job_compile_gate(struct job *job)
{
	char *directory = job_join(job, job->to, "/gate");
	char *const options[] = { job->javac,
				  job_join(job, "--system=", job->from),
				  "-J-XX:TieredStopAtLevel=1",
				  "-J-XX:+UseSerialGC",
				  "-XDstringConcat=inline", /* the gate runs before method handles work */
				  "-XDignore.symbol.file",
				  "-proc:none",
				  "-Xlint:-removal,-deprecation", /* the gate keeps that API alive */
				  "-XDsuppressNotes",
				  job_join(job, "--patch-module=java.base=", directory),
				  "-d",
				  directory };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer argv;
	glob_t classes = { 0 };
	char *path = NULL;
	int ret = 0;

	keel_buffer_init(&argv, 0);
	keel_buffer_append(&argv, options, sizeof(options));
	for (const char *name = jdk_gate_sources, *text; *name && !ret; name = text + strlen(text) + 1) {
		text = name + strlen(name) + 1;
		/* Only releases without a SecurityManager have this API, and only they need these classes. */
		if (job->release < 24 && strstr(text, "\nimport java.lang.classfile."))
			continue;
		path = job_join(job, job_join(job, directory, "/"), name);
		keel_buffer_append(&argv, &path, sizeof(path));
		ret = output_below(directory, name, strlen(name), text, strlen(text));
	}
	path = NULL;
	if (ret || keel_buffer_append(&argv, &path, sizeof(path)))
		return job_fail(job, "write to", directory, ret ? -ret : ENOMEM);
	ret = job_execute(job, (char **)argv.data);
	/* A relative pattern, because the directory's name may have wildcards. */
	if (!ret && chdir(directory))
		ret = job_fail(job, "open", directory, errno);
	if (ret)
		return ret;
	glob("{*/*,*/*/*,*/*/*/*}/*.class", GLOB_BRACE, NULL, &classes);
	for (size_t i = 0; i < classes.gl_pathc && !ret; i++)
		ret = job_add_class(job, classes.gl_pathv[i], job_join(job, "/", classes.gl_pathv[i]));
	globfree(&classes);
	if (chdir(job->to) && !ret)
		ret = job_fail(job, "open", job->to, errno);
	keel_disk_remove(directory);
	return ret;
}

static int stream_close(struct job *job, FILE *stream, const char *path)
{
	const bool failed = ferror(stream);

	return fclose(stream) || failed ? job_fail(job, "write", path, errno) : 0;
}

static int job_write_image(struct job *job, const struct archive *image)
{
	const struct jdk_resource *resources = (const struct jdk_resource *)job->resources.data;
	const size_t n = job->resources.len / sizeof(*resources);
	const char *path = job_join(job, job->to, "/lib/modules");
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer index;
	size_t content;
	FILE *stream;
	int ret;

	keel_buffer_init(&index, 0);
	ret = jdk_image_index(image, resources, n, &job->arena, &index, &content);
	stream = ret ? NULL : fopen(path, "wxe");
	if (!stream)
		return job_fail(job, "write", path, ret ? -ret : errno);
	fwrite(index.data, 1, index.len, stream);
	fwrite(image->data + content, 1, image->size - content, stream);
	for (size_t i = 0; i < n; i++)
		fwrite(resources[i].data, 1, resources[i].size, stream);
	return stream_close(job, stream, path);
}

static int job_patch_image(struct job *job)
{
	const char *path = job_join(job, job->from, "/lib/modules");
	struct archive image;
	const uint8_t *data;
	size_t size;
	int ret = source_map(path, &data, &size);

	if (ret)
		return job_fail(job, "read", path, -ret);
	if (archive_open(data, size, NULL, &job->arena, &image) || image.kind != ARCHIVE_JIMAGE) {
		keel_buffer_printf(&job->error, "%s is not a run-time image", path);
		ret = -EINVAL;
	}
	if (!ret)
		ret = jdk_patch(&image, job->release, &job->resources, &job->arena, &job->error);
	if (!ret)
		ret = job_write_image(job, &image);
	source_unmap(data, size);
	return ret;
}

/* Copies a text file of the JDK, which may be absent, and adds lines. */
static int job_extend(struct job *job, const char *name, const char *lines)
{
	const char *path = job_join(job, job->to, name);
	FILE *stream = lines ? fopen(path, "wxe") : NULL;
	const uint8_t *data;
	size_t size;

	if (!stream)
		return job_fail(job, "write", path, lines ? errno : ENOMEM);
	if (!source_map(job_join(job, job->from, name), &data, &size)) {
		fwrite(data, 1, size, stream);
		if (size && data[size - 1] != '\n')
			fputc('\n', stream);
		source_unmap(data, size);
	}
	fputs(lines, stream);
	return stream_close(job, stream, path);
}

static int job_dump_archives(struct job *job)
{
	const struct jdk_resource *resources = (const struct jdk_resource *)job->resources.data;
	char *argv[] = { job_join(job, job->to, "/bin/java"),
			 "-Xshare:dump",
			 "-Xlog:disable",
			 "-Xlog:all=error",
			 "-XX:+UseG1GC",
			 "-Xmx128M",
			 NULL, /* the options of an archive */
			 NULL,
			 NULL };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list;
	int ret;

	keel_buffer_init(&list, 0);
	for (size_t i = 0; i < KEEL_COUNT(archived_classes); i++)
		keel_buffer_printf(&list, "%s\n", archived_classes[i]);
	for (size_t i = 0; i < job->resources.len / sizeof(*resources); i++) {
		const char *class = strchr(resources[i].name + 1, '/') + 1;

		if (strstr(class, "/Dvm"))
			keel_buffer_printf(&list, "%.*s\n", (int)(strlen(class) - strlen(".class")), class);
	}
	ret = job_extend(job, "/lib/classlist", keel_buffer_text(&list));
	for (size_t i = 0; i < KEEL_COUNT(archives) && !ret; i++) {
		if (i > 0 && access(job_join(job, job->from, archives[i].path), F_OK))
			continue;
		memcpy(argv + KEEL_COUNT(argv) - 3, archives[i].options, sizeof(archives[i].options));
		ret = job_execute(job, argv);
	}
	return ret;
}

/* A broker or a service's user must be able to read the copy of a public JDK, also where root's umask is strict. */
static void job_set_umask(const struct job *job)
{
	struct stat status;

	if (!stat(job->from, &status) && (status.st_mode & S_IXOTH))
		umask(S_IWGRP | S_IWOTH);
}

/* OUT is never absent, nor incomplete after a power cut. The old copy is removed with the work directory. */
static int job_publish(struct job *job, int start, const char *out)
{
	int ret = tree_sync(job->to);

	if (ret)
		return job_fail(job, "sync", job->to, -ret);
	if (renameat2(AT_FDCWD, job->to, start, out, job->replaces ? RENAME_EXCHANGE : 0))
		return job_fail(job, job->replaces ? "replace" : "create", out, errno);
	/* The work directory lies beside OUT. */
	ret = wire_parents_sync(job->work);
	return ret ? job_fail(job, "sync", out, -ret) : 0;
}

static int job_run(struct job *job, const char *jdk, const char *compiler, const char *out)
{
	KEEL_AUTO_CLOSE int start = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
	int ret = job_identify(job, jdk, compiler);

	unsetenv("JAVA_TOOL_OPTIONS");
	unsetenv("JDK_JAVA_OPTIONS");
	unsetenv("_JAVA_OPTIONS");
	unsetenv("CLASSPATH");
	unsetenv("DVM_POLICY");
	unsetenv("DVM_BROKER");
	if (!ret) {
		job_set_umask(job);
		ret = job_create_directory(job, out);
	}
	if (!ret)
		ret = tree_copy(job->from, job->to, path_is_replaced, &job->error);
	if (!ret)
		ret = job_link_libraries(job);
	if (!ret)
		ret = job_compile_gate(job);
	if (!ret)
		ret = job_patch_image(job);
	if (!ret)
		ret = job_dump_archives(job);
	if (!ret)
		ret = job_extend(job, "/release",
				 job_join(job, job_join(job, SECURITY_RELEASE_SOURCE "=\"", job->source),
					  "\"\n" SECURITY_RELEASE_LEVEL_LINE SECURITY_RELEASE_MANAGER_LINE
						  SECURITY_RELEASE_LINE));
	return ret ? ret : job_publish(job, start, out);
}

int run_jdk_secure(const struct given *given, char **operands, int n)
{
	KEEL_CLEANUP(job_free) struct job job = { .lock = -1 };
	int ret;

	keel_arena_init(&job.arena, 0);
	keel_buffer_init(&job.resources, 0);
	keel_buffer_init(&job.error, 0);
	ret = job_run(&job, operands[0], given->javac ?: operands[0], operands[1]);
	if (!ret)
		return EXIT_DONE;
	fprintf(stderr, "dvmctl: jdk secure: %s\n", keel_buffer_text(&job.error));
	return ret == -EINVAL ? EXIT_REFUSED : EXIT_UNREAD;
}
