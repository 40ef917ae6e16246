/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the front "dav" asks of the core with LINK_DAV_CALL, in the name of a login. The core checks the rights, and never
 * parses a resource. The functions are as those of mail/codec.h.
 */
#ifndef PORCUPINED_LINK_DAV_H
#define PORCUPINED_LINK_DAV_H

#include "porcupined/mail/collection/collection.h"
#include "porcupined/mail/value/dav.h"
#include "porcupined/mail/codec.h"

#define DAV_LOGINS_MAX 16384u                /* that the front keeps */
#define DAV_GRANTS_FIRST (UINT64_C(1) << 63) /* numbers above it name the core's own requests instead of logins */
#define DAV_NAMES_MAX 1000u                  /* of one DAV_READ or DAV_CHANGE */
#define DAV_READ_BYTES (4u << 20)            /* after which a reply gets no further resource */

/* front/dav/home.h describes each. */
enum dav_op {
	DAV_USER,
	DAV_LIST,
	DAV_FIND, /* and then DAV_READ, if there are names */
	DAV_CREATE,
	DAV_REMOVE,
	DAV_DESCRIBE,
	DAV_SYNC,
	DAV_SELECT,
	DAV_READ,
	DAV_CHANGE,
	DAV_ADDRESSES,
	DAV_OWNS,
	DAV_COLLEAGUE,
	DAV_STAKE,
	DAV_WRITER_OWNS,
	DAV_MEMBER,
	DAV_OPS
};

/* A message that is queued in the transaction of a change. */
struct dav_mail {
	const char *sender;        /* the address in From and in the envelope */
	const uint8_t *recipients; /* addresses, each with a NUL */
	size_t recipients_len;
	const uint8_t *text; /* with CRLF */
	size_t len;
};

/* An operation uses only some of these. */
struct dav_request {
	enum dav_op op;
	struct dav_place place;
	const char *text;    /* a token, a UID, or an address */
	const uint8_t *data; /* a description; or texts with a NUL each: names, a UID, or a second address */
	size_t len;
	uint64_t expected; /* of DAV_DESCRIBE */
	int64_t start, end;
	struct collection_change *changes;
	size_t n_changes;
	struct dav_mail *mails;
	size_t n_mails;
};

/* A reader needs memory. */
void link_code_dav_request(struct codec *c, struct dav_request *request);
void link_code_dav_collection(struct codec *c, struct dav_collection *collection);
void link_code_dav_item(struct codec *c, struct dav_item *item);

#endif
