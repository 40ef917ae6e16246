/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The forward-confirmed name of a client: a PTR name of its address that leads back to that address. */
#ifndef PORCUPINED_FRONT_NET_CLIENT_NAME_H
#define PORCUPINED_FRONT_NET_CLIENT_NAME_H

#include "porcupined/front/net/connection.h"

struct client_name;

/*
 * Looks the name up and sets c->name, to "" if there is none. done() follows on the loop, possibly before this returns,
 * and must not start a look-up. *handle is set until then. Returns 0 or -ENOMEM.
 */
int client_name_start(struct connection *c, struct client_name **handle, void (*done)(void *arg), void *arg);
/* Ends the wait without done(): c->name becomes "". Has no effect after done(). */
void client_name_stop(struct client_name **handle);

#endif
