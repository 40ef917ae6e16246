/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One MIME part of a message: its type, and its content without the transfer encoding. */
#ifndef PORCUPINED_PROTOCOL_IMAP_CONTENT_PART_H
#define PORCUPINED_PROTOCOL_IMAP_CONTENT_PART_H

#include "porcupined/message/transfer.h"
#include "porcupined/protocol/imap/content/content.h"

#define IMAP_PART_TOKEN_MAX 64 /* bytes of the name of an encoding or a charset */

struct imap_part_type {
	char encoding[IMAP_PART_TOKEN_MAX], charset[IMAP_PART_TOKEN_MAX]; /* "" is the default */
	bool text, plain, html;
	bool message; /* as a leaf: a report, or a message in a transfer encoding */
	bool attachment;
};

void imap_part_describe(const struct message_structure *structure, uint32_t part, struct imap_part_type *type);

/* A zeroed reader is closed. */
struct imap_part_reader {
	struct imap_content *content;
	struct message_transfer transfer;
	struct keel_buffer decoded;
	size_t taken;            /* of decoded */
	uint64_t start, at, end; /* offsets in the message */
	uint64_t position;       /* decoded bytes so far */
	bool is_open, ended;
};

/* Starts decoding the bytes from..to of the message. Returns 0, -EILSEQ for an unknown encoding, or -errno. */
int imap_part_open(struct imap_part_reader *r, struct imap_content *content, uint64_t from, uint64_t to,
		   const char *encoding);
/* Whether the reader can go on to that decoded byte of from..to, without being opened again. */
bool imap_part_reaches(const struct imap_part_reader *r, uint64_t from, uint64_t to, uint64_t position);
/* Lends up to max decoded bytes until the next call. Returns their number, 0 at the end, or -errno. */
ssize_t imap_part_next(struct imap_part_reader *r, uint64_t max, const uint8_t **data);
/* Passes over up to max decoded bytes; sets *nul, if given, when one is NUL. Returns their number or -errno. */
int64_t imap_part_skip(struct imap_part_reader *r, uint64_t max, bool *nul);
void imap_part_close(struct imap_part_reader *r);

/* Appends the preview of the message's first readable text, as plain UTF-8. Returns 0 or -errno. */
int imap_part_preview(struct imap_content *content, struct keel_buffer *out);

#endif
