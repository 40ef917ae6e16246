/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The addresses whose lack of a reader needs an operator. See Documentation/design/persons.md. */
#ifndef PORCUPINED_ADMIN_PERSON_UNREAD_H
#define PORCUPINED_ADMIN_PERSON_UNREAD_H

#include "porcupined/mail/mail.h"

/*
 * Blocks. Sets *cause to a static text, or to NULL if the canonical address is in order. 'allowed' is the value of
 * forward.allowed_domains. Returns 0 or -errno.
 */
int unread_examine(struct mail *mail, char *const *allowed, const char *address, const char **cause);

#endif
