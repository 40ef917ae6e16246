/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shares: the rights that a user or a group has on another account, or on one of its mailboxes. See
 * Documentation/design/shares.md.
 *
 * Functions that take a struct mail block, and see every change that was done before the call. They return 0 or -errno.
 * An error that a function does not list is temporary: it neither grants nor denies anything.
 */
#ifndef PORCUPINED_MAIL_SHARE_SHARE_H
#define PORCUPINED_MAIL_SHARE_SHARE_H

#include "porcupined/mail/mail.h"

/* ---- values; pure ---- */

/* Right i is letter i: RFC 4314 2.1, then send-as, which only a whole account has. */
#define SHARE_LETTERS "lrswipkxteaS"

enum share_right {
	SHARE_LOOKUP = 1 << 0,
	SHARE_READ = 1 << 1,
	SHARE_SEEN = 1 << 2,
	SHARE_WRITE = 1 << 3,
	SHARE_INSERT = 1 << 4,
	SHARE_POST = 1 << 5,
	SHARE_CREATE = 1 << 6,
	SHARE_DELETE_MAILBOX = 1 << 7,
	SHARE_DELETE_MESSAGES = 1 << 8,
	SHARE_EXPUNGE = 1 << 9,
	SHARE_ADMINISTER = 1 << 10,
	SHARE_SEND_AS = 1 << 11,
};

#define SHARE_IMAP_RIGHTS (SHARE_SEND_AS - 1u)
#define SHARE_READ_ONLY (SHARE_LOOKUP | SHARE_READ)
#define SHARE_READ_WRITE (SHARE_IMAP_RIGHTS & ~(uint32_t)SHARE_ADMINISTER)

#define SHARE_KEY "share/"             /* of an owner's properties */
#define SHARE_INDEX_KEY "shared/"      /* of the properties that lead from a party to its owners */
#define SHARE_CHOICE_KEY "subscribed/" /* of a user's subscriptions to the mailboxes of others */
#define SHARES_MAX 10000u              /* of one owner */

/* A user is identified by the account's id, a group by the address of its alias. */
struct share_party {
	bool group;
	struct store_id id; /* zero for a group */
	uint16_t bucket;
	char address[STORE_ADDRESS_MAX]; /* canonical */
};

struct share {
	struct share_party party;
	struct store_id mailbox; /* zero: the whole account, also its future mailboxes */
	uint32_t rights;
	uint64_t lsn; /* of its property */
};

/* Some of one owner's shares. A zeroed one is empty. */
struct shares {
	struct keel_buffer rows; /* struct share */
};

static inline struct share *shares_get(const struct shares *shares, size_t *n)
{
	*n = shares->rows.len / sizeof(struct share);
	return (struct share *)(void *)shares->rows.data;
}

static inline void shares_free(struct shares *shares)
{
	keel_buffer_free(&shares->rows);
}

struct share_party share_party_of(const struct store_account *account);
/* Returns false if the property is not a share. */
bool share_parse(const struct store_property *property, struct share *out);
/* Returns false if the property is not a row of the index. */
bool share_index_parse(const struct store_property *property, struct share_party *owner);
bool share_is_whole(const struct share *share);
bool share_opens_inbox(const struct share *share, const struct store_account *owner);
/* The union of the rights on the whole account and, unless it is NULL, on the mailbox. A mere reader lacks SHARE_SEEN. */
uint32_t shares_rights(const struct shares *shares, const struct store_id *mailbox);
/* The bits of a message's flags that those rights may change. */
uint32_t share_rights_flags(uint32_t rights);
void share_rights_format(uint32_t rights, char out[sizeof(SHARE_LETTERS)]);

/* ---- reading ---- */

/*
 * Replaces *out with the owner's shares that apply to the user, directly or through a group; it is empty after an error,
 * and for an owner that has been removed. Costs a listing, the owner's look-up, and one for each of its groups.
 */
int shares_load(struct mail *mail, const struct store_account *owner, const struct store_account *user,
		struct shares *out);
/* Sets the user's rights on a mailbox of the owner, who may be the user. */
int share_rights_load(struct mail *mail, const struct store_account *owner, const struct store_account *user,
		      const struct store_id *mailbox, uint32_t *rights);
/* Replaces *out with all of the owner's shares, with current addresses. Those of removed users are left out. */
int shares_load_all(struct mail *mail, const struct store_account *owner, struct shares *out);
/* The same for those of one mailbox, or for a zero id those of the whole account. */
int shares_load_mailbox(struct mail *mail, const struct store_account *owner, const struct store_id *mailbox,
			struct shares *out);
/*
 * Appends the current struct store_account of each other account that may share something with the user, in order of
 * addresses. This is a superset: only shares_load() gives rights.
 */
int share_owners_list(struct mail *mail, const struct store_account *user, struct keel_buffer *accounts);
/* Visits the address of each group that may have shares, some of them repeatedly, until each() fails. */
int shares_list_groups(struct mail *mail, int (*each)(const char *address, void *arg), void *arg);
/*
 * Finds the account, or else the alias, of a canonical address. The alias that a rename has left stands for its account.
 * -ENOENT: the address is neither, or a mailing list.
 */
int share_party_find(struct mail *mail, const char *address, struct share_party *out);
/* Whether the user is a member of the group, wherever its mail goes. Returns 1, 0 or -errno. */
int share_group_has(struct mail *mail, const char *address, const struct store_account *user);
/* Finds the account of a user, who may have been renamed. -ENOENT: it has been removed. */
int share_party_account(struct mail *mail, const struct share_party *party, struct store_account *out);
/* Whether the user may send as the canonical address, by a share of its account. Returns 1, 0 or -errno. */
int share_may_send_as(struct mail *mail, const struct store_account *user, const char *address);

/* ---- changing; -ETIMEDOUT is an unknown outcome ---- */

struct share_change {
	struct share_party party;
	struct store_id mailbox; /* as in struct share */
	enum store_change how;
	uint32_t rights;

	uint32_t before, after; /* set by the call; a share without rights is removed */
};

/* Changes one share atomically. -EINVAL: the party is the owner. -EMLINK: SHARES_MAX. -ENOENT: an account is gone. */
int share_change(struct mail *mail, const struct store_account *owner, struct share_change *change);
/* Removes all shares of the party, also those of single mailboxes, and sets *removed to their number. */
int shares_remove_party(struct mail *mail, const struct store_account *owner, const struct share_party *party,
			size_t *removed);
/* Removes the shares of a mailbox that has been deleted. Ids are not reused, so after a failure they only take space. */
int shares_forget_mailbox(struct mail *mail, const struct store_account *owner, const struct store_id *mailbox);
/* Removes all shares that name the user, and adds their number to *removed. */
int shares_forget_user(struct mail *mail, const struct store_account *user, size_t *removed);
/* Removes all shares that the owner gives. */
int shares_forget_owner(struct mail *mail, const struct store_account *owner);
/* Removes all shares with a group. Precedes the removal of its alias, so that a later one of that name gets none. */
int shares_forget_group(struct mail *mail, const char *address);
/* The same, but the user gets them. For an alias whose only member takes its address. */
int shares_pass_group(struct mail *mail, const char *address, const struct share_party *user);

/* ---- restoring ---- */

/* Stores a share with a user that does not exist. It gives no rights until shares_pass_on(). */
int share_store_dormant(struct mail *mail, const struct store_account *owner, const struct share *share);
/* Gives the shares of a user to another, unless the former still exists. */
int shares_pass_on(struct mail *mail, const struct store_account *owner, const struct share_party *former,
		   const struct share_party *successor);

#endif
