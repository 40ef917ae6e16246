/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records of the gate as text. */
#ifndef DVM_RUN_AUDIT_H
#define DVM_RUN_AUDIT_H

#include <sys/types.h>

#include "jvm-broker/security/security.h"

/* Appends one line of JSON to the file with a single write. Returns 0 or -errno. */
int audit_append(int fd, pid_t pid, const struct security_record *record);
/* Prints a decision to standard error. */
void audit_print(const struct security_record *record);

#endif
