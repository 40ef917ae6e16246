/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validation of the settings that name hosts and domains for outbound mail. */
#ifndef PORCUPINED_NODE_QUEUE_SETTINGS_H
#define PORCUPINED_NODE_QUEUE_SETTINGS_H

#define QUEUE_EXCEPTION_HOST "mx:" /* in queue.tls_exceptions: an MX host follows, not a recipient domain */
#define QUEUE_EXCEPTION_SIZE (sizeof(QUEUE_EXCEPTION_HOST) + 256)

struct keel_buffer;
struct node_settings;

/* Returns 0, or -EINVAL with error. */
int queue_settings_check(const struct node_settings *settings, struct keel_buffer *error);
/* Writes an entry of queue.tls_exceptions in its canonical form. Returns 0 or -errno. */
int queue_exception_parse(const char *text, char out[QUEUE_EXCEPTION_SIZE]);

#endif
