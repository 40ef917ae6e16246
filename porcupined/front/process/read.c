// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads. A small message comes whole with its open, and so do the next ones while the reads follow a watched mailbox. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/process/backend.h"
#include "porcupined/link/reader.h"
#include "tools/lib/keel/cleanup.h"

typedef int read_finish_fn(struct mail_read *request, int64_t result, struct keel_buffer *reply);

struct remote_read {
	read_finish_fn *finish; /* of the call in progress */
	uint64_t number;
	struct keel_buffer texts;
	struct ahead_batch *batch; /* a reference: has the first part */
	struct keel_buffer part;   /* a later one */
	const uint8_t *data;       /* the bytes of either that the caller has yet to get */
	size_t len;
	int64_t end; /* see enum link_read_end. The core has a hold while it is LINK_READ_MORE */
};

void remote_read_close(struct mail *mail, struct mail_read *request)
{
	KEEL_AUTO_FREE struct remote_read *read = keel_take(request->reader);

	if (read->end == LINK_READ_MORE)
		core_release(LINK_HOLD_CLOSE, read->number);
	keel_buffer_free(&read->texts);
	ahead_batch_put(&read->batch);
	keel_buffer_free(&read->part);
}

/* Copies the envelope, which outlasts the batch. */
static int read_fill(struct mail_read *request, const struct mail_read *first)
{
	struct remote_read *read = request->reader;
	const size_t size = strlen(first->return_path) + 1;

	keel_buffer_append(&read->texts, first->return_path, size);
	keel_buffer_append(&read->texts, first->delivered_to, strlen(first->delivered_to) + 1);
	if (read->texts.failed)
		return -ENOMEM;
	read->data = first->data;
	read->len = first->len;
	request->body = first->body;
	request->return_path = (const char *)read->texts.data;
	request->delivered_to = request->return_path + size;
	return 0;
}

static struct remote_watch *read_watch(const struct mail_read *request)
{
	struct remote_watch *watch = remote_watch_find(request->account);

	if (watch && memcmp(&watch->mailbox, &request->mailbox, sizeof(request->mailbox)) != 0)
		return NULL;
	return watch;
}

/* The reply has the message, and then the further ones. */
static int reply_take(struct mail_read *request, struct keel_buffer *reply)
{
	struct codec c = codec_reader(reply->data, reply->len, NULL);
	struct remote_read *read = request->reader;
	struct remote_watch *watch = read_watch(request);
	struct mail_read first = { 0 };
	const size_t len = reply->len;
	size_t offset = 0; /* of the first complete message */

	read->batch = ahead_batch_new(reply, request->extent.kind);
	if (!read->batch)
		return -ENOMEM;
	request_code_whole(&c, &first);
	if (read->end != LINK_READ_ENDED)
		offset = len - keel_cursor_left(&c.in);
	if (watch && offset < len && request->extent.kind != MESSAGE_EXTENT_RANGE)
		remote_watch_keep(watch, read->batch, offset);
	return read_fill(request, &first);
}

static int open_finish(struct mail_read *request, int64_t result, struct keel_buffer *reply)
{
	struct remote_read *read = request->reader;
	int ret;

	read->end = result;
	ret = result < 0 ? (int)result : reply_take(request, reply);
	if (ret)
		remote_read_close(request->call.mail, request);
	return ret;
}

static int posted_finish(struct mail_call *call, int64_t result, struct codec *reply)
{
	struct mail_read *request = KEEL_CONTAINER_OF(call, struct mail_read, call);
	const struct remote_read *read = request->reader;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };

	if (result >= 0)
		payload = core_reply_take();
	return read->finish(request, result, &payload);
}

/* As remote_call_run(), but finish() may keep the memory of the reply, which spares it a copy. */
static int read_ask(struct mail_read *request, enum link_request kind, struct keel_buffer *frame,
		    read_finish_fn *finish)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	struct remote_read *read = request->reader;

	read->finish = finish;
	if (request->call.nowait)
		return finish(request, core_ask(kind, frame, &answer), &answer.payload);
	if (!request->call.box)
		return finish(request, core_ask_long(kind, frame, &answer), &answer.payload);
	return remote_call_run(&request->call, kind, frame, posted_finish);
}

/* Returns -EINPROGRESS if the message is not at hand. */
static int open_ahead(struct remote_watch *watch, struct mail_read *request, struct mail_part *plan)
{
	struct mail_read whole = { .lsn = request->lsn, .extent = request->extent };
	struct remote_read *read = request->reader;
	int ret = -EINPROGRESS;

	pthread_mutex_lock(&watch->lock);
	if (ahead_use(&watch->ahead, &watch->mirror, mail_now(), &whole, plan)) {
		read->batch = ahead_batch_get(watch->ahead.batch);
		request->extent = whole.extent;
		ret = read_fill(request, &whole);
	}
	pthread_mutex_unlock(&watch->lock);
	if (ret == -ENOMEM)
		remote_read_close(request->call.mail, request);
	return ret;
}

static bool message_suits_reader(struct remote_watch *watch, const struct mail_read *request)
{
	const struct mirror_row *row;
	bool is_small;

	/* The core knows no watch of a maildrop. */
	if (!watch->request || request->extent.kind == MESSAGE_EXTENT_RANGE)
		return false;
	pthread_mutex_lock(&watch->lock);
	row = mirror_find(&watch->mirror, request->lsn);
	is_small = row && row->size <= LINK_READ_SIZE_MAX;
	pthread_mutex_unlock(&watch->lock);
	return is_small;
}

/* Returns -EINPROGRESS if none of the core's readers has brought the message. They never wait for the disk. */
static int open_by_reader(const struct remote_watch *watch, struct mail_read *request, const struct mail_part *plan)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer messages = { 0 };
	struct link_read asked = {
		.watch = watch->number, .extent = request->extent.kind, .count = 1, .lsns = { request->lsn }
	};

	_Static_assert(LINK_READ_MESSAGES_MAX > PART_AHEAD_MAX, "the message and those ahead of it fit");
	for (size_t i = 0; i < plan->n_ahead; i++)
		asked.lsns[asked.count++] = plan->ahead[i];
	if (!core_reader_ask(&asked, &messages))
		return -EINPROGRESS;
	return open_finish(request, LINK_READ_ENDED, &messages);
}

int remote_read_open(struct mail_read *request)
{
	struct remote_read *read = calloc(1, sizeof(*read));
	struct remote_watch *watch = read_watch(request);
	struct store_id account = request->account->id;
	struct keel_buffer frame = { 0 };
	struct codec c = codec_writer(&frame);
	struct mail_part plan = { .n_ahead = 0 };
	int ret;

	if (!read)
		return -ENOMEM;
	request->reader = read;
	ret = watch ? open_ahead(watch, request, &plan) : -EINPROGRESS;
	if (ret == -EINPROGRESS && watch && message_suits_reader(watch, request))
		ret = open_by_reader(watch, request, &plan);
	if (ret != -EINPROGRESS)
		return ret;
	read->number = core_number();
	codec_u64(&c, &read->number);
	codec_bool(&c, &request->call.nowait);
	request_code_extent(&c, &request->extent);
	codec_id(&c, &account);
	codec_id(&c, &request->mailbox);
	codec_u64(&c, &request->lsn);
	for (size_t i = 0; i < plan.n_ahead; i++)
		codec_u64(&c, &plan.ahead[i]);
	return read_ask(request, LINK_READ_OPEN, &frame, open_finish);
}

static int part_give(struct mail_read *request)
{
	struct remote_read *read = request->reader;

	if (!read->len)
		return read->end > LINK_READ_MORE ? (int)(LINK_READ_MORE - read->end) : 0;
	request->data = read->data;
	request->len = read->len;
	read->len = 0;
	return 0;
}

static int next_finish(struct mail_read *request, int64_t result, struct keel_buffer *reply)
{
	struct remote_read *read = request->reader;
	const struct keel_buffer given = read->part;

	if (result < 0)
		return (int)result;
	keel_assert(reply->len || result != LINK_READ_MORE);
	read->end = result;
	ahead_batch_put(&read->batch);
	read->part = *reply;
	read->data = reply->data;
	read->len = reply->len;
	*reply = given;
	return part_give(request);
}

int remote_read_next(struct mail_read *request)
{
	struct remote_read *read = request->reader;
	struct keel_buffer frame = { 0 };

	if (read->end != LINK_READ_MORE || read->len)
		return part_give(request);
	keel_buffer_le64(&frame, read->number);
	keel_buffer_putc(&frame, request->call.nowait);
	return read_ask(request, LINK_READ_NEXT, &frame, next_finish);
}
