/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The two formats of MTA-STS (RFC 8461): the TXT record and the policy. Pure functions. */
#ifndef PORCUPINED_PROTOCOL_STS_STS_POLICY_H
#define PORCUPINED_PROTOCOL_STS_STS_POLICY_H

#include "tools/lib/keel/buffer.h"

#define STS_ID_SIZE 33
#define STS_MAX_AGE_MAX 31557600

enum sts_mode { STS_MODE_NONE, STS_MODE_TESTING, STS_MODE_ENFORCE };

struct sts_policy {
	enum sts_mode mode;
	uint64_t max_age;            /* seconds */
	struct keel_buffer patterns; /* the mx fields, each with a NUL */
};

/* records: each with a NUL. True if exactly one is of MTA-STS, and it has a valid id. */
bool sts_record_parse(const struct keel_buffer *records, char id[STS_ID_SIZE]);
/* Overwrites text. Returns NULL, and the caller frees policy->patterns; or the reason why the policy is invalid. */
const char *sts_policy_parse(char *text, struct sts_policy *policy);
/* Out of memory shows in policy->patterns.failed. */
void sts_policy_add_pattern(struct sts_policy *policy, const char *pattern);
bool sts_policy_allows(const struct sts_policy *policy, const char *host);

#endif
