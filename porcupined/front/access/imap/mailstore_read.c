// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The message that a session reads. An attempt starts the open and gives up; once the reply has come, the next attempt
 * finds the message open. So neither the loop nor a worker waits for the core, or for another node.
 */
#include <endian.h>
#include <errno.h>
#include <sys/param.h>

#include "porcupined/front/access/imap/mailstore.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/container.h"

void mailstore_read_end(void *arg)
{
	struct mailstore *m = arg;

	if (m->opening == MAILSTORE_OPENING_PENDING)
		return;
	mail_read_close(&m->read);
	m->front_due = 0;
	if (m->opening == MAILSTORE_OPENING_ENDED)
		m->opening = MAILSTORE_OPENING_USED;
}

void mailstore_attempt_end(struct mailstore *m)
{
	m->nowait = false;
	if (m->opening == MAILSTORE_OPENING_ENDED)
		mailstore_read_end(m);
	if (m->opening == MAILSTORE_OPENING_USED)
		m->opening = MAILSTORE_OPENING_NONE;
}

static void open_done(struct mail_call *call)
{
	struct mailstore *m = KEEL_CONTAINER_OF(call, struct mailstore, read.call);

	m->opening = MAILSTORE_OPENING_ENDED;
	m->opened(m);
}

static int open_start(struct mailstore *m, uint64_t lsn, struct message_extent extent)
{
	/* The next attempt starts the message anew, so waiting for a second open of it would never end. */
	const bool is_repeated = m->opening != MAILSTORE_OPENING_NONE && m->read.lsn == lsn;

	mailstore_read_end(m);
	m->has_front = false;
	m->read = (struct mail_read){ .account = m->open, .mailbox = m->watch.mailbox, .lsn = lsn, .extent = extent };
	if (m->nowait && !is_repeated)
		m->read.call = (struct mail_call){ .box = m->box, .done = open_done };
	else
		m->read.call.nowait = m->nowait;
	if (mail_read_open(m->mail, &m->read) != MAIL_PENDING)
		return m->read.call.error;
	m->opening = MAILSTORE_OPENING_PENDING;
	return -EAGAIN;
}

/* A range counts the bytes of the stored body. Only a worker opens one, so no open of a range is ever pending. */
static int message_open(struct mailstore *m, uint64_t lsn, struct message_extent extent)
{
	const bool is_same = m->read.lsn == lsn && m->read.extent.kind == extent.kind;
	int ret;

	if (m->opening == MAILSTORE_OPENING_PENDING)
		return -EAGAIN;
	if (m->opening == MAILSTORE_OPENING_ENDED && is_same) {
		m->opening = MAILSTORE_OPENING_USED;
		ret = m->read.call.error;
	} else {
		ret = open_start(m, lsn, extent);
	}
	if (ret)
		return ret;
	keel_buffer_clear(&m->front);
	message_front_append(&m->front, m->read.return_path, m->read.delivered_to);
	m->front_due = m->front.len;
	m->has_front = !m->front.failed;
	m->run = (struct message_run){ 0 };
	if (m->front.failed)
		mailstore_read_end(m);
	return m->front.failed;
}

int mailstore_read(void *arg, const struct imap_message *message)
{
	return message_open(arg, message->key, (struct message_extent){ 0 });
}

/* The session's offsets include the envelope's fields, whose length only an open shows. */
static int range_open(struct mailstore *m, uint64_t lsn, struct message_extent range)
{
	const bool knows_front = m->has_front && m->read.lsn == lsn &&
				 !memcmp(&m->read.mailbox, &m->watch.mailbox, sizeof(m->read.mailbox));
	int ret = 0;

	if (m->nowait)
		return -EAGAIN;
	if (!knows_front)
		ret = message_open(m, lsn, (struct message_extent){ .kind = MESSAGE_EXTENT_RANGE });
	if (ret)
		return ret;
	ret = message_open(m, lsn,
			   (struct message_extent){ .kind = MESSAGE_EXTENT_RANGE,
						    .from = range.from - MIN(range.from, m->front.len),
						    .to = range.to - MIN(range.to, m->front.len) });
	if (!ret && m->read.extent.kind == MESSAGE_EXTENT_RANGE)
		m->front_due -= MIN(range.from, m->front.len);
	return ret;
}

int mailstore_read_extent(void *arg, const struct imap_message *message, struct message_extent *extent)
{
	struct mailstore *m = arg;
	int ret;

	if (extent->kind == MESSAGE_EXTENT_RANGE)
		ret = range_open(m, message->key, *extent);
	else
		ret = message_open(m, message->key, *extent);
	if (!ret && m->read.extent.kind == MESSAGE_EXTENT_WHOLE)
		*extent = m->read.extent;
	return ret;
}

/* Takes up to max of the bytes that the mail interface gives. */
static ssize_t bytes_take(struct mailstore *m, size_t max, const uint8_t **data)
{
	struct mail_read *read = &m->read;
	size_t n;

	read->call.box = NULL;
	read->call.nowait = m->nowait; /* a worker may continue what an attempt has opened */
	if (!read->len && mail_read_next(read) != MAIL_DONE) {
		keel_assert(read->call.error < 0);
		return read->call.error;
	}
	n = MIN(read->len, max);
	if (!n)
		return 0;
	*data = read->data;
	read->data += n;
	read->len -= n;
	return (ssize_t)n;
}

/* Leaves the run empty at the end of the outline. A run's head may span two parts. */
static int run_begin(struct mailstore *m)
{
	struct message_run run;

	for (size_t len = 0; len < sizeof(run);) {
		const uint8_t *data;
		const ssize_t n = bytes_take(m, sizeof(run) - len, &data);

		if (n < 0)
			return (int)n;
		if (!n)
			return len ? -EBADMSG : 0;
		memcpy((uint8_t *)&run + len, data, (size_t)n);
		len += (size_t)n;
	}
	m->run = (struct message_run){ .size = le32toh(run.size), .lines = le32toh(run.lines) };
	return 0;
}

static ssize_t outline_next(struct mailstore *m, const uint8_t **data)
{
	ssize_t n = m->run.size ? 0 : run_begin(m);

	if (n || !m->run.size || m->run.lines)
		return n;
	n = bytes_take(m, m->run.size, data);
	if (n <= 0)
		return n ? n : -EBADMSG;
	m->run.size -= (uint32_t)n;
	return n;
}

ssize_t mailstore_read_next(void *arg, const uint8_t **data)
{
	struct mailstore *m = arg;
	const size_t due = m->front_due;

	if (due) {
		m->front_due = 0;
		*data = m->front.data + m->front.len - due;
		return (ssize_t)due;
	}
	if (m->read.extent.kind == MESSAGE_EXTENT_OUTLINE)
		return outline_next(m, data);
	return bytes_take(m, SIZE_MAX, data);
}

struct message_run mailstore_read_skip(void *arg)
{
	struct mailstore *m = arg;
	const struct message_run run = m->run;

	m->run = (struct message_run){ 0 };
	return run;
}
