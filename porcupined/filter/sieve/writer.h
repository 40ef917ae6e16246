/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes untrusted text into a message: it stays inside its field or part, and within the limit of a line. */
#ifndef PORCUPINED_FILTER_SIEVE_WRITER_H
#define PORCUPINED_FILTER_SIEVE_WRITER_H

#include "porcupined/filter/sieve/task.h"

#define SIEVE_ADDRESS_BYTES 320

bool sieve_text_is_ascii(struct message_text text);
/* Appends text with spaces for its control characters. */
void sieve_line_append(struct keel_buffer *out, struct message_text text);
/* Appends a space and the text as encoded words (RFC 2047). */
void sieve_encoded_words_append(struct keel_buffer *out, struct message_text text);
/* Appends the whole field. */
void sieve_subject_append(struct keel_buffer *out, struct keel_buffer *scratch, const char *subject);
/* Appends an address, and quotes its local part where needed. */
void sieve_address_append(struct keel_buffer *out, struct message_text address);
/* Ends the header, and appends the text in an encoding that it needs. */
void sieve_content_append(struct keel_buffer *out, struct message_text text);
/* The same after a Content-Type field for plain text. */
void sieve_plain_append(struct keel_buffer *out, struct message_text text);
/* The entity of vacation :mime (RFC 5230 4.4). Only its Content fields reach the header. */
void sieve_entity_append(struct keel_buffer *out, struct message_text entity);

#endif
