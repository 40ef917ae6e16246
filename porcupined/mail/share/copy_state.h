/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of one share_copy_run(). Functions return 0 or -errno. */
#ifndef PORCUPINED_MAIL_SHARE_COPY_STATE_H
#define PORCUPINED_MAIL_SHARE_COPY_STATE_H

#include "porcupined/mail/share/copy.h"

struct copier {
	struct mail *mail;
	struct share_copy *copy;
	struct store_mailbox target;      /* as it was before the first message */
	char (*names)[STORE_KEYWORD_MAX]; /* of the source's keywords; NULL until a message has one */
	uint16_t indexes[STORE_KEYWORDS]; /* for each of those, its index at the target plus 1; 0: not known yet */
};

/* A message that has been read. It does not move, because delivery points into it. */
struct copied {
	struct store_delivery delivery; /* to the target's mailbox; origin has its place in the body */
	struct store_keyword_set keywords;
	struct keel_buffer texts;         /* its envelope */
	struct keel_buffer keyword_names; /* separated by spaces */
	uint32_t crc;                     /* of its bytes */
};

/* Fills *out, which is zeroed, and appends the message's bytes to body. */
int copier_read(struct copier *copier, const struct store_message *message, struct mail_body *body, struct copied *out);
void copied_exit(struct copied *copied);
/* Reads a message of the target for its checksum. */
int copier_checksum(const struct copier *copier, const struct store_message *message, uint32_t *crc);

int copier_move(struct copier *copier);

#endif
