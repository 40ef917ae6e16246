// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/clients.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/front/net/admission.h"
#include "tools/lib/keel/cleanup.h"

#define KEEPALIVE_STEPS 30 /* walks in one interval */

/* ---- timeouts: a list for each length, the longest idle first ----------------------------------------- */

void loop_forget(struct loop *loop, struct connection *c)
{
	struct loop_chain *chain = &loop->clients->chains[c->list];

	if (chain->first != c && !c->previous)
		return;
	*(c->previous ? &c->previous->next : &chain->first) = c->next;
	*(c->next ? &c->next->previous : &chain->last) = c->previous;
	c->next = c->previous = NULL;
}

void loop_touch(struct loop *loop, struct connection *c, enum loop_list list)
{
	struct loop_chain *chain = &loop->clients->chains[list];

	if (c->dead)
		return;
	c->active = loop->now;
	if (chain->last == c)
		return;
	loop_forget(loop, c);
	c->list = (uint8_t)list;
	c->previous = chain->last;
	*(chain->last ? &chain->last->next : &chain->first) = c;
	chain->last = c;
}

static uint64_t timeout_of(const struct loop *loop, enum loop_list list)
{
	switch (list) {
	case LOOP_SMTP:
		return loop->rules->settings.smtp_timeout;
	case LOOP_POP3:
		return loop->rules->settings.pop3_timeout;
	case LOOP_IMAP:
		return loop->rules->settings.imap_timeout;
	case LOOP_MANAGESIEVE:
		return loop->rules->settings.managesieve_timeout;
	default:
		return loop->rules->settings.tls_timeout;
	}
}

void clients_drain(struct loop *loop)
{
	for (int list = 0; list < LOOP_LISTS; list++) {
		struct connection *c = loop->clients->chains[list].first, *next;

		for (; c; c = next) {
			next = c->next;
			/* waiting ones stay where they are in the list: see connection_expire */
			if (!c->waiting && !c->closing)
				connection_expire(c, CONNECTION_SHUTDOWN);
		}
	}
}

static void sessions_keep_alive(struct loop *loop)
{
	const uint64_t interval = loop->rules->settings.imap_keepalive;

	/* The walk passes all sessions that have been idle for the interval. */
	if (!interval || loop->now % (interval / KEEPALIVE_STEPS + 1))
		return;
	for (struct connection *c = loop->clients->chains[LOOP_IMAP].first, *next;
	     c && c->active + interval <= loop->now; c = next) {
		next = c->next;
		if (c->kept_alive + interval <= loop->now)
			connection_keep_alive(c);
	}
}

void clients_tick(struct loop *loop)
{
	for (int list = 0; list < LOOP_LISTS; list++) {
		const uint64_t timeout = timeout_of(loop, (enum loop_list)list);
		struct connection *c = loop->clients->chains[list].first, *next;

		for (; c && c->active + timeout < loop->now; c = next) {
			next = c->next;
			connection_expire(c, CONNECTION_TIMEOUT);
		}
	}
	deadline_tick(loop);
	sessions_keep_alive(loop);
	linger_tick(loop->clients->linger, loop->now);
}

int clients_init(struct loop *loop)
{
	struct clients *clients = malloc(sizeof(*clients));
	int ret;

	if (!clients)
		return -ENOMEM;
	*clients = (struct clients){ .loop = loop, .input = malloc(LOOP_INPUT) };
	loop->clients = clients;
	ret = clients->input ? admission_init(loop) : -ENOMEM;
	if (!ret)
		ret = pacer_init(&clients->pacer, loop->base);
	if (!ret)
		ret = linger_new(loop->base, &clients->linger);
	return ret;
}

void clients_exit(struct loop *loop)
{
	struct clients *clients = loop->clients;

	if (!clients)
		return;
	admission_exit(loop);
	pacer_exit(&clients->pacer);
	linger_free(&clients->linger);
	keel_buffer_free(&clients->out);
	keel_buffer_free(&clients->scratch);
	free(clients->input);
	free(keel_take(loop->clients));
}
