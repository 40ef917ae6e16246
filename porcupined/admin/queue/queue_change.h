/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The queued mail of an account that is suspended or resumed. The calls block, and can be repeated. */
#ifndef PORCUPINED_ADMIN_QUEUE_QUEUE_CHANGE_H
#define PORCUPINED_ADMIN_QUEUE_QUEUE_CHANGE_H

#include "porcupined/admin/admin.h"

/* Both return 0, or -errno with error. *n is the number of entries that the suspension now holds, or no longer holds. */
int queue_account_suspend(const struct admin *admin, const char *address, size_t *n, struct keel_buffer *error);
int queue_account_resume(const struct admin *admin, const char *address, size_t *n, struct keel_buffer *error);
/* As queue_account_suspend(), but queue_account_resume() does not end this hold. */
int queue_account_hold(const struct admin *admin, const char *address, size_t *n, struct keel_buffer *error);

#endif
