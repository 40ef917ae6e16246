// SPDX-License-Identifier: GPL-2.0-or-later
/* The sessions without a login: SMTP, LMTP and the sendmail socket. */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "porcupined/front/inbound/smtp_state.h"
#include "tools/lib/keel/container.h"

static bool open_smtp(struct connection *c, bool refuse, struct keel_buffer *out)
{
	if (keel_networks_contain(&c->rules->relay_networks, &c->address))
		return smtp_server_open_submitting(c, refuse, &c->rules->smtp,
						   keel_networks_contain(&c->rules->dkim_networks, &c->address), out);
	return smtp_server_open(c, refuse, &c->rules->smtp, out);
}

/* Serves only Unix sockets, whatever systemd has passed under that name. */
static bool open_sendmail(struct connection *c, bool refuse, struct keel_buffer *out)
{
	struct smtp_server *s = KEEL_CONTAINER_OF(c, struct smtp_server, c);
	struct ucred peer;
	socklen_t len = sizeof(peer);
	bool trusted = false;

	if (*c->peer || getsockopt(c->fd, SOL_SOCKET, SO_PEERCRED, &peer, &len))
		return false;
	snprintf(s->user, sizeof(s->user), "uid %u", (unsigned)peer.uid);
	for (size_t at = 0; at < c->rules->dkim_users.len; at += sizeof(peer.uid))
		trusted |= !memcmp(c->rules->dkim_users.data + at, &peer.uid, sizeof(peer.uid));
	return smtp_server_open_submitting(c, refuse, &c->rules->sendmail, trusted, out);
}

static bool open_lmtp(struct connection *c, bool refuse, struct keel_buffer *out)
{
	return smtp_server_open(c, refuse, &c->rules->lmtp, out);
}

const struct connection_kind smtp_server_kind = SMTP_SERVER_KIND("smtp", smtp, open_smtp, false);
const struct connection_kind lmtp_server_kind = SMTP_SERVER_KIND("lmtp", lmtp, open_lmtp, false);
const struct connection_kind sendmail_server_kind = SMTP_SERVER_KIND("sendmail", smtp, open_sendmail, false);
