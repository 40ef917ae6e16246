/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to this directory. Results are as in share.h. */
#ifndef PORCUPINED_MAIL_SHARE_STATE_H
#define PORCUPINED_MAIL_SHARE_STATE_H

#include <errno.h>

#include "porcupined/mail/share/share.h"
#include "porcupined/mail/value/account_ref.h"

/* A read has no outcome to be unknown, and -ETIMEDOUT would make the caller report one. */
static inline int share_read_error(const struct mail_call *call)
{
	return call->error == -ETIMEDOUT ? -EAGAIN : call->error;
}

/* An account that is gone has no properties. */
static inline int share_list_error(const struct mail_list *list)
{
	const int error = share_read_error(&list->call);

	return error == -ENOENT ? 0 : error;
}

/* ---- share.c ---- */

#define SHARE_VALUE_SIZE (sizeof(SHARE_LETTERS) + STORE_ADDRESS_MAX)

/* Writes the start of the keys of a mailbox's shares, and returns its end. */
char *share_key_begin(const struct store_id *mailbox, char out[STORE_PROPERTY_KEY_MAX]);
void share_key_format(const struct share *share, char out[STORE_PROPERTY_KEY_MAX]);
/* Returns the length. */
size_t share_value_format(const struct share *share, char out[SHARE_VALUE_SIZE]);
void share_party_ref(const struct share_party *party, char out[ACCOUNT_REF_SIZE]);
bool share_party_equals(const struct share_party *a, const struct share_party *b);

/* ---- load.c ---- */

/* Replaces *out with the shares whose keys begin with prefix, as they are stored. */
int shares_read(struct mail *mail, const struct store_account *owner, const char *prefix, struct shares *out);

/* The groups that have been looked up for one user. The caller sets mail and user, and zeroes the rest. */
struct share_groups {
	struct mail *mail;
	const struct store_account *user;
	void *tree; /* tsearch(3) */
};

/* As share_group_has(). */
int share_groups_has(struct share_groups *groups, const char *address);
void share_groups_exit(struct share_groups *groups);

/* ---- change.c ---- */

#define SHARE_ATTEMPTS_MAX 16

/* Returns the rights that the change makes of change->before. */
uint32_t share_change_apply(const struct share_change *change);
/*
 * In one command, replaces each share that has the row's lsn, or adds one if that is 0. Leaves the index to the caller.
 * -ESTALE: another change came first.
 */
int shares_replace(struct mail *mail, const struct store_account *owner, const struct share *rows, size_t n);
/* Adds the rights of the former party to those of the successor, and then removes the former's shares. */
int shares_transfer(struct mail *mail, const struct store_account *owner, const struct share_party *former,
		    const struct share_party *successor);

/* ---- index.c ---- */

/* Records that the owner shares something with the party. */
int share_index_add(struct mail *mail, const struct store_account *owner, const struct share_party *party);
/* Removes that record, unless the party has a share or is getting one. */
int share_index_trim(struct mail *mail, const struct store_account *owner, const struct share_party *party);

#endif
