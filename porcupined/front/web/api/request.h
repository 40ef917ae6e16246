/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A command's request from the query or the body of an HTTP request. No I/O. */
#ifndef PORCUPINED_FRONT_WEB_API_REQUEST_H
#define PORCUPINED_FRONT_WEB_API_REQUEST_H

#include "porcupined/node/command/verb.h"

/* These return a new reference, or NULL with error. */
json_t *api_request_from_query(const struct admin_verb *verb, const char *query, struct keel_buffer *error);
json_t *api_request_from_body(const struct admin_verb *verb, const char *body, size_t len, struct keel_buffer *error);

#endif
