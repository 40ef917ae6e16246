/* SPDX-License-Identifier: GPL-2.0-only */
/* The installer's note on an extension. It can hold keys and be large, so dumps leave it out. */
#ifndef OSNC_SPINE_NOTE_H
#define OSNC_SPINE_NOTE_H

#include <net/genetlink.h>

#include "kmod/spine/extension.h"

/* Gives a new extension a copy of @attribute, which may be NULL. Returns 0 or -ENOMEM. */
int spine_note_init(struct spine_extension *extension, const struct nlattr *attribute);

/* Sends the reply to OSNC_SPINE_CMD_NOTE. With spine_lock held. Returns 0 or -errno. */
int spine_note_reply(const struct spine_extension *extension, const struct genl_family *family, struct genl_info *info);

#endif
