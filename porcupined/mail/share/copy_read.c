// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading a message as a delivery to another account, whose keywords have other indexes. */
#include <stdlib.h>
#include <string.h>

#include "porcupined/mail/share/copy_state.h"
#include "porcupined/mail/share/state.h"
#include "porcupined/mail/value/crc32c.h"
#include "tools/lib/keel/cleanup.h"

#define SYSTEM_FLAGS ((1u << STORE_KEYWORD_SHIFT) - 1)

static int source_list(const struct copier *copier, struct mail_list *list)
{
	list->call.synced = true;
	list->account = copier->copy->from;
	mail_list(copier->mail, list);
	return share_read_error(&list->call);
}

/* Finds or allocates the target's index for one of the source's. */
static int keyword_translate(struct copier *copier, unsigned index, unsigned *out)
{
	struct mail_submit add = { .command = MAIL_KEYWORD, .account = copier->copy->to };
	int ret = 0;

	if (!copier->names)
		copier->names = calloc(STORE_KEYWORDS, sizeof(*copier->names));
	if (!copier->names)
		return -ENOMEM;
	/* Another session may have added it since the last listing. */
	if (!*copier->names[index])
		ret = source_list(copier, &(struct mail_list){ .kind = MAIL_LIST_KEYWORDS, .keywords = copier->names });
	if (ret)
		return ret;
	add.name = copier->names[index];
	if (!*add.name)
		return -EAGAIN;
	if (!copier->indexes[index]) {
		/* A keyword that may have been added is no change that the client could see. */
		if (mail_submit(copier->mail, &add) != MAIL_DONE)
			return add.call.error == -ENOSPC ? -EMLINK : share_read_error(&add.call);
		copier->indexes[index] = (uint16_t)(add.keyword + 1);
	}
	*out = copier->indexes[index] - 1u;
	return 0;
}

static bool message_has_keyword(const struct store_message *message, const struct store_keyword_set *set,
				unsigned index)
{
	if (index < STORE_FLAG_KEYWORDS)
		return message->flags >> (STORE_KEYWORD_SHIFT + index) & 1;
	return set->bits[index / 8] >> index % 8 & 1;
}

static int keywords_copy(struct copier *copier, struct store_message message, struct copied *out)
{
	struct store_message_extras extras = { 0 };
	struct mail_list list = { .kind = MAIL_LIST_EXTRAS, .messages = &message, .extras = &extras };
	int ret = message.keyword_digest ? source_list(copier, &list) : 0;

	for (unsigned i = 0; !ret && i < STORE_KEYWORDS; i++) {
		unsigned index = 0;

		if (!message_has_keyword(&message, &extras.keywords, i))
			continue;
		ret = keyword_translate(copier, i, &index);
		if (ret)
			break;
		if (index < STORE_FLAG_KEYWORDS)
			out->delivery.flags |= 1u << (STORE_KEYWORD_SHIFT + index);
		else
			out->keywords.bits[index / 8] |= (uint8_t)(1u << index % 8);
		ret = keel_buffer_printf(&out->keyword_names, "%s ", copier->names[i]);
	}
	return ret;
}

/* body may be NULL. */
static int read_drain(struct mail_read *read, struct mail_body *body, uint32_t *crc)
{
	*crc = 0;
	while (mail_read_next(read) == MAIL_DONE && read->len) {
		const int ret = body ? mail_body_append(body, read->data, read->len) : 0;

		if (ret)
			return ret;
		*crc = crc32c(*crc, read->data, read->len);
		keel_worker_yield();
	}
	return share_read_error(&read->call);
}

int copier_read(struct copier *copier, const struct store_message *message, struct mail_body *body, struct copied *out)
{
	const struct share_copy *copy = copier->copy;
	KEEL_CLEANUP(mail_read_close)
	struct mail_read read = { .account = copy->from, .mailbox = message->mailbox, .lsn = message->lsn };
	struct store_delivery *delivery = &out->delivery;
	int ret;

	*delivery = (struct store_delivery){ .account = copy->to->id,
					     .bucket = copy->to->bucket,
					     .date = message->date,
					     .dated = true,
					     .size = message->size,
					     .flags = message->flags & copy->flags & SYSTEM_FLAGS,
					     .mailbox = &copier->target.id,
					     .keywords = &out->keywords,
					     .origin.start = body->size };
	ret = copy->keywords ? keywords_copy(copier, *message, out) : 0;
	if (ret)
		return ret;
	if (mail_read_open(copier->mail, &read) != MAIL_DONE)
		return share_read_error(&read.call);
	keel_buffer_append(&out->texts, read.return_path, strlen(read.return_path) + 1);
	if (keel_buffer_append(&out->texts, read.delivered_to, strlen(read.delivered_to) + 1))
		return -ENOMEM;
	delivery->return_path = (const char *)out->texts.data;
	delivery->delivered_to = delivery->return_path + strlen(delivery->return_path) + 1;
	ret = read_drain(&read, body, &out->crc);
	delivery->origin.length = body->size - delivery->origin.start;
	return ret;
}

void copied_exit(struct copied *copied)
{
	keel_buffer_free(&copied->texts);
	keel_buffer_free(&copied->keyword_names);
}

int copier_checksum(const struct copier *copier, const struct store_message *message, uint32_t *crc)
{
	KEEL_CLEANUP(mail_read_close)
	struct mail_read read = { .account = copier->copy->to, .mailbox = message->mailbox, .lsn = message->lsn };

	if (mail_read_open(copier->mail, &read) != MAIL_DONE)
		return share_read_error(&read.call);
	return read_drain(&read, NULL, crc);
}
