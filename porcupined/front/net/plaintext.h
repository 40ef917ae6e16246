/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_FRONT_NET_PLAINTEXT_H
#define PORCUPINED_FRONT_NET_PLAINTEXT_H

#include "porcupined/front/net/connection.h"
#include "tools/lib/keel/log.h"

/* Whether the client may log in without TLS. on_loopback is the protocol's setting. */
static inline bool plaintext_is_allowed(const struct connection *c, bool on_loopback)
{
	return c->ticket.is_webmail || (c->local && on_loopback);
}

/* Logs a login that was refused for lack of TLS, with the setting that permits it. Clients show only "login failed". */
static inline void plaintext_refusal_log(const struct connection *c, const char *setting)
{
	static struct keel_log_limit limit = { .burst = 20, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_NOTICE, "login without TLS refused", "protocol", c->kind->name, "client",
			 *c->peer ? c->peer : "local", "remedy", "use TLS, or on loopback enable the setting",
			 "setting", setting, NULL);
}

#endif
