// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "jvm-broker/wire/tree.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"

#define SPOOL_FILE_SIZE (WIRE_BODY_MAX / 2) /* a file ends with the record that passes this size */
#define SPOOL_SIZE_MAX (64 << 20)

struct delivery {
	struct spool *spool;
	struct link *link;
	long seconds;
};

void spool_init(struct spool *spool, const char *cache)
{
	*spool = (struct spool){ wire_printf("%s/spool", cache), PTHREAD_MUTEX_INITIALIZER, -1 };
}

void spool_exit(struct spool *spool)
{
	keel_close_at(&spool->fd);
	free(spool->directory);
}

static int size_add(void *arg, const char *path, const char *name, const struct stat *status)
{
	off_t *total = arg;

	*total += status->st_size;
	return *total > SPOOL_SIZE_MAX ? -EDQUOT : 0;
}

/* The file is locked before it has its name, so that no sender takes it. */
static int file_begin(struct spool *spool)
{
	KEEL_AUTO_FREE char *hidden = wire_printf("%s/.XXXXXX", spool->directory), *path = NULL;
	KEEL_AUTO_CLOSE int fd = -1;
	struct timespec now;
	off_t total = 0;
	const int ret = wire_parents_create(hidden) ?: wire_tree_walk(spool->directory, size_add, &total);

	if (ret)
		return ret;
	now = keel_clock_read(CLOCK_REALTIME);
	fd = mkostemp(hidden, O_CLOEXEC);
	path = wire_printf("%s/%012jd.%09ld%s", spool->directory, (intmax_t)now.tv_sec, now.tv_nsec,
			   strrchr(hidden, '.'));
	if (fd < 0 || flock(fd, LOCK_EX) || rename(hidden, path))
		return -errno;
	spool->fd = keel_take_fd(fd);
	spool->size = spool->records = 0;
	return 0;
}

void spool_append(struct spool *spool, const json_t *record)
{
	KEEL_AUTO_FREE char *text = json_dumps(record, JSON_COMPACT);
	KEEL_AUTO_FREE char *line = wire_printf("%s\n", text ?: "");
	int ret;

	pthread_mutex_lock(&spool->mutex);
	ret = spool->fd < 0 ? file_begin(spool) : 0;
	ret = ret ?: keel_disk_write(spool->fd, line, strlen(line));
	spool->size += strlen(line);
	if (ret || ++spool->records == WIRE_RECORDS_MAX || spool->size > SPOOL_FILE_SIZE)
		keel_close_at(&spool->fd);
	if (ret && !spool->failing)
		fprintf(stderr, "dvm-run: dropping audit records: cannot write to %s: %s\n", spool->directory,
			strerror(-ret));
	spool->failing = ret != 0;
	pthread_mutex_unlock(&spool->mutex);
}

/* Lets the broker recognize a repetition, as after a timeout or when the JVM exits during a request. */
static void batch_identify(json_t *batch, const char *name, const char *text)
{
	KEEL_AUTO_FREE char *subject = wire_printf("%s\n%s", name, text);
	char id[WIRE_SHA256_SIZE];

	wire_sha256(subject, strlen(subject), id);
	json_object_set_new(batch, "id", json_string(id));
}

static int file_send(void *arg, const char *path, const char *name, const struct stat *status)
{
	const struct delivery *delivery = arg;
	KEEL_CLEANUP(link_request_exit) struct link_request request = { WIRE_PREFIX "audit", NULL, delivery->seconds };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
	WIRE_AUTO_JSON json_t *batch = json_pack("{s:[]}", "records");

	/* another sender may have finished the file between open and flock */
	if (*name == '.' || fd < 0 || flock(fd, LOCK_EX | LOCK_NB) || access(path, F_OK) ||
	    keel_disk_read_fd(fd, &text) || keel_buffer_putc(&text, '\0'))
		return 1;
	batch_identify(batch, name, (const char *)text.data);
	for (char *rest = (char *)text.data; rest;)
		json_array_append_new(json_object_get(batch, "records"), json_loads(strsep(&rest, "\n"), 0, NULL));
	request.body = batch;
	if (link_run(delivery->link, &request)) {
		delivery->spool->refused = false;
	} else if (request.status == 400 || request.status == 413) {
		/* a batch that the broker finds malformed must not block the later ones */
		fprintf(stderr, "dvm-run: dropping audit records that %s rejects: %s\n", link_url(delivery->link),
			link_request_cause(&request));
	} else {
		/* The poller reports a broker that does not respond. */
		if (request.status && !atomic_exchange(&delivery->spool->refused, true))
			fprintf(stderr, "dvm-run: keeping audit records in %s: %s: %s\n", delivery->spool->directory,
				link_url(delivery->link), link_request_cause(&request));
		return -EIO;
	}
	unlink(path);
	return 1;
}

bool spool_send(struct spool *spool, struct link *link, long seconds)
{
	pthread_mutex_lock(&spool->mutex);
	keel_close_at(&spool->fd);
	pthread_mutex_unlock(&spool->mutex);
	return wire_tree_walk(spool->directory, file_send, &(struct delivery){ spool, link, seconds }) != -EIO;
}
