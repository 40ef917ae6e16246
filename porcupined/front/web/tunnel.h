/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes the bytes of a TLS connection for webmail.host to the webmail's web server, unparsed. For the front's loop. */
#ifndef PORCUPINED_FRONT_WEB_TUNNEL_H
#define PORCUPINED_FRONT_WEB_TUNNEL_H

#include <stdbool.h>

struct bufferevent;
struct loop;
struct rules;

/* Whether a client's name for the server, which may be NULL, is webmail.host. */
bool tunnel_has_name(const struct rules *rules, const char *name);
/* For a new TLS stream of the HTTP server, which keeps owning it. Accepts NULL. */
void tunnel_watch(struct loop *loop, struct bufferevent *stream);

#endif
