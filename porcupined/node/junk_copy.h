/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This process's copy of the junk model. The core reads it from the store, and passes it to "inbound". Any thread. */
#ifndef PORCUPINED_NODE_JUNK_COPY_H
#define PORCUPINED_NODE_JUNK_COPY_H

#include "porcupined/filter/junk/model.h"

/* Takes the model's buffers; NULL removes the copy. Returns 0 or -ENOMEM. */
int junk_copy_set(struct junk_model *model);
/* Returns a reference, or NULL. The model may lack weights. */
const struct junk_model *junk_copy_get(void);
/* Accepts NULL, and leaves that. */
void junk_copy_put(const struct junk_model **model);
/* Begins at 0, and grows with each change. */
uint64_t junk_copy_serial(void);

#endif
