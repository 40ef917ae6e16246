/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries TALLY_KNOWN_CLIENT across a restart, so that an owner still logs in while the account is under attack. The
 * calls block. A failure is logged, and costs only that knowledge. Documentation/abi/store.md has the format.
 */
#ifndef PORCUPINED_ACCOUNT_LOGIN_KNOWN_CLIENTS_H
#define PORCUPINED_ACCOUNT_LOGIN_KNOWN_CLIENTS_H

struct in6_addr;
struct tally;

void known_clients_load(struct tally *tally, const char *store_path);
/* The caller has the store open. */
void known_clients_save(struct tally *tally, const char *store_path);
/* For a client that has proved, other than by a login, to be the account's. 'client' is as in struct origin. */
void known_clients_add(struct tally *tally, const struct in6_addr *client, const char *account);

#endif
