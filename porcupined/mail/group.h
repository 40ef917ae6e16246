/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules of a group, from its stored targets, each with a NUL. Pure. See Documentation/design/persons.md. */
#ifndef PORCUPINED_MAIL_GROUP_H
#define PORCUPINED_MAIL_GROUP_H

#include "porcupined/mail/mail.h"

struct group_targets {
	const char *at;
	size_t len;
};

/* Whether the targets are a group's, which names each of its members itself. */
bool group_is_marked(struct group_targets targets);
bool group_limits_senders(struct group_targets targets);
/* For a group that limits its senders. */
bool group_accepts(struct group_targets targets, const struct mail_author *author);
/* Returns the target that is equal to the text, or NULL. */
const char *group_target_find(struct group_targets targets, const char *text);

#endif
