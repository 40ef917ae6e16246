/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The backend of a lone node: serves the mail interface from one store in this process. */
#ifndef PORCUPINED_STORE_LOCAL_LOCAL_H
#define PORCUPINED_STORE_LOCAL_LOCAL_H

#include "porcupined/mail/mail.h"

struct store;

/*
 * Creates the backend; returns 0 or -ENOMEM. store and workers are borrowed; workers may be NULL if no call has a
 * callback. Shut down in this order: mail_stop(), free the workers, run the callers' post boxes, close the store, run
 * the post boxes again, mail_free().
 */
int mail_local_new(struct store *store, struct keel_worker_pool *workers, struct mail **out);

/* May block. mail is a backend on that store. Returns the call's error. */
typedef int (*mail_local_search_fn)(struct store *store, struct mail *mail, struct mail_search *request);
/* Sets the function that performs mail_search() for all stores of the process; before any backend exists. */
void mail_local_search_set(mail_local_search_fn search);

#endif
