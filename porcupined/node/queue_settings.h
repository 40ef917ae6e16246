/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validation of the settings that name hosts and domains for outbound mail. */
#ifndef PORCUPINED_NODE_QUEUE_SETTINGS_H
#define PORCUPINED_NODE_QUEUE_SETTINGS_H

struct keel_buffer;
struct node_settings;

/* Returns 0, or -EINVAL with error. */
int queue_settings_check(const struct node_settings *settings, struct keel_buffer *error);

#endif
