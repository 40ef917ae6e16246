/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An account's owner learns of a change that a thief would make, by a message that no filter can divert. */
#ifndef PORCUPINED_ADMIN_OWNER_NOTICE_H
#define PORCUPINED_ADMIN_OWNER_NOTICE_H

#include "porcupined/admin/admin.h"

struct rules;

struct owner_notice {
	const char *address; /* of the account */
	const char *subject;
	struct keel_buffer *text; /* ends in an empty line; gets the author and the advice */
	const char *client;       /* NULL for the control socket */
};

/* These block. A failure becomes a warning in the result, which may be NULL. */
void owner_notice_store(const struct admin *admin, const struct rules *rules, const struct owner_notice *change,
			json_t *result);
/* For a principal's command that has succeeded: reports a new application password. */
void owner_notice_send(const struct admin *admin, const struct rules *rules, const struct admin_verb *verb,
		       json_t *request, json_t *result);

#endif
