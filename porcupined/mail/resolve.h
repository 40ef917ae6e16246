/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_MAIL_RESOLVE_H
#define PORCUPINED_MAIL_RESOLVE_H

#include "porcupined/mail/mail.h"

struct store;

/* Answers mail_resolve() from the store's index, without blocking. Returns 0 or -errno. */
int resolve_run(struct store *store, struct mail_resolve *request);

#endif
