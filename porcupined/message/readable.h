/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The content of a message as a person reads it. */
#ifndef PORCUPINED_MESSAGE_READABLE_H
#define PORCUPINED_MESSAGE_READABLE_H

#include "porcupined/message/field.h"

/*
 * Appends each text part as UTF-8, HTML without its markup, and a line in brackets for any other part. The message may
 * be cut. Returns 0 or -errno.
 */
int message_readable_append(struct keel_buffer *out, struct message_text message);

#endif
