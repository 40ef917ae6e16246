/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The start of a web front, and the choice of the page for a request. For the thread of its loop. */
#ifndef PORCUPINED_FRONT_WEB_WEB_H
#define PORCUPINED_FRONT_WEB_WEB_H

#include "porcupined/net/loop.h"

/* Then http_connection_add() may follow. Returns 0 or -errno. */
int web_front_start(struct loop *loop, bool is_portal);
/* Any thread. Appends the URL of web.listen under that name, without a path. */
void web_origin_append(struct keel_buffer *url, const char *host);

#endif
