/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A copy of a policy for the daemon's next start: the one that "policyctl load FILE" activated, or the last good one.
 * The file holds the policy's original path, a NUL byte and its text. Changes survive a power cut.
 */
#ifndef POLICYD_SAVED_H
#define POLICYD_SAVED_H

#include "tools/lib/keel/buffer.h"

/* Replaces the file atomically. Returns 0 or -errno. */
int saved_policy_write(const char *file, const char *origin, const char *text, size_t length);
/* Points *text at the policy within the file's contents, which begin with the original path. Returns 0 or -EBADMSG. */
int saved_policy_parse(const struct keel_buffer *contents, const char **text, size_t *length);
/* Returns 0, also if there is no such file, or -errno. */
int saved_policy_remove(const char *file);

#endif
