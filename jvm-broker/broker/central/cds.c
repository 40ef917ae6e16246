// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/central/cds.h"

#include <errno.h>
#include <fcntl.h>
#include <libdeflate.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jvm-broker/wire/tree.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define CDS_TICK_USEC 50000
#define CDS_TICKS_MAX (600 * 20) /* ten minutes */
#define CDS_LOG_TAIL 600         /* bytes of java's output that a failure logs */

struct cds_job {
	struct keel_worker_job job;
	struct central *central;
	char *key, *java, *classes, *directory;
	json_t *files;
	bool aot;
	int result;
	struct keel_buffer error;
	size_t n;
	struct cached objects[];
};

/* Keys come from clients, so they are kept apart from the cache's other keys. */
static void cache_key_of(const char *key, uint8_t out[DIGEST_SHA256_LEN])
{
	KEEL_AUTO_FREE char *text = wire_printf("cds %s", key);

	digest_sha256(text, strlen(text), out);
}

bool cds_find(struct central *central, const char *key, struct cached *out)
{
	uint8_t cache_key[DIGEST_SHA256_LEN];

	cache_key_of(key, cache_key);
	return !cache_find(central->cache, cache_key, out);
}

/*
 * Keeps class names, resolved constants and the JDK's lambdas. Linking a JAR's lambda would run the initializers of its
 * interfaces here, and a line with "source:" would make java read a file of the broker.
 */
static void class_line_filter(const char *line, struct keel_buffer *out)
{
	static const char *const tags[] = { "@lambda-proxy java/", "@lambda-form-invoker ", "@cp " };

	for (size_t i = 0; i < KEEL_COUNT(tags); i++)
		if (!strncmp(line, tags[i], strlen(tags[i])))
			keel_buffer_printf(out, "%s\n", line);
	if (!strchr("@# ", *line) && !strstr(line, " source:"))
		keel_buffer_printf(out, "%.*s\n", (int)strcspn(line, " \t\r\f"), line);
}

static int class_list_write(struct cds_job *job)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer packed = { 0 }, list = { 0 }, filtered = { 0 };
	KEEL_AUTO_FREE char *path = wire_printf("%s/classes", job->directory);
	char *text = keel_buffer_reserve(&list, WIRE_CLASS_LIST_MAX + 1) ? NULL : (char *)list.data;
	struct libdeflate_decompressor *inflater = libdeflate_alloc_decompressor();
	size_t len = 0;
	const bool read =
		text && inflater && !keel_base64_read(job->classes, strlen(job->classes), &packed) &&
		!libdeflate_deflate_decompress(inflater, packed.data, packed.len, text, WIRE_CLASS_LIST_MAX, &len);

	libdeflate_free_decompressor(inflater);
	if (!read) {
		keel_buffer_puts(&job->error, "the class list is malformed");
		return -EBADMSG;
	}
	text[len] = '\0';
	/* what follows the last newline is a partial line */
	for (char *rest = text, *line = strsep(&rest, "\n"); rest; line = strsep(&rest, "\n"))
		class_line_filter(line, &filtered);
	return filtered.failed ?: keel_disk_replace(path, filtered.data, filtered.len, false);
}

static int jar_write(const char *path, const struct cached *object)
{
	KEEL_AUTO_CLOSE int fd = -1;
	off_t offset = 0;
	const int ret = wire_parents_create(path);

	if (ret)
		return ret;
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	while ((uint64_t)offset < object->size) {
		const ssize_t n = sendfile(fd, object->fd, &offset, object->size - (uint64_t)offset);

		if (n <= 0)
			return n ? -errno : -EIO;
	}
	return wire_file_date(path);
}

/* The class path goes into an options file, because it can exceed the size of one argument. */
static int class_path_write(struct cds_job *job)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer options = { 0 };
	KEEL_AUTO_FREE char *options_path = wire_printf("%s/options", job->directory);

	if (job->aot)
		keel_buffer_puts(&options, "-XX:+AOTClassLinking\n");
	keel_buffer_puts(&options, "-cp \"");
	for (size_t i = 0; i < job->n; i++) {
		const char *name = wire_text(json_array_get(job->files, i), "path");
		KEEL_AUTO_FREE char *path = wire_printf("%s/jars/%s", job->directory, name);
		const int ret = strpbrk(name, ":\"") || job->objects[i].fd < 0 ? -EINVAL
									       : jar_write(path, &job->objects[i]);

		if (ret)
			return ret;
		keel_buffer_printf(&options, "%s/proc/self/fd/%d/%s", i ? ":" : "", WIRE_JARS_FD, name);
	}
	keel_buffer_puts(&options, "\"\n");
	return options.failed ?: keel_disk_replace(options_path, options.data, options.len, false);
}

/* A static dump loads and verifies classes but runs no code of the application. */
static int java_spawn(const struct cds_job *job, pid_t *pid)
{
	char *const arguments[] = { job->java,
				    "-Xshare:dump",
				    "-XX:-UsePerfData",
				    "-XX:SharedClassListFile=classes",
				    "-XX:SharedArchiveFile=archive",
				    "@options",
				    NULL };
	char *const environment[] = { "LC_ALL=C.UTF-8", NULL };
	posix_spawn_file_actions_t actions;
	int ret = posix_spawn_file_actions_init(&actions);

	if (ret)
		return -ret;
	ret = posix_spawn_file_actions_addchdir_np(&actions, job->directory)
		      ?: posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
	ret = ret ?: posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "log", O_WRONLY | O_CREAT, 0600);
	ret = ret ?: posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
	ret = ret ?: posix_spawn_file_actions_addopen(&actions, WIRE_JARS_FD, "jars", O_RDONLY | O_DIRECTORY, 0);
	ret = ret ?: posix_spawn(pid, job->java, &actions, NULL, arguments, environment);
	posix_spawn_file_actions_destroy(&actions);
	return -ret;
}

static int java_run(struct cds_job *job)
{
	KEEL_AUTO_FREE char *log_path = wire_printf("%s/log", job->directory);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer log = { 0 };
	pid_t pid = -1;
	int status = -1;
	const int ret = java_spawn(job, &pid);

	if (ret) {
		keel_buffer_printf(&job->error, "cannot run %s: %s", job->java, strerror(-ret));
		return ret;
	}
	for (unsigned ticks = 0; !waitpid(pid, &status, WNOHANG); ticks++) {
		if (job->central->stopping || ticks > CDS_TICKS_MAX)
			kill(pid, SIGKILL);
		usleep(CDS_TICK_USEC);
	}
	if (!status)
		return 0;
	keel_disk_read(AT_FDCWD, log_path, &log);
	keel_buffer_drop(&log, log.len > CDS_LOG_TAIL ? log.len - CDS_LOG_TAIL : 0);
	keel_buffer_printf(&job->error, "java -Xshare:dump failed: %s", keel_buffer_text(&log) ?: "");
	return -ECHILD;
}

static int archive_store(struct cds_job *job)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/archive", job->directory);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer archive = { 0 };
	KEEL_CLEANUP(cached_close) struct cached stored = { .fd = -1 };
	uint8_t key[DIGEST_SHA256_LEN];

	cache_key_of(job->key, key);
	return keel_disk_read(AT_FDCWD, path, &archive)
		       ?: cache_keep(job->central->cache, key, archive.data, archive.len, "", &stored);
}

static void job_run(struct keel_worker_job *worker_job)
{
	struct cds_job *job = (struct cds_job *)(void *)worker_job;

	keel_disk_remove(job->directory);
	job->result = class_path_write(job) ?: class_list_write(job) ?: java_run(job) ?: archive_store(job);
	keel_disk_remove(job->directory);
}

static void job_done(struct keel_worker_job *worker_job)
{
	struct cds_job *job = (struct cds_job *)(void *)worker_job;
	const char *first = wire_text(json_array_get(job->files, 0), "path");

	job->central->archive_busy = false;
	if (job->result) {
		json_object_set_new(job->central->unarchivable, job->key, json_true());
		keel_log(KEEL_LOG_WARNING, "cannot build a class-data archive", "path", first, "why",
			 job->error.len ? keel_buffer_text(&job->error) : strerror(-job->result), NULL);
	} else {
		keel_log(KEEL_LOG_NOTICE, "built a class-data archive", "path", first, "key", job->key, "aot",
			 job->aot ? "yes" : "no", NULL);
	}
	for (size_t i = 0; i < job->n; i++)
		cached_close(&job->objects[i]);
	json_decref(job->files);
	keel_buffer_free(&job->error);
	free(job->key);
	free(job->java);
	free(job->classes);
	free(job->directory);
	free(job);
}

void cds_build(struct central *central, const struct cds_input *input)
{
	struct cds_job *job;

	if (central->archive_busy || central->stopping)
		return;
	job = malloc(sizeof(*job) + input->n * sizeof(*job->objects));
	if (!job)
		return;
	*job = (struct cds_job){ .job = { .run = job_run, .done = job_done, .back = central->box },
				 .central = central,
				 .key = wire_printf("%s", input->key),
				 .java = wire_printf("%s/bin/java", input->jdk),
				 .classes = wire_printf("%s", input->classes),
				 .directory = wire_printf("%s/build", central->state.directory),
				 .files = json_deep_copy(input->files),
				 .aot = input->aot,
				 .n = input->n };
	for (size_t i = 0; i < input->n; i++) {
		job->objects[i] = input->objects[i];
		input->objects[i].fd = -1;
	}
	central->archive_busy = true;
	keel_worker_submit(central->workers, KEEL_WORKER_SLOW, &job->job);
}
