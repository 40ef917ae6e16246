/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The client of a login, as the core knows it. It belongs to the thread of its loop. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_CLIENT_H
#define PORCUPINED_ACCOUNT_LOGIN_CLIENT_H

#include "porcupined/net/loop.h"
#include "porcupined/net/peer.h"
#include "tools/lib/keel/assert.h"

struct login_client;

struct login_kind {
	const char *name;                          /* the protocol, for the log */
	void (*free)(struct login_client *client); /* NULL if its owner never calls login_client_drop() */
};

struct login_client {
	const struct login_kind *kind;
	struct loop *loop;
	struct rules *rules;
	struct origin origin;
	struct login_user *user;                      /* owned; NULL before a login */
	uint64_t user_key;                            /* under which the session is counted */
	void (*uncount)(struct login_client *client); /* set while the session counts for user_key */
	unsigned holds;
	bool secure;
	bool exempt; /* from the limits of an address */
	bool dead;   /* nobody waits for the result */
};

/* See peer_identify(). */
static inline void login_client_identify(struct login_client *client, const struct sockaddr *address, bool via_local)
{
	client->origin = peer_identify(client->rules, address, via_local);
	client->exempt = peer_is_exempt(client->rules, &client->origin);
}

static inline void login_client_hold(struct login_client *client)
{
	client->holds++;
}

/* Returns false if the client is dead, in which case the last drop frees it. */
static inline bool login_client_drop(struct login_client *client)
{
	const bool is_alive = !client->dead;

	keel_assert(client->holds);
	client->holds--;
	if (!client->holds && !is_alive)
		client->kind->free(client);
	return is_alive;
}

#endif
