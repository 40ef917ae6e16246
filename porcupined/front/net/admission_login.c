// SPDX-License-Identifier: GPL-2.0-or-later
/* The part of admission.h for the protocols that have a login. */
#include "porcupined/front/net/admission.h"
#include "porcupined/front/net/loop.h"

static void user_uncount(struct connection *c)
{
	limits_leave(c->loop->node->limits, c->user_key);
}

bool admission_login(struct connection *c, uint64_t user_key)
{
	struct node *node = c->loop->node;
	const uint64_t limit = c->rules->sessions_per_user;

	/* POP3 may log in again after the maildrop was in use. */
	if (limit && !(c->uncount && c->user_key == user_key)) {
		if (!limits_enter(node->limits, user_key, limit))
			return false;
		if (c->uncount)
			user_uncount(c);
		c->uncount = user_uncount;
		c->user_key = user_key;
	}
	capacity_settle(node->capacity, &c->slot, !limit);
	return true;
}
