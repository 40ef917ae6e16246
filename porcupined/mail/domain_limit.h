/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The limits of a domain. Each domain's are a stored setting of the cluster, with four numbers as its value. No I/O. */
#ifndef PORCUPINED_MAIL_DOMAIN_LIMIT_H
#define PORCUPINED_MAIL_DOMAIN_LIMIT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define DOMAIN_LIMIT_PREFIX "domain.limit." /* and the canonical domain */
#define DOMAIN_LIMIT_NAME_SIZE 120
#define DOMAIN_LIMIT_VALUE_SIZE 96

/* The order is part of the format. */
enum domain_bound { DOMAIN_ACCOUNTS, DOMAIN_STORAGE, DOMAIN_PER_HOUR, DOMAIN_PER_DAY, DOMAIN_BOUNDS };

struct domain_limit {
	uint64_t bounds[DOMAIN_BOUNDS]; /* 0 is unlimited */
};

bool domain_limit_is_name(const char *name);
/* Returns false if the domain is too long. */
bool domain_limit_name(const char *domain, char out[DOMAIN_LIMIT_NAME_SIZE]);
/* Returns false if the value is invalid. */
bool domain_limit_parse(const char *value, struct domain_limit *out);
void domain_limit_format(const struct domain_limit *limit, char out[DOMAIN_LIMIT_VALUE_SIZE]);

/* stored, which may be NULL, has the stored settings. Inline, so that the rest of mail/ links without Jansson. */
static inline struct domain_limit domain_limit_find(const json_t *stored, const char *domain)
{
	char name[DOMAIN_LIMIT_NAME_SIZE];
	const char *value = domain_limit_name(domain, name) ? json_string_value(json_object_get(stored, name)) : NULL;
	struct domain_limit limit;

	return value && domain_limit_parse(value, &limit) ? limit : (struct domain_limit){ { 0 } };
}

#endif
