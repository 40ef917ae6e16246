/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names of calendars and address books, and the levels of access to them. Pure. */
#ifndef PORCUPINED_MAIL_VALUE_DAV_H
#define PORCUPINED_MAIL_VALUE_DAV_H

#include "porcupined/mail/value/account_ref.h"

#define DAV_PATH "/dav/"
#define DAV_NAME_SIZE 201
#define DAV_PERSON_SIZE (ACCOUNT_REF_SIZE - 1) /* a person's reference without its first character */
#define DAV_DEFAULT "default"                  /* the calendar and the address book that each account has */
#define DAV_ORGANISATION "organisation"        /* the address book that is computed from the domain */
#define DAV_COLLECTIONS_MAX 500u               /* of one account */
#define DAV_DESCRIPTION_MAX (128u << 10)       /* bytes */
#define DAV_DESCRIPTION_KEY "dav/"             /* of an account's properties */

/* X(name, segment of the path, name of the default collection in the store) */
#define DAV_KINDS(X) \
	X(CALENDAR, "calendars", "calendar") \
	X(BOOK, "addressbooks", "contacts") \
	X(INBOX, "inbox", "inbox")

enum dav_kind {
#define X(name, segment, stored) DAV_##name,
	DAV_KINDS(X)
#undef X
		DAV_KIND_COUNT
};

/* Each includes those before it. */
enum dav_access { DAV_ACCESS_NONE, DAV_ACCESS_BUSY, DAV_ACCESS_READ, DAV_ACCESS_WRITE, DAV_ACCESS_OWNER };

/* What a meeting's copy in one calendar is to a person. */
enum dav_stake {
	DAV_STAKE_NONE,   /* the person may not write there */
	DAV_STAKE_SECOND, /* another calendar of the person's own has the meeting too */
	DAV_STAKE_ONLY,
};

/* Names a collection, from the view of one user. */
struct dav_place {
	enum dav_kind kind;
	char owner[DAV_PERSON_SIZE]; /* "" is the user */
	char name[DAV_NAME_SIZE];    /* the scheduling inbox has only DAV_DEFAULT */
};

/* A collection as one user sees it. */
struct dav_collection {
	struct dav_place place;
	enum dav_access access;
	const char *owner_address, *owner_name;
	const char *token;
	/* The properties that clients have set, which only the front reads: the owner's, and a reader's own. */
	const uint8_t *description, *own_description;
	size_t description_len, own_description_len;
	uint64_t description_version; /* of the one that this user can change */
};

struct dav_item {
	const char *name;
	const char *uid;  /* only in listings; may be NULL */
	uint64_t version; /* 0: deleted or missing */
	bool is_damaged;
	const uint8_t *data; /* only from DAV_READ */
	size_t len;
};

#define DAV_STORED_NAME_SIZE (sizeof("calendar.") + DAV_NAME_SIZE)

extern const char *const dav_segments[DAV_KIND_COUNT];

static inline bool dav_place_is_default(const struct dav_place *place)
{
	return !strcmp(place->name, DAV_DEFAULT);
}

static inline bool dav_place_is_organisation(const struct dav_place *place)
{
	return place->kind == DAV_BOOK && !strcmp(place->name, DAV_ORGANISATION);
}

/* Whether a collection can have that place. */
bool dav_place_is_valid(const struct dav_place *place);
/* UTF-8 without control characters and slashes, which does not begin with a tilde and is not a dot segment. */
bool dav_name_is_valid(const char *name);
/* The name of the collection in the store, such as "contacts" or "calendar.work". */
void dav_place_format(const struct dav_place *place, char out[DAV_STORED_NAME_SIZE]);
/* The inverse, for the user's own. Returns false for another collection, such as the webmail's settings. */
bool dav_place_parse(const char *stored, struct dav_place *out);

#endif
