/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The store's own operations on a body; store.h has the public ones. */
#ifndef PORCUPINED_STORE_LOG_BODY_H
#define PORCUPINED_STORE_LOG_BODY_H

#include "porcupined/store/store.h"

/* Fills an empty body with the bytes of an unfinished one, without hashing them again. 0 or -errno. [blocks] */
int body_copy(struct store_body *to, const struct store_body *from);

#endif
