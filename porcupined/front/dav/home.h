/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A user's collections, which the core keeps. The calls block, on a worker. Results last as long as the home.
 *
 * Each returns 0 or -errno: -ENOENT if the user has no such collection, -EACCES if the user's access is too low,
 * -EKEYREVOKED once the login has ended, and -EOPNOTSUPP before "upgrade finish". Other errors are temporary.
 */
#ifndef PORCUPINED_FRONT_DAV_HOME_H
#define PORCUPINED_FRONT_DAV_HOME_H

#include "porcupined/link/dav.h"

/* For one request. Set the login and zero the rest. */
struct dav_home {
	uint64_t login;
	const char *address; /* canonical */
	const char *person;

	struct codec_memory memory;
};

void dav_home_exit(struct dav_home *home);

/* Sets home->address, the user's name, which may be empty, and the person. */
int dav_home_user(struct dav_home *home, const char **name, const char **person);

/* The user's own collections of a kind, the default first; then the organisation's and the shared ones. */
int dav_home_list(struct dav_home *home, enum dav_kind kind, struct dav_collection **collections, size_t *n);
int dav_home_find(struct dav_home *home, const struct dav_place *place, struct dav_collection *out);
/* The same and dav_home_get() in one call. */
int dav_home_find_item(struct dav_home *home, const struct dav_place *place, const char *name,
		       struct dav_collection *collection, struct dav_item *item);
/* Errors: -EEXIST, -EMLINK. */
int dav_home_create(struct dav_home *home, const struct dav_place *place, const void *description, size_t len);
/* Keeps the resources for undelete. A default collection cannot be removed. */
int dav_home_remove(struct dav_home *home, const struct dav_place *place);
/* Replaces the user's description of the collection, unless its version has changed. Errors: -ESTALE, -EFBIG. */
int dav_home_describe(struct dav_home *home, const struct dav_collection *collection, const void *description,
		      size_t len);

/* Names and versions, without data. */
struct dav_listing {
	struct dav_item *items;
	size_t n;
	const char *token; /* these two only from dav_home_sync() */
	bool is_full;      /* the token was empty or unknown */
};

/* The changes and deletions since the token. */
int dav_home_sync(struct dav_home *home, const struct dav_place *place, const char *token, struct dav_listing *out);
/* The resources whose span is unknown or overlaps the range, and which have the UID unless that is NULL. */
int dav_home_select(struct dav_home *home, const struct dav_place *place, int64_t start, int64_t end, const char *uid,
		    struct dav_listing *out);

/* The item lasts only for the visit. A nonzero result ends the call and is returned. */
typedef int dav_item_visitor(const struct dav_item *item, void *arg);

/* Visits the present version of each of any number of items, in order. Uses only their names. */
int dav_home_read(struct dav_home *home, const struct dav_place *place, const struct dav_item *items, size_t n,
		  dav_item_visitor *visit, void *arg);
/* The same for one resource, which lasts as long as the home. Its version is 0 if it does not exist. */
int dav_home_get(struct dav_home *home, const struct dav_place *place, const char *name, struct dav_item *out);

/*
 * Applies up to DAV_NAMES_MAX changes, and sets their outcomes and versions. Mail needs a single change, and is queued
 * if and only if that is done. Errors of mail: -EPERM, the user may not use a sender; -EDQUOT, a sending limit.
 */
int dav_home_change(struct dav_home *home, const struct dav_place *place, struct collection_change *changes, size_t n,
		    struct dav_mail *mails, size_t n_mails);

/* Sets the NULL-terminated addresses that lead only to the user, the account's own first. */
int dav_home_addresses(struct dav_home *home, const char *const **addresses);
/* Whether an address, as a client writes it, leads only to the owner of the collection. Returns 1, 0 or -errno. */
int dav_home_owns(struct dav_home *home, const struct dav_place *place, const char *address);
/* Whether it is the address of a group that has the user as a member. */
int dav_home_is_member(struct dav_home *home, const char *address);
/* For the person to whom the address leads, in a calendar that the user may write. Returns an enum dav_stake or -errno. */
int dav_home_stake(struct dav_home *home, const struct dav_place *place, const char *address, const char *uid);
/* As dav_home_owns(), for another writer of a calendar that the user may write. */
int dav_home_writer_owns(struct dav_home *home, const struct dav_place *place, const char *writer, const char *address);
/*
 * The own calendars of the account with that address, if the user may see its busy times. The user may then select and
 * read them, and must get nothing else from that. Errors: -ENOENT.
 */
int dav_home_colleague(struct dav_home *home, const char *address, struct dav_collection **collections, size_t *n);

#endif
