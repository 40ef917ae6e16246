// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/files.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/descriptor.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/files_request.h"

void keel_files_init(struct keel_files *files, const char *path, enum keel_files_mode mode, int channel)
{
	*files = (struct keel_files){ .path = path, .mode = mode, .channel = channel, .root = -1 };
}

void keel_files_exit(struct keel_files *files)
{
	keel_close_at(&files->root);
	files->root = -1;
}

void keel_files_serve(int channel, const char *path, enum keel_files_mode mode, const char *const *names)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files;

	keel_files_init(&files, path, mode, -1);
	files.names = names;
	for (;;) {
		KEEL_AUTO_CLOSE int unwanted = -1;
		KEEL_AUTO_CLOSE int fd = -1;
		struct files_request request = { 0 };
		struct files_reply reply = { 0 };

		if (keel_descriptor_receive(channel, &request, sizeof(request) - 1, &unwanted) <= 0)
			return;
		request.to[sizeof(request.to) - 1] = '\0';
		reply.error = files_request_perform(&files, &request, &reply, &fd);
		if (keel_descriptor_send(channel, &reply, sizeof(reply), fd) < 0)
			return;
	}
}

static int files_call(struct keel_files *files, struct files_request *request, const char *name,
		      struct files_reply *reply, int *fd)
{
	const size_t n = strlen(name);

	if (n >= sizeof(request->name))
		return -ENAMETOOLONG;
	memcpy(request->name, name, n + 1);
	if (files->channel < 0)
		return files_request_perform(files, request, reply, fd);
	if (keel_descriptor_send(files->channel, request, offsetof(struct files_request, name) + n, -1) < 0 ||
	    keel_descriptor_receive(files->channel, reply, sizeof(*reply), fd) != sizeof(*reply))
		return -EPIPE;
	return reply->error > 0 ? -EPROTO : reply->error;
}

/* For operations that return a descriptor. */
static int files_call_open(struct keel_files *files, enum files_operation operation, const char *name)
{
	struct files_request request = { .operation = operation };
	struct files_reply reply;
	KEEL_AUTO_CLOSE int fd = -1;
	const int r = files_call(files, &request, name, &reply, &fd);

	/* The kernel drops a descriptor that the receiver has no room for. */
	return r ? r : fd < 0 ? -EMFILE : keel_take_fd(fd);
}

/* For operations that return nothing. */
static int files_call_plain(struct keel_files *files, struct files_request *request, const char *name)
{
	struct files_reply reply;
	KEEL_AUTO_CLOSE int fd = -1;

	return files_call(files, request, name, &reply, &fd);
}

int keel_files_open(struct keel_files *files, const char *name)
{
	return files_call_open(files, FILES_OPEN, name);
}

int keel_files_create(struct keel_files *files, const char *name)
{
	return files_call_open(files, FILES_CREATE, name);
}

int keel_files_mkdir(struct keel_files *files, const char *name)
{
	return files_call_plain(files, &(struct files_request){ .operation = FILES_MKDIR }, name);
}

int keel_files_unlink(struct keel_files *files, const char *name)
{
	return files_call_plain(files, &(struct files_request){ .operation = FILES_UNLINK }, name);
}

int keel_files_rename(struct keel_files *files, const char *name, const char *to)
{
	struct files_request request = { .operation = FILES_RENAME };

	if (snprintf(request.to, sizeof(request.to), "%s", to) >= (int)sizeof(request.to))
		return -ENAMETOOLONG;
	return files_call_plain(files, &request, name);
}

int keel_files_set_time(struct keel_files *files, const char *name, int64_t seconds)
{
	return files_call_plain(files, &(struct files_request){ .operation = FILES_SET_TIME, .seconds = seconds },
				name);
}

int keel_files_sync(struct keel_files *files)
{
	return files_call_plain(files, &(struct files_request){ .operation = FILES_SYNC }, "");
}

int keel_files_stat(struct keel_files *files, const char *name, struct keel_file_status *status)
{
	struct files_request request = { .operation = FILES_STAT };
	struct files_reply reply = { 0 };
	KEEL_AUTO_CLOSE int fd = -1;
	const int r = files_call(files, &request, name, &reply, &fd);

	if (!r)
		*status = (struct keel_file_status){ .type = reply.type, .size = reply.size };
	return r;
}

static int tree_remove(struct keel_files *files, const char *name)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 }, path = { 0 };
	struct keel_file_status status;
	int r = keel_files_stat(files, name, &status);

	if (!r && status.type == KEEL_FILE_DIRECTORY)
		r = keel_files_list(files, name, &names);
	for (size_t at = 0; !r && at < names.len; at += strlen((const char *)names.data + at) + 1) {
		keel_buffer_clear(&path);
		r = keel_buffer_printf(&path, "%s%s%s", name, *name ? "/" : "", (const char *)names.data + at);
		if (!r)
			r = tree_remove(files, keel_buffer_text(&path));
	}
	return r ? r : files_call_plain(files, &(struct files_request){ .operation = FILES_REMOVE }, name);
}

int keel_files_discard(struct keel_files *files)
{
	return tree_remove(files, "");
}

int keel_files_list(struct keel_files *files, const char *name, struct keel_buffer *names)
{
	KEEL_AUTO_CLOSE int fd = files_call_open(files, FILES_LIST, name);
	int r;

	if (fd < 0)
		return fd;
	r = keel_disk_read_fd(fd, names);
	if (r)
		return r;
	return names->len && names->data[names->len - 1] ? -EPROTO : 0;
}
