/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Blocking calls for the properties of an account or of the site, and for an account's record. Each returns 0 or -errno.
 * The kinds of property are in mail/value/property_kind.h.
 */
#ifndef PORCUPINED_MAIL_PROPERTY_H
#define PORCUPINED_MAIL_PROPERTY_H

#include "porcupined/mail/mail.h"

struct properties {
	struct mail *mail;
	/* NULL: the site. It has no properties until a node has run on the store, or an edit creates its account. */
	const struct store_account *account;
	uint32_t timeout_ms; /* this and the next are as in struct mail_call */
	bool synced;
};

static inline struct properties properties_of(struct mail *mail, const struct store_account *account)
{
	return (struct properties){ .mail = mail, .account = account };
}

static inline struct properties properties_of_site(struct mail *mail)
{
	return (struct properties){ .mail = mail };
}

/* Runs on any thread and must not start calls. A nonzero result ends the call and becomes its error. */
typedef int property_visitor(const struct store_property *property, void *arg);

/* Replaces *value, and sets *lsn; either may be NULL. An absent property is no error, and has the LSN 0. */
int property_read(struct properties properties, const char *key, struct keel_buffer *value, uint64_t *lsn);
/* Calls visit() if the property exists. */
int property_visit(struct properties properties, const char *key, property_visitor *visit, void *arg);
/* These call visit() in the order of the keys. The second passes no values. */
int property_list(struct properties properties, const char *prefix, property_visitor *visit, void *arg);
int property_list_keys(struct properties properties, const char *prefix, property_visitor *visit, void *arg);

/* All or nothing. Errors: -EEXIST and -ESTALE for the conditions; -ENOENT if the account is gone. */
int property_edit(struct properties properties, const struct store_property_edit *edits, size_t n);

struct property_draft {
	struct keel_buffer value; /* empty: absent */
	uint64_t expires;         /* 0 at first */
	bool is_unchanged;        /* set by change() to store nothing */
};

/*
 * Stores what change() makes of the value, and starts again if another change came first. A nonzero result of change()
 * stores nothing and is returned. Errors: -EAGAIN after many attempts.
 */
int property_change(struct properties properties, const char *key,
		    int (*change)(struct property_draft *draft, void *arg), void *arg);

/* The version of a site's property that this node has copied. A zeroed one is none. */
struct property_copy {
	struct store_id site; /* a node that joins a cluster gets another site's account */
	uint64_t lsn;
	bool is_installed;
};

/* Calls install() with the value, which is empty for an absent property, unless the copy is current. */
int property_copy_refresh(struct properties site, const char *key, struct property_copy *copy,
			  int (*install)(const struct keel_buffer *value));

/* Finds the site's account, and creates it if no node has run on the store. */
int mail_site_open(struct mail *mail, struct store_account *out);
/* Reads the account's record again, also after a rename. Errors: -ENOENT. */
int mail_account_reload(struct mail *mail, struct store_account *account);
/* Reloads the account and calls change(), which stores it, for as long as that returns -ESTALE. */
int mail_account_change(struct mail *mail, struct store_account *account,
			int (*change)(struct mail *mail, const struct store_account *account, void *arg), void *arg);

#endif
