/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds one iTIP message from the parts of an object, and turns it into mail. */
#ifndef PORCUPINED_PROTOCOL_ITIP_OUTGOING_H
#define PORCUPINED_PROTOCOL_ITIP_OUTGOING_H

#include "porcupined/protocol/itip/object.h"

/* Set the first members and zero the rest. */
struct itip_outgoing {
	struct itip *itip;
	const struct itip_object *object;
	enum itip_method method;
	int64_t stamp;
	/* The recipients, or the attendee who replies. */
	const char *const *attendees;
	size_t n_attendees;
	bool is_update;  /* the recipients have had an earlier version */
	bool is_removal; /* a cancellation of only the recipients' part in the event */

	struct content content;
	struct content_line *calendar, *first; /* the first part */
	enum itip_answer answer;               /* in the first part of a reply */
	bool has_uninvited;                    /* the recipients have ITIP_UNINVITED */
};

/* Adds the part, or an instance of a master, to a request or a cancellation. */
void itip_outgoing_add(struct itip_outgoing *outgoing, const struct itip_part *part, int64_t id, int64_t sequence);
void itip_outgoing_add_reply(struct itip_outgoing *outgoing, const struct itip_part *part, int64_t id,
			     enum itip_answer answer);
/* Takes an override's instance out of the series, whose master was added first. */
void itip_outgoing_exclude(struct itip_outgoing *outgoing, const struct itip_part *part);
/* Appends to itip->mails unless no part was added, and frees the message. */
void itip_outgoing_send(struct itip_outgoing *outgoing);

/* imip.c */
void itip_mail_compose(struct itip_outgoing *outgoing, struct itip_mail *mail);

#endif
