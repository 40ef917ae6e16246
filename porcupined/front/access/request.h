/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the core does for a user who is logged in, because it takes several calls, or more rights than the user has. All
 * block, and are as the functions that they name.
 */
#ifndef PORCUPINED_FRONT_ACCESS_REQUEST_H
#define PORCUPINED_FRONT_ACCESS_REQUEST_H

#include "porcupined/link/link.h"
#include "porcupined/mail/share/copy.h"

/* share_mailbox_change(). Sets the outcome of the request. */
void access_mailbox_change(const struct store_account *user, struct mail_submit *request, bool has_shares);
/* share_copy_run(). The core decides on quota, flags and keywords, and reports only UIDs. */
int access_copy(const struct store_account *user, struct share_copy *copy);
/* script_store(), script_activate(), script_remove() or script_rename(). The last two arguments may be NULL. */
int access_script_change(const struct store_account *user, const char *client, enum link_script_op op, const char *name,
			 const char *new_name, const struct keel_buffer *text);

/* shares_load(). Until this has returned a share, the core refuses all calls for the owner. */
int access_shares_load(const struct store_account *owner, const struct store_account *user, struct shares *out);
/* shares_load_all(), for the whole account and one mailbox. */
int access_shares_list(const struct store_account *owner, const struct store_account *user,
		       const struct store_id *mailbox, struct shares *out);
/* share_owners_list(), share_party_find() and share_change(). */
int access_share_owners(const struct store_account *user, struct keel_buffer *accounts);
int access_share_party(const struct store_account *user, const char *address, struct share_party *out);
int access_share_change(const struct store_account *owner, const struct store_account *user,
			struct share_change *change);

#endif
