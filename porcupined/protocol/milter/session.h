/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by session.c, which writes commands, and reply.c, which reads the answers. */
#ifndef PORCUPINED_PROTOCOL_MILTER_SESSION_H
#define PORCUPINED_PROTOCOL_MILTER_SESSION_H

#include "porcupined/protocol/milter/milter.h"
#include "porcupined/protocol/milter/protocol.h"

void milter_session_next_stage(struct milter_session *s);
void milter_session_fail(struct milter_session *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Consumes at least one octet of a reply, and acts on the reply when it is whole. */
void milter_reply_read(struct milter_session *s, const uint8_t **at, const uint8_t *end);

#endif
