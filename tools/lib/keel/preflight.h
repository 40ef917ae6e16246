/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The checks of --check: each predicts one step of a daemon's start without changing anything. They run as the daemon's
 * user, and return 0, or -errno with error. -EACCES means that only this user's permissions are in the way.
 */
#ifndef KEEL_PREFLIGHT_H
#define KEEL_PREFLIGHT_H

#include <stdbool.h>

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/setting.h"

struct keel_preflight {
	bool root; /* started by root, which creates missing parent directories for the daemon's user */
	struct keel_buffer *error;
};

/* The daemon can create path; it creates a missing parent directory, but no grandparent. An empty path passes. */
int keel_preflight_creatable(const struct keel_preflight *check, const char *setting, const char *path);
/* path is a writable directory, or is creatable. */
int keel_preflight_directory(const struct keel_preflight *check, const char *setting, const char *path);
/* Checks the settings that all daemons name alike: every *.listen, control.path and control.group. */
int keel_preflight_sockets(const struct keel_preflight *check, const struct keel_settings *table, const void *settings);
/* Neither file exists, so keel_certificate_make() would create both. */
bool keel_preflight_key_pair_is_absent(const char *certificate, const char *key);
/* keel_certificate_make() can create this file. */
int keel_preflight_key_pair_creatable(const struct keel_preflight *check, const char *setting, const char *path);

#endif
