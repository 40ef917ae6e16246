/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What FETCH is asked for (RFC 3501 6.4.5, RFC 7162 3.1.4). */
#ifndef PORCUPINED_PROTOCOL_IMAP_FETCH_ATTRIBUTE_H
#define PORCUPINED_PROTOCOL_IMAP_FETCH_ATTRIBUTE_H

#include "porcupined/protocol/imap/content/section.h"
#include "porcupined/protocol/imap/imap.h"
#include "porcupined/protocol/imap/parse.h"

#define IMAP_ATTRIBUTES_MAX 2048 /* of one command */
#define IMAP_FIELDS_MAX 1024     /* names in all HEADER.FIELDS of one command */
#define IMAP_LEVELS_MAX 50       /* of a part's number */

enum imap_attribute_kind {
	IMAP_ATTRIBUTE_UID,
	IMAP_ATTRIBUTE_FLAGS,
	IMAP_ATTRIBUTE_MODSEQ,
	IMAP_ATTRIBUTE_INTERNALDATE,
	IMAP_ATTRIBUTE_SIZE,
	IMAP_ATTRIBUTE_ENVELOPE, /* from here on they read the message */
	IMAP_ATTRIBUTE_BODY,
	IMAP_ATTRIBUTE_BODYSTRUCTURE,
	IMAP_ATTRIBUTE_PREVIEW,
	IMAP_ATTRIBUTE_SECTION, /* octets of the message */
	IMAP_ATTRIBUTE_BINARY,  /* those of a part, decoded (RFC 3516) */
	IMAP_ATTRIBUTE_BINARY_SIZE,
};

struct imap_attribute {
	uint8_t kind;        /* enum imap_attribute_kind */
	uint8_t text;        /* enum imap_section_text */
	uint8_t levels;      /* of number */
	bool fields, except; /* only fields of the header: the names, or all but them */
	bool peek;           /* \Seen is left alone */
	bool partial;
	bool common;       /* fields: the message's own, and imap_field_is_common() holds for all names */
	bool lazy;         /* PREVIEW may be NIL */
	const char *label; /* as the answer calls it; NULL: BODY[...] */
	uint32_t number[IMAP_LEVELS_MAX];
	size_t name, names;  /* of fields: the first and how many, in the list of names */
	uint64_t from, most; /* of partial */
};

/* "ALL", one attribute or a list of them. Appends struct imap_attribute to out, and struct imap_name to names, whose octets are the
 * command's. Returns NONE, SYNTAX, NO_MEMORY or the limit that was exceeded. */
enum imap_reason imap_attributes_take(struct imap_cursor *c, struct keel_buffer *out, struct keel_buffer *names);
/* "BODY[1.HEADER.FIELDS (To)]<0>": what a section's answer begins with. */
void imap_label_append(const struct imap_attribute *a, const struct keel_buffer *names, struct keel_buffer *out);

#endif
