// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/tls/sts_file.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"
#include "tools/lib/keel/thread.h"

#define FILE_NAME "mta-sts"
#define FILE_HEADER "version 1\n"

struct sts_file {
	char *directory;
	struct keel_buffer text;
	pthread_t thread;
	bool joinable;
	_Atomic bool busy; /* the thread owns the text */
};

struct sts_file *sts_file_new(const char *directory)
{
	struct sts_file *file = calloc(1, sizeof(*file));

	if (!file)
		return NULL;
	file->directory = strdup(directory);
	if (!file->directory)
		sts_file_free(&file);
	return file;
}

static void file_join(struct sts_file *file)
{
	if (file->joinable)
		pthread_join(file->thread, NULL);
	file->joinable = false;
}

void sts_file_free(struct sts_file **at)
{
	struct sts_file *file = keel_take(*at);

	if (!file)
		return;
	file_join(file);
	free(file->directory);
	free(file);
}

/* Returns the descriptor, or -errno. */
static int directory_open(const struct sts_file *file)
{
	const int fd = open(file->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

static int line_parse(char *line, sts_file_visitor visit, void *arg)
{
	const uint64_t now = (uint64_t)time(NULL);
	const char *domain = strsep(&line, " "), *number = strsep(&line, " ");
	struct sts_policy policy = { .mode = STS_MODE_ENFORCE };
	uint64_t expiry;

	if (!number || keel_number_read(&number, KEEL_DECIMAL, UINT64_MAX, &expiry) || *number)
		return -EBADMSG;
	if (expiry <= now)
		return 0;
	/* The clock may have been far ahead when the file was written. */
	policy.max_age = expiry - now < STS_MAX_AGE_MAX ? expiry - now : STS_MAX_AGE_MAX;
	while (line)
		sts_policy_add_pattern(&policy, strsep(&line, " "));
	if (policy.patterns.failed) {
		keel_buffer_free(&policy.patterns);
		return -ENOMEM;
	}
	visit(arg, domain, &policy);
	return 0;
}

static int file_parse(const struct sts_file *file, sts_file_visitor visit, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_AUTO_CLOSE int directory = directory_open(file);
	int ret = directory < 0 ? directory : keel_disk_read(directory, FILE_NAME, &text);
	char *line, *end;

	if (ret)
		return ret;
	if (keel_buffer_putc(&text, '\0'))
		return -ENOMEM;
	line = (char *)text.data;
	if (strncmp(line, FILE_HEADER, strlen(FILE_HEADER)) != 0)
		return -EBADMSG;
	/* A line without its end may lack hosts, and would defer mail. */
	for (line += strlen(FILE_HEADER); !ret && (end = strchr(line, '\n')); line = end + 1) {
		*end = '\0';
		ret = line_parse(line, visit, arg);
	}
	if (!ret && *line)
		return -EBADMSG;
	return ret;
}

void sts_file_read(const struct sts_file *file, sts_file_visitor visit, void *arg)
{
	const int ret = file_parse(file, visit, arg);

	if (ret && ret != -ENOENT)
		keel_log(KEEL_LOG_WARNING, "cannot read the saved MTA-STS policies", "directory", file->directory,
			 "why", strerror(-ret), NULL);
}

void sts_file_append(struct keel_buffer *text, const char *domain, const struct sts_policy *policy, uint64_t lifetime)
{
	const char *all = (const char *)policy->patterns.data;

	if (policy->mode != STS_MODE_ENFORCE)
		return;
	keel_buffer_printf(text, "%s %" PRIu64, domain, (uint64_t)time(NULL) + lifetime);
	/* A pattern with a space matches no host, but its words might. */
	for (size_t at = 0; at < policy->patterns.len; at += strlen(all + at) + 1)
		if (!strchr(all + at, ' '))
			keel_buffer_printf(text, " %s", all + at);
	keel_buffer_putc(text, '\n');
}

static int file_replace(const struct sts_file *file)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer whole = { 0 };
	KEEL_AUTO_CLOSE int directory = directory_open(file);

	if (directory < 0)
		return directory;
	keel_buffer_puts(&whole, FILE_HEADER);
	if (file->text.len)
		keel_buffer_append(&whole, file->text.data, file->text.len);
	if (whole.failed || file->text.failed)
		return -ENOMEM;
	return keel_disk_replace_in(directory, FILE_NAME, whole.data, whole.len);
}

static void file_finish(struct sts_file *file, int error)
{
	if (error)
		keel_log(KEEL_LOG_WARNING, "cannot save the MTA-STS policies", "directory", file->directory, "why",
			 strerror(-error), NULL);
	keel_buffer_free(&file->text);
	file->busy = false;
}

static void *file_run(void *file)
{
	file_finish(file, file_replace(file));
	return NULL;
}

bool sts_file_is_busy(const struct sts_file *file)
{
	return file->busy;
}

void sts_file_write(struct sts_file *file, struct keel_buffer *text)
{
	int ret;

	file_join(file);
	file->text = *text;
	*text = (struct keel_buffer){ 0 };
	file->busy = true;
	ret = keel_thread_start(&file->thread, "mta-sts", file_run, file);
	file->joinable = !ret;
	if (ret)
		file_finish(file, ret);
}
