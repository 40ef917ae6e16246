/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The UIDs of a Maildir folder: dovecot-uidlist in versions 1 and 3. Version 1 is also courierimapuiddb. Pure. */
#ifndef PORCUPINED_ADMIN_TRANSFER_UIDLIST_H
#define PORCUPINED_ADMIN_TRANSFER_UIDLIST_H

#include "porcupined/mail/value/types.h"
#include "tools/lib/keel/buffer.h"

#define UIDL_FORMAT_DEFAULT "%08Xu%08Xv" /* Dovecot's pop3_uidl_format */

struct uidlist_row {
	const char *file; /* without flags */
	const char *uidl; /* NULL unless the list has one */
	uint32_t uid;
};

struct uidlist {
	struct keel_buffer text; /* set by the caller */
	struct keel_buffer rows; /* by file; they point into text */
	uint32_t uidvalidity, uidnext;
	unsigned line; /* of an error */
};

/* Returns 0, -ENOMEM, -EBADMSG, or -ERANGE for a number above STORE_IMPORTED_MAX. After an error the list is empty. */
int uidlist_parse(struct uidlist *list);
/* file may have flags. Returns NULL if it has no UID. */
const struct uidlist_row *uidlist_find(const struct uidlist *list, const char *file);
void uidlist_free(struct uidlist *list);

/* Expands %u, %v and %f as Dovecot does, with a width and X for hexadecimal. file may be NULL. Returns 0 or -EINVAL. */
int uidl_format(const char *format, uint32_t uid, uint32_t uidvalidity, const char *file, char out[STORE_UIDL_MAX]);

#endif
