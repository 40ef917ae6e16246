/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The calendars and address books that a user can reach, and the user's rights. See Documentation/design/calendars.md.
 * Every function blocks, and returns 0 or -errno: -ENOENT also for a collection that the user may not know of, and
 * -EACCES if the user's access is too low.
 */
#ifndef PORCUPINED_ADMIN_DAV_DAV_H
#define PORCUPINED_ADMIN_DAV_DAV_H

#include "porcupined/admin/admin.h"
#include "porcupined/mail/collection/collection.h"
#include "porcupined/mail/value/dav.h"
#include "tools/lib/keel/arena.h"

struct dav_user {
	const struct admin *admin; /* as for address_book_search() */
	const struct store_account *account;
};

/* The values last only for the visit. A nonzero result ends the call and is returned. */
typedef int dav_collection_visitor(const struct dav_collection *collection, void *arg);

/* ---- access.c ---- */

/* A zeroed one is closed. */
struct dav_opened {
	struct dav_place place;
	enum dav_access access;
	struct collection *collection; /* has the owner's account */
	char token[COLLECTION_TOKEN_SIZE];
};

/* The level that the rights of a share give. Pure. */
enum dav_access dav_access_of(enum dav_kind kind, uint32_t rights);
/* Not for the organisation's address book. The close is due after an error too. */
int dav_open(const struct dav_user *user, const struct dav_place *place, enum dav_access needed,
	     struct dav_opened *out);
/* The same for reading, which the right to look up a colleague's busy times also allows. */
int dav_open_busy(const struct dav_user *user, const struct dav_place *place, struct dav_opened *out);
/* The same for a caller that has found the owner and the rights. */
int dav_open_as(struct mail *mail, const struct store_account *owner, const struct dav_place *place,
		struct dav_opened *out);
void dav_close(struct dav_opened *opened);
/* Whether the user may look up the busy times of all the owner's calendars. Returns 1, 0 or -errno. */
int dav_sees_busy_times(const struct dav_user *user, const struct store_account *owner);

/* ---- listing.c ---- */

int dav_find(const struct dav_user *user, const struct dav_place *place, dav_collection_visitor *visit, void *arg);
/* The user's own collections, the default first; then the organisation's and the shared ones. */
int dav_list(const struct dav_user *user, enum dav_kind kind, dav_collection_visitor *visit, void *arg);
/* The owner's calendars whose busy times the user may see. */
int dav_list_busy(const struct dav_user *user, const struct store_account *owner, dav_collection_visitor *visit,
		  void *arg);
/* Appends the struct dav_place of each of the owner's collections of that kind, the default first. */
int dav_places_list(struct mail *mail, const struct store_account *owner, enum dav_kind kind, struct keel_buffer *out);

/* ---- lifecycle.c ---- */

/* Errors: -EEXIST, -EMLINK, -EFBIG. */
int dav_create(const struct dav_user *user, const struct dav_place *place, const void *description, size_t len);
int dav_remove(const struct dav_user *user, const struct dav_place *place, uint32_t keep_seconds);
/* Errors: -ESTALE unless the description has that version; -EFBIG. */
int dav_describe(const struct dav_user *user, const struct dav_place *place, uint64_t version, const void *description,
		 size_t len);
/* Reads how the account describes the collection at that place, which exists. version may be NULL. */
int dav_description_read(struct mail *mail, const struct store_account *account, const struct dav_place *place,
			 struct keel_buffer *out, uint64_t *version);

/* ---- organisation.c ---- */

/* The address book of the user's domain, as vCards. A zeroed one is empty. */
struct dav_organisation {
	struct keel_buffer items; /* struct dav_item, by name */
	struct keel_arena memory;
	char token[COLLECTION_TOKEN_SIZE];
};

int dav_organisation_load(const struct dav_user *user, struct dav_organisation *out);
/* Returns NULL for an unknown name. */
const struct dav_item *dav_organisation_find(const struct dav_organisation *organisation, const char *name);
void dav_organisation_exit(struct dav_organisation *organisation);

/* ---- stake.c ---- */

/* For the person to whom the address leads. The user needs write access. Returns an enum dav_stake or -errno. */
int dav_stake_find(const struct dav_user *user, const struct dav_place *place, const char *address, const char *uid);
/* Whether both addresses lead to one person, who may write there. The user needs that access too. 1, 0 or -errno. */
int dav_writer_owns(const struct dav_user *user, const struct dav_place *place, const char *writer,
		    const char *address);

/* ---- addresses.c ---- */

/* Finds the one account to which an address leads, as a client writes it. */
int dav_address_find(struct mail *mail, const char *address, struct store_account *out);
/* Whether the address, as a client writes it, is that of a group with the user. Returns 1, 0 or -errno. */
int dav_group_has_user(const struct dav_user *user, const char *address);
/* Appends the addresses that lead only to the account, each with a NUL. Its own is first. */
int dav_addresses_list(struct mail *mail, const struct store_account *account, struct keel_buffer *out);

#endif
