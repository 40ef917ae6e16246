/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The values of the mail interface on the wire. Each function writes its value or reads it, as the codec was set up, so
 * one function defines both directions. Writing changes no value. After an error, reads give zeros. Pure.
 */
#ifndef PORCUPINED_MAIL_CODEC_H
#define PORCUPINED_MAIL_CODEC_H

#include "porcupined/mail/mail.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/cursor.h"

/* Owns the arrays and buffers of a request that was read. A zeroed one is empty. */
struct codec_memory {
	struct keel_arena arena;
	struct codec_owned *buffers;
};

struct codec {
	struct keel_buffer *out; /* NULL: reading */
	struct keel_cursor in;
	struct codec_memory *memory; /* needed to read a request */
	uint16_t version;            /* of the request; not set for a result */
	bool exhausted;              /* out of memory while reading */
};

static inline struct codec codec_writer(struct keel_buffer *out)
{
	return (struct codec){ .out = out };
}

/* Texts that are read point into data. */
struct codec codec_reader(const void *data, size_t len, struct codec_memory *memory);
/* Whether a reader has bytes left and has not failed. */
bool codec_more(const struct codec *c);
bool codec_ok(const struct codec *c);
/* Returns 0, -ENOMEM, -EMSGSIZE, or -EPROTO for input that is malformed or has trailing bytes. */
int codec_finish(const struct codec *c);
/* Fails a reader unless valid. */
void codec_require(struct codec *c, bool valid);
void codec_memory_free(struct codec_memory *memory);

void codec_bytes(struct codec *c, void *data, size_t n);
void codec_u16(struct codec *c, uint16_t *value);
void codec_u32(struct codec *c, uint32_t *value);
void codec_u64(struct codec *c, uint64_t *value);
void codec_bool(struct codec *c, bool *value);
void codec_bucket(struct codec *c, uint16_t *bucket);
/* 0 or a negative errno value. */
void codec_error(struct codec *c, int *error);
/* These return the value that was written or read. */
uint32_t codec_number(struct codec *c, uint32_t value, uint32_t max);
bool codec_flag(struct codec *c, bool value);
/* The number of the elements that follow, each of at least min_bytes. */
size_t codec_count(struct codec *c, size_t n, size_t min_bytes);

/* For enumerations, and for numbers of other types than those above. */
#define CODEC_NUMBER(c, field, max)                                                                                    \
	do {                                                                                                           \
		const uint32_t number_ = codec_number(c, (uint32_t)(field), max);                                      \
		if (!(c)->out)                                                                                         \
			(field) = number_;                                                                             \
	} while (0)

/* A string that is never NULL after reading. */
void codec_text(struct codec *c, const char **text);
void codec_optional_text(struct codec *c, const char **text);
/* A string in an array of that size. */
void codec_chars(struct codec *c, char *text, size_t size);
/* Bytes with their length; a reader points *data into the input. */
void codec_slice(struct codec *c, const uint8_t **data, size_t *len);
/* The content of a buffer; a reader appends to it. */
void codec_buffer(struct codec *c, struct keel_buffer *buffer);

/*
 * pointer is the address of a pointer. A reader points that to n zeroed elements in its memory. Both return the
 * pointer's value, which is NULL after an error.
 */
void *codec_allocate(struct codec *c, void *pointer, size_t n, size_t size);
/* The same for a pointer that may be NULL; only that fact is transferred. */
void *codec_optional(struct codec *c, void *pointer, size_t n, size_t size);
/* Has a reader's memory free the buffer. */
void codec_own(struct codec *c, struct keel_buffer *buffer);
/* codec_optional() for an empty buffer, which the memory owns. */
void codec_optional_buffer(struct codec *c, struct keel_buffer **buffer);

#define CODEC_MESSAGE_BYTES 96
void codec_id(struct codec *c, struct store_id *id);
void codec_account(struct codec *c, struct store_account *account);
void codec_usage(struct codec *c, struct store_usage *usage);
void codec_message(struct codec *c, struct store_message *message);
/* messages may be NULL. */
void codec_messages(struct codec *c, struct store_message *messages, size_t n);
/* The account whose mail a call concerns: only its id and bucket. A reader allocates it. */
void codec_owner(struct codec *c, const struct store_account **pointer);
/* A NULL value keeps its length. */
void codec_property(struct codec *c, struct store_property *property);
/* A target's or a fact's full, flags and revision. Without flags it is one bool, as in version 1 of requests. */
void codec_standing(struct codec *c, bool *full, uint32_t *flags, uint64_t *revision);
void codec_mailbox(struct codec *c, struct store_mailbox *mailbox);

#endif
