/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Values derived from a message. Each depends only on the message's bytes and internal date, which never change, so
 * the backend may cache it for any time.
 */
#ifndef PORCUPINED_PROTOCOL_IMAP_CONTENT_ITEM_H
#define PORCUPINED_PROTOCOL_IMAP_CONTENT_ITEM_H

#include "porcupined/protocol/imap/content/content.h"

#define IMAP_SORT_TEXT_MAX 512  /* bytes of a subject or an address that SORT compares */
#define IMAP_REFERENCES_MAX 128 /* of one message that THREAD uses: the first and the latest */

enum imap_item {
	IMAP_ITEM_FIELDS, /* a header of the common fields alone */
	IMAP_ITEM_BODY,
	IMAP_ITEM_BODYSTRUCTURE,
	IMAP_ITEM_PREVIEW, /* plain UTF-8 */
	IMAP_ITEM_THREAD,  /* struct imap_thread_item, without its unused references */
	/* Sort keys, in bytewise order. These are numbers of 8 bytes. */
	IMAP_ITEM_ARRIVAL,
	IMAP_ITEM_SIZE,
	IMAP_ITEM_DATE,
	/* These are texts without NUL. */
	IMAP_ITEM_SUBJECT,
	IMAP_ITEM_FROM,
	IMAP_ITEM_TO,
	IMAP_ITEM_CC,
	IMAP_ITEM_DISPLAYFROM,
	IMAP_ITEM_DISPLAYTO,
};

/* Subjects and message IDs are 64-bit hashes; 0 means none. */
struct imap_thread_item {
	uint64_t date; /* in the order of the sent dates */
	uint64_t subject, id;
	uint32_t reply; /* the subject marks a reply or a forward */
	uint32_t count;
	uint64_t references[IMAP_REFERENCES_MAX];
};

/* Appends an item from the cache, or returns false. */
bool imap_item_cached(struct imap_content *c, enum imap_item item, struct keel_buffer *out);
/* Appends an item; one that is not cached is computed and cached. Returns 0, or -errno and appends nothing. */
int imap_item_append(struct imap_content *c, enum imap_item item, struct keel_buffer *out);

/* Whether IMAP_ITEM_FIELDS has the fields of that name. */
bool imap_field_is_common(const uint8_t *name, size_t len);
/* Loads IMAP_ITEM_FIELDS into c->fields. Returns 0 or -errno. */
int imap_item_fields(struct imap_content *c);

#endif
