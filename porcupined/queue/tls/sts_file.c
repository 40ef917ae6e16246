// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/tls/sts_file.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define FILE_NAME "mta-sts"
#define FILE_HEADER "version 1\n"
#define IDLE_MS 3600000 /* a change wakes the job */
#define RETRY_MS 30000

static struct {
	char directory[PATH_MAX];
	pthread_mutex_t lock;
	struct keel_buffer text; /* the newest, under the lock */
	_Atomic bool is_due;     /* the file lacks that text */
} file = { .lock = PTHREAD_MUTEX_INITIALIZER };

/* Returns the descriptor, or -errno. */
static int directory_open(void)
{
	const int fd = open(file.directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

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

static int file_parse(sts_file_visitor visit, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_AUTO_CLOSE int directory = directory_open();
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

void sts_file_read(const char *directory, sts_file_visitor visit, void *arg)
{
	int ret;

	snprintf(file.directory, sizeof(file.directory), "%s", directory);
	ret = file_parse(visit, arg);
	if (ret && ret != -ENOENT)
		keel_log(KEEL_LOG_WARNING, "cannot read the saved MTA-STS policies", "directory", file.directory, "why",
			 strerror(-ret), NULL);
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

static int file_replace(const struct keel_buffer *whole)
{
	KEEL_AUTO_CLOSE int directory = directory_open();

	if (directory < 0)
		return directory;
	if (whole->failed)
		return -ENOMEM;
	return keel_disk_replace_in(directory, FILE_NAME, whole->data, whole->len);
}

static int file_save(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer whole = { 0 };
	int ret;

	keel_buffer_puts(&whole, FILE_HEADER);
	pthread_mutex_lock(&file.lock);
	file.is_due = false;
	if (file.text.failed)
		whole.failed = file.text.failed;
	else if (file.text.len)
		keel_buffer_append(&whole, file.text.data, file.text.len);
	pthread_mutex_unlock(&file.lock);
	ret = file_replace(&whole);
	if (ret) {
		file.is_due = true;
		keel_log(KEEL_LOG_WARNING, "cannot save the MTA-STS policies", "directory", file.directory, "why",
			 strerror(-ret), NULL);
	}
	return ret;
}

static enum job_outcome file_step(struct job_step *step)
{
	int ret;

	if (!file.is_due)
		return JOB_IDLE;
	ret = file_save();
	if (ret)
		return job_fail(step, "cannot save the policies in %s: %s", file.directory, strerror(-ret));
	return JOB_DONE;
}

const struct job_type sts_file_job = { .name = "mta-sts-save",
				       .summary = "Saves the MTA-STS policies of other domains.",
				       .interval_ms = IDLE_MS,
				       .retry_ms = RETRY_MS,
				       .step = file_step };

void sts_file_write(struct scheduler *scheduler, struct keel_buffer *text)
{
	pthread_mutex_lock(&file.lock);
	keel_buffer_free(&file.text);
	file.text = *text;
	file.is_due = true;
	pthread_mutex_unlock(&file.lock);
	*text = (struct keel_buffer){ 0 };
	scheduler_wake(scheduler, &sts_file_job);
}

void sts_file_flush(void)
{
	if (file.is_due)
		file_save();
	file.is_due = false;
	keel_buffer_free(&file.text);
}
