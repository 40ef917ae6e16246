/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The text by which SORT and THREAD compare messages (RFC 5256 2.1, RFC 5051). */
#ifndef PORCUPINED_MESSAGE_SUBJECT_H
#define PORCUPINED_MESSAGE_SUBJECT_H

#include "porcupined/message/field.h"

/*
 * Appends a raw field value, decoded, in the form whose bytewise order is the collation i;unicode-casemap. A run of
 * white space becomes one space; the result contains no NUL. Returns 0 or -errno.
 */
int message_casemap_append(struct keel_buffer *out, struct message_text value);

/*
 * Returns the base subject within a result of message_casemap_append(), in linear time. Sets *reply if a mark of a
 * reply or a forward was removed.
 */
struct message_text message_subject_base(struct message_text subject, bool *reply);

#endif
