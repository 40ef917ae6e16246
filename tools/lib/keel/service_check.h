/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A daemon's user and secret files, and the --check and --copy-keys modes. Internal to service.c. */
#ifndef KEEL_SERVICE_CHECK_H
#define KEEL_SERVICE_CHECK_H

#include "tools/lib/keel/service.h"
#include "tools/lib/keel/service_user.h"

/* Finds the user to become and starts the reader of secret files for that user. Returns 0, or -errno with error. */
int keel_service_prepare_user(const struct keel_service_face *face, const void *settings,
			      struct keel_service_user *user, struct keel_buffer *error);
/* Drops privileges for good and runs the checks. Returns 0, or -errno with error; 0 with error if some were skipped. */
int keel_service_check(const struct keel_service_face *face, const void *settings, struct keel_buffer *error);
/* keel_secret_copy() for the daemon's secret files. */
int keel_service_copy_keys(const struct keel_service_face *face, const void *settings, struct keel_buffer *error);
/* Logs the retired settings whose value is overruled. */
void keel_service_log_retired(const struct keel_service_face *face, const void *settings);

#endif
