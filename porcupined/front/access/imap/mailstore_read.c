// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The message that a session reads. An attempt starts the open and gives up; once the reply has come, the next attempt
 * finds the message open. So neither the loop nor a worker waits for the core, or for another node.
 */
#include <errno.h>

#include "porcupined/front/access/imap/mailstore.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/container.h"

void mailstore_read_end(void *arg)
{
	struct mailstore *m = arg;

	if (m->opening == MAILSTORE_OPENING_PENDING)
		return;
	mail_read_close(&m->read);
	m->front_due = false;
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

static int open_start(struct mailstore *m, uint64_t lsn, bool wants_header)
{
	/* The next attempt starts the message anew, so waiting for a second open of it would never end. */
	const bool is_repeated = m->opening != MAILSTORE_OPENING_NONE && m->read.lsn == lsn;

	mailstore_read_end(m);
	m->read = (struct mail_read){
		.account = m->open, .mailbox = m->watch.mailbox, .lsn = lsn, .wants_header = wants_header
	};
	if (m->nowait && !is_repeated)
		m->read.call = (struct mail_call){ .box = m->box, .done = open_done };
	else
		m->read.call.nowait = m->nowait;
	if (mail_read_open(m->mail, &m->read) != MAIL_PENDING)
		return m->read.call.error;
	m->opening = MAILSTORE_OPENING_PENDING;
	return -EAGAIN;
}

static int message_open(struct mailstore *m, uint64_t lsn, bool wants_header)
{
	const bool is_same = m->read.lsn == lsn && m->read.wants_header == wants_header;
	int ret;

	if (m->opening == MAILSTORE_OPENING_PENDING)
		return -EAGAIN;
	if (m->opening == MAILSTORE_OPENING_ENDED && is_same) {
		m->opening = MAILSTORE_OPENING_USED;
		ret = m->read.call.error;
	} else {
		ret = open_start(m, lsn, wants_header);
	}
	if (ret)
		return ret;
	keel_buffer_clear(&m->front);
	message_front_append(&m->front, m->read.return_path, m->read.delivered_to);
	m->front_due = m->front.len;
	if (m->front.failed)
		mailstore_read_end(m);
	return m->front.failed;
}

int mailstore_read(void *arg, const struct imap_message *message)
{
	return message_open(arg, message->key, false);
}

int mailstore_read_header(void *arg, const struct imap_message *message)
{
	return message_open(arg, message->key, true);
}

ssize_t mailstore_read_next(void *arg, const uint8_t **data)
{
	struct mailstore *m = arg;

	if (m->front_due) {
		m->front_due = false;
		*data = m->front.data;
		return (ssize_t)m->front.len;
	}
	m->read.call.box = NULL;
	m->read.call.nowait = m->nowait; /* a worker may continue what an attempt has opened */
	if (mail_read_next(&m->read) != MAIL_DONE)
		return m->read.call.error;
	*data = m->read.data;
	return (ssize_t)m->read.len;
}
