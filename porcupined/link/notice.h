/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A notice on its way to the front "jobs". */
#ifndef PORCUPINED_LINK_NOTICE_H
#define PORCUPINED_LINK_NOTICE_H

#include "porcupined/mail/codec.h"

#define NOTICE_RECIPIENTS_MAX 3

struct notice_post {
	struct store_account owner; /* only its ID and bucket */
	struct store_property_edit edit;
	const char *recipients[NOTICE_RECIPIENTS_MAX];
	const uint8_t *more_recipients; /* as in struct notice */
	size_t more_len;
	const char *message_id, *text;
};

/* As the functions of mail/codec.h. */
static inline void notice_post_code(struct codec *c, struct notice_post *post)
{
	codec_id(c, &post->owner.id);
	codec_bucket(c, &post->owner.bucket);
	codec_property(c, &post->edit.property);
	CODEC_NUMBER(c, post->edit.condition, STORE_IF_SAME);
	codec_bool(c, &post->edit.remove);
	for (size_t i = 0; i < NOTICE_RECIPIENTS_MAX; i++)
		codec_optional_text(c, &post->recipients[i]);
	codec_slice(c, &post->more_recipients, &post->more_len);
	codec_text(c, &post->message_id);
	codec_text(c, &post->text);
}

#endif
