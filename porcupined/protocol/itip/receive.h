/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An organizer's message, and the attendee's copy that it changes. */
#ifndef PORCUPINED_PROTOCOL_ITIP_RECEIVE_H
#define PORCUPINED_PROTOCOL_ITIP_RECEIVE_H

#include "porcupined/protocol/itip/object.h"

struct receiving {
	struct itip *itip;
	struct itip_object *message, *stored;
	const char *first_sender; /* or NULL */
};

/* ---- receive.c ---- */

void itip_state_set(const struct receiving *receiving, struct content_line *line, struct itip_revision revision);
/* Whether a stored override came in a later message than the series, which has been overtaken. */
bool itip_override_is_later(const struct receiving *receiving, const struct itip_part *old);

/* ---- cancel.c ---- */

enum itip_outcome itip_cancel_apply(const struct receiving *receiving);
/* For a series that does not replace the stored one. Returns whether it has taken an instance from the user. */
bool itip_exclusions_apply(const struct receiving *receiving);

#endif
