/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The value of one attribute in a FETCH response. */
#ifndef PORCUPINED_PROTOCOL_IMAP_FETCH_VALUE_H
#define PORCUPINED_PROTOCOL_IMAP_FETCH_VALUE_H

#include "porcupined/protocol/imap/content/part.h"
#include "porcupined/protocol/imap/fetch/attribute.h"
#include "porcupined/protocol/imap/session.h"

enum imap_literal_source { IMAP_LITERAL_CONTENT, IMAP_LITERAL_PART, IMAP_LITERAL_FOUND };

struct imap_fetching {
	struct imap_content content;
	struct imap_part_reader part; /* of BINARY */
	struct keel_buffer names;     /* struct imap_name: of HEADER.FIELDS */
	struct keel_buffer attributes;
	uint64_t changed_since;
	bool vanished;                             /* the modifier of that name */
	bool marks;                                /* \Seen is set for what is read */
	bool tells_flags, tells_modseq, tells_uid; /* they are among the attributes */
	bool inside;                               /* a message's answer has begun */
	enum imap_reason refusal;                  /* a message was left out, or a part of it */
	size_t attribute;                          /* the next one */
	size_t start;                              /* of the answer in out */
	enum imap_literal_source source;           /* FOUND is the session's buffer of that name */
	bool expects_piece;                        /* a piece from the middle of a section was asked for */
	uint64_t left;                             /* octets of a literal still to come */
};

/* Appends an attribute of f->content's message, except for the last f->left bytes. Returns 0 or -errno. */
int imap_value_append(struct imap_session *s, struct imap_fetching *f, const struct imap_attribute *a,
		      const struct imap_entry *e, struct keel_buffer *out);
/* Appends those bytes, as far as the slice goes. Returns 0 or -errno. */
int imap_value_continue(const struct imap_session *s, struct imap_fetching *f, struct keel_buffer *out);

#endif
