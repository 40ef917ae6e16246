/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The values of retention.trash and retention.junk. */
#ifndef PORCUPINED_NODE_RETENTION_SETTINGS_H
#define PORCUPINED_NODE_RETENTION_SETTINGS_H

#include "porcupined/node/settings.h"

/* 0 seconds is off. Returns false if the text is not a valid time. */
bool retention_settings_parse(const char *text, uint64_t *seconds);
/* Returns 0, or -EINVAL with error. */
int retention_settings_check(const struct node_settings *s, struct keel_buffer *error);

#endif
