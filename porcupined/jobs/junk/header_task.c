// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/junk/header_task.h"

#include <sys/param.h>

#include "porcupined/mail/codec.h"

#define REQUEST_MAX (64u << 10)

int header_task_run(struct header_task *task, struct mail *mail)
{
	struct keel_buffer *request = &task->task.request;
	struct codec writer = codec_writer(request);
	struct mail_read *read = &task->read;

	read->extent.kind = MESSAGE_EXTENT_HEADER;
	if (mail_read_open(mail, read) != MAIL_DONE)
		return read->call.error;
	codec_text(&writer, &read->return_path);
	while (request->len < REQUEST_MAX && !request->failed) {
		if (mail_read_next(read) != MAIL_DONE)
			return read->call.error;
		if (!read->len)
			break;
		keel_buffer_append(request, read->data, MIN(read->len, REQUEST_MAX - request->len));
	}
	return confined_task_run(&task->task);
}

void header_task_exit(struct header_task *task)
{
	mail_read_close(&task->read);
	keel_buffer_free(&task->task.request);
	keel_buffer_free(&task->task.reply);
}
