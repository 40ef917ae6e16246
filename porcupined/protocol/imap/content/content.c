// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/content/content.h"

#define LOOKUP_COST 512 /* bytes that take as long to read as a look-up in the store's index */
#define PARSE_STEP (64u << 10)

void imap_content_init(struct imap_content *c, const struct imap_backend *backend, void *arg)
{
	memset(c, 0, sizeof(*c));
	c->backend = backend;
	c->arg = arg;
	keel_buffer_init(&c->head, 0);
}

static void stop(struct imap_content *c)
{
	if (c->reading)
		c->backend->read_end(c->arg);
	c->reading = c->was_paused = false;
	c->left = 0;
}

static void content_reset(struct imap_content *c)
{
	stop(c);
	if (c->has_structure)
		message_structure_free(&c->structure);
	c->has_head = c->has_fields = c->has_structure = c->detailed = false;
}

size_t imap_content_memory(const struct imap_content *c)
{
	return c->head.cap + c->fields.cap + c->structure.parts.cap + c->structure.kept.cap;
}

void imap_content_free(struct imap_content *c)
{
	content_reset(c);
	keel_buffer_free(&c->head);
	keel_buffer_free(&c->fields);
}

void imap_content_set(struct imap_content *c, const struct imap_message *message)
{
	content_reset(c);
	c->message = *message;
	c->damaged = false;
}

int imap_content_detail(struct imap_content *c)
{
	int ret;

	if (c->detailed)
		return 0;
	ret = c->backend->message(c->arg, &c->message);
	c->detailed = !ret;
	c->read += LOOKUP_COST;
	c->worked += LOOKUP_COST;
	return ret;
}

/* From the first octet on. */
static int begin(struct imap_content *c)
{
	int ret;

	stop(c);
	if (c->attempting) {
		ret = imap_content_detail(c);
		if (ret)
			return ret;
		if (c->read + c->message.size > imap_content_attempt_max(c))
			return -EAGAIN;
	}
	if (c->only_headers && c->backend->read_header)
		ret = c->backend->read_header(c->arg, &c->message);
	else
		ret = c->backend->read(c->arg, &c->message);
	c->reading = !ret;
	c->at = 0;
	c->read += LOOKUP_COST;
	return ret;
}

/* The message's replica may have moved since the last command. Returns as the backend's next(). */
static ssize_t reader_reopen(struct imap_content *c)
{
	const uint64_t offset = c->at;
	int ret = begin(c);

	while (!ret) {
		const ssize_t n = c->backend->next(c->arg, &c->chunk);
		const uint64_t skipped = offset - c->at;

		if (n <= 0)
			return n;
		if ((uint64_t)n > skipped) {
			c->chunk += skipped;
			c->at = offset;
			return n - (ssize_t)skipped;
		}
		c->at += (uint64_t)n;
		ret = imap_content_work(c, (uint64_t)n);
	}
	return ret;
}

ssize_t imap_content_next(struct imap_content *c, uint64_t most, const uint8_t **data)
{
	ssize_t n;
	int ret;

	if (!c->left) {
		n = c->backend->next(c->arg, &c->chunk);
		if (n < 0 && c->was_paused)
			n = reader_reopen(c);
		if (n <= 0)
			return n;
		c->left = (size_t)n;
		c->read += (uint64_t)n;
	}
	n = (ssize_t)(c->left < most ? c->left : most);
	ret = imap_content_work(c, (uint64_t)n);
	if (ret)
		return ret;
	*data = c->chunk;
	c->chunk += n;
	c->left -= (size_t)n;
	c->at += (uint64_t)n;
	return n;
}

int imap_content_seek(struct imap_content *c, uint64_t offset)
{
	const uint8_t *data;
	ssize_t n = 0;

	if (!c->reading || c->at > offset) {
		const int ret = begin(c);

		if (ret)
			return ret;
	}
	while (c->at < offset) {
		n = imap_content_next(c, offset - c->at, &data);
		if (n <= 0)
			return n ? (int)n : 0;
	}
	return 0;
}

/* Octets that belong to the header. */
static size_t take_head(struct imap_content *c, const uint8_t *data, size_t n)
{
	const uint64_t before = c->header.length;
	size_t more, room;

	if (c->header.ended)
		return 0;
	message_header_feed(&c->header, data, n);
	more = (size_t)(c->header.length - before);
	room = IMAP_HEAD_MAX - c->head.len;
	keel_buffer_append(&c->head, data, more < room ? more : room);
	return more;
}

static int read_all(struct imap_content *c, bool structure)
{
	const uint8_t *data;
	ssize_t n = 0;
	int ret = begin(c);

	if (ret)
		return ret;
	message_header_init(&c->header);
	keel_buffer_clear(&c->head);
	while ((structure || !c->header.ended) && (n = imap_content_next(c, PARSE_STEP, &data)) > 0) {
		const size_t rest = (size_t)n - take_head(c, data, (size_t)n);

		if (structure) {
			message_structure_feed(&c->structure, data, (size_t)n);
			continue;
		}
		/* the body may be wanted next */
		c->chunk -= rest;
		c->left += rest;
		c->at -= rest;
	}
	return n < 0 ? (int)n : c->head.failed;
}

int imap_content_head(struct imap_content *c)
{
	int ret;

	if (c->has_head)
		return 0;
	ret = read_all(c, false);
	c->has_head = !ret;
	return ret;
}

int imap_content_structure(struct imap_content *c)
{
	int ret;

	if (c->has_structure)
		return 0;
	message_structure_init(&c->structure);
	ret = read_all(c, true);
	if (!ret)
		ret = message_structure_end(&c->structure);
	c->has_head = c->has_structure = !ret;
	if (ret)
		message_structure_free(&c->structure);
	return ret;
}
