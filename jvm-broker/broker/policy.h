/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is done to classes, as the settings say it. */
#ifndef JVM_BROKER_BROKER_POLICY_H
#define JVM_BROKER_BROKER_POLICY_H

#include "jvm-broker/broker/digest.h"
#include "jvm-broker/broker/domain.h"
#include "jvm-broker/broker/settings.h"
#include "jvm-broker/change/change.h"

struct policy {
	struct passes passes; /* without a universe */
	struct rewrite_limits limits;
	char package[REWRITE_PACKAGE_MAX + 1]; /* of the runtime: "dvm/" */
	char domain[REWRITE_DOMAIN_MAX + 1];   /* whose meter is called; "" = the common one */
	char jars[DOMAIN_JARS_SIZE];           /* of that domain */
	char *entry, *exit, *guard, *calls;    /* owned: what passes point into */
	uint8_t digest[DIGEST_SHA256_LEN];     /* of all that decides what becomes of a class */
};

/* 0, or -EINVAL with error, or -ENOMEM; then there is nothing to free. */
int policy_init(const struct broker_settings *s, struct policy *out, struct keel_buffer *error);
/* The same without limits, guards and hooks. */
int policy_init_exempt(const struct broker_settings *s, struct policy *out, struct keel_buffer *error);
/* The same with the meter and the limits of one domain. */
int policy_init_domain(const struct broker_settings *s, const struct domain_limits *limits, struct policy *out,
		       struct keel_buffer *error);
void policy_free(struct policy *p);
/* The list as one text with commas between, for the caller to free; NULL: out of memory. */
char *policy_join(char *const *list);
/* Do classes that were changed call the runtime? */
bool policy_needs_runtime(const struct policy *p);
/* Appends what the policy does, as lines for people. */
void policy_describe(const struct broker_settings *s, struct keel_buffer *out);

#endif
