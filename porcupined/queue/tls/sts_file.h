/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file that keeps enforced MTA-STS policies across a restart. abi/store.md has its format. Failures are logged. */
#ifndef PORCUPINED_QUEUE_TLS_STS_FILE_H
#define PORCUPINED_QUEUE_TLS_STS_FILE_H

#include "porcupined/node/scheduler.h"
#include "porcupined/protocol/sts/sts_policy.h"

extern const struct job_type sts_file_job;

/* The callee takes over policy->patterns. policy->max_age is the rest of the policy's lifetime. */
typedef void (*sts_file_visitor)(void *arg, const char *domain, const struct sts_policy *policy);

/* Blocks, and precedes the scheduler. Sets the directory, and visits the policies that have not expired. */
void sts_file_read(const char *directory, sts_file_visitor visit, void *arg);

/* Adds a policy to a text for sts_file_write(). lifetime: the seconds that it has left. */
void sts_file_append(struct keel_buffer *text, const char *domain, const struct sts_policy *policy, uint64_t lifetime);
/* Has the job replace the file, so that a slow disk stalls no event loop. Takes over the text's memory. */
void sts_file_write(struct scheduler *scheduler, struct keel_buffer *text);
/* Blocks, and follows the scheduler's stop. Writes the text that the job has left. */
void sts_file_flush(void);

#endif
