/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parameters that RFC 2231 has split or encoded, such as an attachment's name, as a person reads them. */
#ifndef PORCUPINED_MESSAGE_FILE_NAME_H
#define PORCUPINED_MESSAGE_FILE_NAME_H

#include "porcupined/message/field.h"

/* Appends the values of such parameters of a field as UTF-8, each with a line end. Returns 0 or -errno. */
int message_file_names_append(struct keel_buffer *out, struct message_text raw);

#endif
