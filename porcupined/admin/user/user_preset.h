/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored values of an operator's presets for an account that leaves. Each returns 0, or -errno with error. */
#ifndef PORCUPINED_ADMIN_USER_USER_PRESET_H
#define PORCUPINED_ADMIN_USER_USER_PRESET_H

#include "porcupined/admin/admin.h"

/* A copy of each message stays in the account. */
int preset_forward_build(const struct admin *admin, const struct store_account *account, const json_t *targets,
			 struct keel_buffer *value, struct keel_buffer *error);
int preset_reply_build(json_t *text, struct keel_buffer *value, struct keel_buffer *error);

#endif
