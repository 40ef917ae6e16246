// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/queue/domains.h"

#include <string.h>
#include <strings.h>

#define SEPARATORS " ,\t"

/* Moves *at to the next domain, and returns its length; 0 at the end. */
static size_t domain_next(const char **at)
{
	*at += strspn(*at, SEPARATORS);
	return strcspn(*at, SEPARATORS);
}

static bool domain_is(const char *at, size_t len, const char *domain)
{
	return strlen(domain) == len && !strncasecmp(at, domain, len);
}

bool queue_domains_contain(const char *list, const char *domain)
{
	for (size_t len; (len = domain_next(&list)); list += len)
		if (domain_is(list, len, domain))
			return true;
	return false;
}

void queue_domains_remove(const char *list, const char *domain, struct keel_buffer *out)
{
	for (size_t len; (len = domain_next(&list)); list += len) {
		if (domain_is(list, len, domain))
			continue;
		if (out->len)
			keel_buffer_putc(out, ' ');
		keel_buffer_append(out, list, len);
	}
}
