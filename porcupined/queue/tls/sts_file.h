/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file that keeps enforced MTA-STS policies across a restart. abi/store.md has its format. Failures are logged. */
#ifndef PORCUPINED_QUEUE_TLS_STS_FILE_H
#define PORCUPINED_QUEUE_TLS_STS_FILE_H

#include "porcupined/protocol/sts/sts_policy.h"

struct sts_file;

/* The callee takes over policy->patterns. policy->max_age is the rest of the policy's lifetime. */
typedef void (*sts_file_visitor)(void *arg, const char *domain, const struct sts_policy *policy);

/* NULL if out of memory. */
struct sts_file *sts_file_new(const char *directory);
/* Waits for a write in flight. */
void sts_file_free(struct sts_file **file);
/* Blocks. Visits the policies that have not expired. */
void sts_file_read(const struct sts_file *file, sts_file_visitor visit, void *arg);

/* Adds a policy to a text for sts_file_write(). lifetime: the seconds that it has left. */
void sts_file_append(struct keel_buffer *text, const char *domain, const struct sts_policy *policy, uint64_t lifetime);
bool sts_file_is_busy(const struct sts_file *file);
/* Replaces the file on a thread of its own, after waiting for a write in flight. Takes over the text's memory. */
void sts_file_write(struct sts_file *file, struct keel_buffer *text);

#endif
