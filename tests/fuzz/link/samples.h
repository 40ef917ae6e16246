/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests of honest fronts, from which the mutations start. */
#ifndef TESTS_FUZZ_LINK_SAMPLES_H
#define TESTS_FUZZ_LINK_SAMPLES_H

#include "tests/fuzz/link/input.h"

struct sample {
	enum link_front front;
	struct keel_buffer frames;
};

/* ---- samples.c ---- */

/* After every placeholder has its size. */
void samples_init(void);
const struct sample *samples_get(size_t *n);
/* The frames with which such a front logs in. */
const struct keel_buffer *samples_opening(enum link_front front);
void sample_add(enum link_front front, struct keel_buffer frames);

/* ---- samples_mail.c ---- */

void samples_mail_add(void);
/* The payload that lists the user's mailboxes. */
void samples_mail_listing(struct keel_buffer *out);

#endif
