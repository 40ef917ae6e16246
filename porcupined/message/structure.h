/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The parts of a message (RFC 5322, RFC 2045, RFC 2046) by the offsets of their octets, found in one pass over pieces of any size. Lines end
 * in CRLF or LF. Kept are the offsets and the headers, nothing else; the time is linear in the octets.
 *
 * Any octets give a tree: a multipart without a boundary, or in which it never comes, is a leaf. So is what lies too deep, and a message in
 * base64 or quoted-printable. The last part that there is room for holds all the rest of the message.
 */
#ifndef PORCUPINED_MESSAGE_STRUCTURE_H
#define PORCUPINED_MESSAGE_STRUCTURE_H

#include "porcupined/message/boundary.h"
#include "porcupined/message/field.h"

#define MESSAGE_PARTS_MAX 1000
#define MESSAGE_HEADERS_MAX (256 * 1024) /* octets kept */

enum message_part_kind {
	MESSAGE_PART_LEAF,
	MESSAGE_PART_MULTIPART, /* has one child or more */
	MESSAGE_PART_NESTED,    /* message/rfc822, message/global: its one child is that message */
};

/* Offsets are those of octets in the message: fields and their empty line at header..body, content at body..end. */
struct message_part {
	uint32_t parent, next, child; /* next: sibling; child: the first one; 0 = none */
	enum message_part_kind kind;
	uint64_t header, body, end; /* end: without the line end that belongs to the boundary */
	uint64_t lines;             /* line ends in the content */
	uint32_t text,
		text_length; /* of the header in the kept octets; less than body - header if it was cut at a line end */
};

/* Private but for what the functions below give. */
struct message_structure {
	struct keel_buffer parts, kept;
	struct message_boundaries boundaries;
	uint64_t size, lines; /* so far */
	uint64_t start;       /* of the line */
	size_t kept_before;   /* octets kept before the line */
	uint32_t current;     /* the innermost part that is open */
	unsigned depth;       /* parts that are open */
	bool in_header;       /* of the current part */
	bool cut;             /* no more of this header is kept */
	bool dull;            /* the line cannot be a boundary, and is no part of a header */
	bool overlong;        /* the line has more than white space behind what is in 'line' */
	uint8_t last;         /* octet */
	uint8_t line_end;     /* octets of the line end before this line */
	uint16_t line_length;
	uint8_t line[MESSAGE_BOUNDARY_MAX + 8]; /* how it begins */
};

void message_structure_init(struct message_structure *s);
/* The next n octets of the message. 0 or -ENOMEM, which stays: the tree is of no use then. */
int message_structure_feed(struct message_structure *s, const void *data, size_t n);
/* In place of feeding whole lines with CRLF, none of which begins with '-'. False: here their octets are needed. */
bool message_structure_skip(struct message_structure *s, uint64_t size, uint64_t lines);
/* The message ends. 0 or -ENOMEM. */
int message_structure_end(struct message_structure *s);
void message_structure_free(struct message_structure *s);

/* After the end: how many parts there are. Part 0 is the message itself; parents come before their children. */
uint32_t message_structure_count(const struct message_structure *s);
/* Part i, which is below the count. Borrowed. */
const struct message_part *message_structure_part(const struct message_structure *s, uint32_t i);
/* The kept octets of its header, with the empty line if it was not cut. Borrowed; at is never NULL. */
struct message_text message_structure_header(const struct message_structure *s, uint32_t i);

#endif
