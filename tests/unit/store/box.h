/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A store with one account, and its mailboxes: what their tests share. */
#ifndef TESTS_UNIT_STORE_BOX_H
#define TESTS_UNIT_STORE_BOX_H

#include "tests/unit/store/image.h"

extern struct fixture f;
extern struct store_account a;

void setup(void);
void teardown(void);
/* Runs check() on the store as it is, opened again, with a new index, compacted, and with a new index of that; scrub finds nothing. */
void whatever_comes(void (*check)(void));
struct store_txn *begin(void);
/* Makes or renames; the commit's error. */
int put_mailbox(struct store_mailbox *box, const char *name);
struct store_mailbox make_mailbox(const char *name);
int remove_mailbox(const struct store_id *id);
/* Message i of a mailbox that has n, or zeros. */
struct store_message message_at(const struct store_id *mailbox, size_t i, size_t n);
void deliver(const char *text);
/* It is a copy of what deliver() sent. */
void reads(const struct store_message *m, const char *text);
/* store_commit() for each of n transactions, so that the commit thread finds them all at once. */
void commit_together(struct store *store, struct store_txn **txns, size_t n, void (*done)(void *arg, int error),
		     void *arg);

#endif
