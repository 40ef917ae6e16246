/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The webmail's requests for its user's collections, in JSON. Each has "collection" (contacts or webmail) and "op":
 *   changes  "token" gives the next "token", "changed" and "deleted"; with "full", "changed" has all resources.
 *   get      up to 1,000 "names" give "items", each with "data" in base64, "missing" or "damaged", up to 4 MiB.
 *   put      up to 1,000 "items" have "name", and "uid" and "data" or else "delete"; "if" is a version, or "" for a new
 *            resource. Each of the "results" has a "version", an "error", or nothing for a deletion.
 * Until the upgrade is finished, the answer is {"error":"upgrade"}. After a failure, some changes may have happened.
 */
#ifndef PORCUPINED_ADMIN_COLLECTION_REQUEST_H
#define PORCUPINED_ADMIN_COLLECTION_REQUEST_H

#include "porcupined/mail/collection/collection.h"

/* Whether the webmail and an import may use the collection of that name. */
bool collection_is_webmails(const char *name);
/* Blocks. Appends the answer, as one line without its end. Returns 0, -EINVAL for a malformed request, or -errno. */
int collection_request_run(struct mail *mail, const struct store_account *account, struct collection_limits limits,
			   const uint8_t *text, size_t len, struct keel_buffer *answer);

#endif
