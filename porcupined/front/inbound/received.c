// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/received.h"

#include "porcupined/message/message.h"
#include "tools/lib/keel/worker.h"

#define PART_SIZE 32768

struct header_reader {
	struct message_header parser;
	struct keel_buffer *start;
};

int received_each(const struct mail_body *body, uint64_t offset, received_visitor *visit, void *arg)
{
	uint8_t part[PART_SIZE];
	int ret = 0;

	for (; !ret && offset < body->size; offset += PART_SIZE) {
		const size_t n = body->size - offset < PART_SIZE ? (size_t)(body->size - offset) : PART_SIZE;

		ret = mail_body_read(body, offset, part, n);
		if (!ret)
			ret = visit(part, n, arg);
		keel_worker_yield();
	}
	return ret < 0 ? ret : 0;
}

static int header_append(const void *data, size_t n, void *arg)
{
	struct header_reader *reader = arg;
	const int ret = keel_buffer_append(reader->start, data, n);

	message_header_feed(&reader->parser, data, n);
	return ret ? ret : reader->parser.ended;
}

int received_header_read(const struct mail_body *body, struct keel_buffer *start, size_t *len)
{
	struct header_reader reader = { .start = start };
	int ret;

	message_header_init(&reader.parser);
	ret = received_each(body, 0, header_append, &reader);
	*len = (size_t)reader.parser.length;
	return ret;
}

static int body_append(const void *data, size_t n, void *body)
{
	return mail_body_append(body, data, n);
}

int received_start_replace(struct mail_body *body, uint64_t offset, const struct keel_buffer *start,
			   struct mail_body *other)
{
	const struct mail_body original = *body;
	int ret = mail_body_append(other, start->data, start->len);

	if (!ret)
		ret = received_each(body, offset, body_append, other);
	if (ret)
		return ret;
	*body = *other;
	*other = original;
	return 0;
}
