/* SPDX-License-Identifier: GPL-2.0-or-later */
/* BODY[section] (RFC 3501 6.4.5): which octets of a message a client means. */
#ifndef PORCUPINED_PROTOCOL_IMAP_CONTENT_SECTION_H
#define PORCUPINED_PROTOCOL_IMAP_CONTENT_SECTION_H

#include "porcupined/message/structure.h"

enum imap_section_text {
	IMAP_SECTION_ALL,    /* nothing behind the numbers */
	IMAP_SECTION_HEADER, /* also for HEADER.FIELDS and HEADER.FIELDS.NOT */
	IMAP_SECTION_TEXT,
	IMAP_SECTION_MIME,
};

struct imap_name {
	const uint8_t *at;
	size_t len;
};

/*
 * The octets *from..*to of the message, and the part whose header or content they are. n numbers: 0 = the message itself. 0, or -ENOENT if
 * there is no such section.
 */
int imap_section_find(const struct message_structure *s, const uint32_t *numbers, size_t n, enum imap_section_text text,
		      uint64_t *from, uint64_t *to, uint32_t *part);
/*
 * Appends the fields with one of the names, in any case, or ('not') those with another one, as they stand in the header, and the empty line.
 * 0 or -ENOMEM, -EMSGSIZE.
 */
int imap_fields_append(struct keel_buffer *out, const uint8_t *header, size_t len, const struct imap_name *names,
		       size_t n, bool not );

#endif
