/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The beginning of a text as one line for a list of messages (RFC 8970 3.3). */
#ifndef PORCUPINED_MESSAGE_PREVIEW_H
#define PORCUPINED_MESSAGE_PREVIEW_H

#include "porcupined/message/field.h"

#define MESSAGE_PREVIEW_MAX 200 /* characters */

/*
 * Appends the preview of a UTF-8 text, without markup and control characters. Quoted text is used only if there is no
 * other. Takes linear time. Returns 0 or the buffer's error.
 */
int message_preview_append(struct keel_buffer *out, struct message_text text, bool html);
/* Appends all the text of an HTML document in the same form, quotations included. */
int message_html_append(struct keel_buffer *out, struct message_text html);

#endif
