/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The clients from which an account's owner still logs in while it is under attack. node/tally_file.h saves them. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_KNOWN_CLIENTS_H
#define PORCUPINED_ACCOUNT_LOGIN_KNOWN_CLIENTS_H

struct in6_addr;
struct tally;

/* For a client that has proved, other than by a login, to be the account's. 'client' is as in struct origin. */
void known_clients_add(struct tally *tally, const struct in6_addr *client, const char *account);

#endif
