/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who gets a message: accounts of ours, each once, and recipients elsewhere, for whom the queue's account gets it. */
#ifndef PORCUPINED_SERVE_ENVELOPE_H
#define PORCUPINED_SERVE_ENVELOPE_H

#include "porcupined/serve/recipient.h"

struct envelope_target {
	struct store_id account;
	uint16_t bucket;
	bool elsewhere;
	size_t delivered_to; /* offset in texts */
};

struct envelope {
	struct keel_buffer targets; /* struct envelope_target */
	struct keel_buffer texts;   /* the recipients as accepted, each with its NUL */
	unsigned recipients;        /* accepted */
};

void envelope_init(struct envelope *e);
void envelope_free(struct envelope *e);
/* Forgets all; keeps a little memory for the next one. */
void envelope_clear(struct envelope *e);

const struct envelope_target *envelope_targets(const struct envelope *e, size_t *n);
const char *envelope_text(const struct envelope *e, const struct envelope_target *target);

/* Both: SMTP_REASON_NONE, or why not; then nothing has changed. postmaster: who <postmaster> is. */
enum smtp_reason envelope_add(struct envelope *e, const struct smtp_path *path, const struct recipient *found,
			      const char *postmaster);
enum smtp_reason envelope_add_elsewhere(struct envelope *e, const struct smtp_path *path,
					const struct store_account *queue);

/*
 * Fills out with one delivery for each target, based on common, whose size is that of the body. Targets elsewhere get
 * queue_flags instead of its flags. Returns 0 or -ENOMEM.
 */
int envelope_deliveries(const struct envelope *e, const struct store_delivery *common, uint32_t queue_flags,
			struct store_delivery *out);

#endif
