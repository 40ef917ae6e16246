// SPDX-License-Identifier: GPL-2.0-or-later
/* Where a received message can go, and whose names it can bear. */
#include <strings.h>

#include "porcupined/front/delivery/filter.h"
#include "porcupined/front/inbound/incoming.h"
#include "porcupined/front/net/clients.h"

static bool envelope_has(const struct envelope *envelope, enum envelope_kind kind)
{
	size_t n;
	const struct envelope_target *targets = envelope_targets(envelope, &n);

	for (size_t i = 0; i < n; i++)
		if (targets[i].kind == kind)
			return true;
	return false;
}

bool incoming_has_list(const struct incoming *in)
{
	return envelope_has(&in->envelope, ENVELOPE_LIST);
}

bool incoming_may_reach_list(const struct incoming *in)
{
	return filter_has_scripts(in->c->rules, &in->envelope) || incoming_has_list(in);
}

bool incoming_may_leave(const struct incoming *in)
{
	const struct envelope *envelope = &in->envelope;

	if (incoming_may_reach_list(in))
		return true;
	return envelope_has(envelope, ENVELOPE_REMOTE) || envelope_has(envelope, ENVELOPE_FORWARD) ||
	       envelope_has(envelope, ENVELOPE_RELAY);
}

bool incoming_host_is_ours(const char *name, void *arg)
{
	const struct incoming *in = arg;

	return !strcasecmp(name, in->c->rules->hostname) || mail_has_node(in->c->loop->node->mail, name);
}
