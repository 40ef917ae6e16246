// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/prefix.h"

#include <errno.h>
#include <idn2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unicase.h>

#include "porcupined/node/command/pasted.h"
#include "tools/lib/keel/cleanup.h"

#define ACE_PREFIX "xn--"

static bool text_begins(const char *text, const char *start)
{
	return !strncmp(text, start, strlen(start));
}

static char *text_fold(const char *text)
{
	return (char *)u8_casefold((const uint8_t *)text, strlen(text) + 1, NULL, UNINORM_NFKC, NULL, &(size_t){ 0 });
}

static int range_append(char range[ADDRESS_MAX], const char *text, size_t len)
{
	const size_t at = strlen(range);

	if (len >= ADDRESS_MAX - at)
		return -ENAMETOOLONG;
	memcpy(range + at, text, len);
	range[at + len] = '\0';
	return 0;
}

/* An A-label begins with the ASCII characters of its U-label, in order (RFC 3492 3.1); the others have no fixed place. */
static int label_parse(struct prefix *prefix, const char *label)
{
	KEEL_AUTO_FREE char *folded = text_fold(label);
	char *encoded = prefix->ranges[1];
	int ret;

	if (!folded)
		return -ENOMEM;
	if (strlen(folded) >= sizeof(prefix->label))
		return -ENAMETOOLONG;
	snprintf(prefix->label, sizeof(prefix->label), "%s", folded);
	prefix->label_at = strlen(prefix->ranges[0]);
	memcpy(encoded, prefix->ranges[0], ADDRESS_MAX);
	ret = range_append(encoded, ACE_PREFIX, strlen(ACE_PREFIX));
	for (const char *at = label; !ret && *at; at++)
		if ((uint8_t)*at < 0x80)
			ret = range_append(encoded, at, 1);
	/* The first range includes the second if the label is, for example, "x". */
	if (!ret && !text_begins(encoded + prefix->label_at, label))
		prefix->n_ranges = 2;
	return range_append(prefix->ranges[0], label, strlen(label));
}

static int domain_parse(struct prefix *prefix, const char *text)
{
	/* Not folded: IDNA2008 keeps the sharp s. */
	KEEL_AUTO_FREE char *lower =
		(char *)u8_tolower((const uint8_t *)text, strlen(text) + 1, NULL, UNINORM_NFKC, NULL, &(size_t){ 0 });
	char labels[256], *dot;
	int ret;

	if (!lower)
		return -ENOMEM;
	dot = strrchr(lower, '.');
	if (!dot)
		return label_parse(prefix, lower);
	*dot = '\0';
	ret = address_domain(lower, labels);
	if (!ret)
		ret = range_append(prefix->ranges[0], labels, strlen(labels));
	if (!ret)
		ret = range_append(prefix->ranges[0], ".", 1);
	if (ret)
		return ret;
	return label_parse(prefix, dot + 1);
}

static int address_prefix_parse(struct prefix *prefix, char *text)
{
	char *at = strrchr(text, '@'), *end;
	int ret;

	if (!*text)
		return 0;
	if (at == text)
		return address_domain(at + 1, prefix->domain);
	if (at)
		*at = '\0';
	/* The local-part is folded as that of a whole address is. */
	ret = address_canonical(text, "invalid", true, prefix->ranges[0]);
	if (ret)
		return ret;
	end = strrchr(prefix->ranges[0], '@');
	if (!at) {
		end[0] = '\0';
		return 0;
	}
	end[1] = '\0';
	return domain_parse(prefix, at + 1);
}

int prefix_parse(struct prefix *prefix, const char *text, bool of_domain)
{
	KEEL_AUTO_FREE char *copy = strdup(text);
	char *trimmed;
	int ret;

	*prefix = (struct prefix){ .n_ranges = 1 };
	if (!copy)
		return -ENOMEM;
	trimmed = pasted_address(copy);
	if (of_domain)
		ret = domain_parse(prefix, trimmed + (*trimmed == '@'));
	else
		ret = address_prefix_parse(prefix, trimmed);
	if (ret)
		prefix->n_ranges = 0;
	return ret == -ENOMEM ? ret : 0;
}

static bool label_matches(const struct prefix *prefix, const char *labels)
{
	KEEL_AUTO_FREE char *folded = NULL;
	char label[PREFIX_LABEL_SIZE], *decoded;

	snprintf(label, sizeof(label), "%.*s", (int)strcspn(labels, ". "), labels);
	if (idn2_to_unicode_8z8z(label, &decoded, 0) != IDN2_OK)
		return false;
	folded = text_fold(decoded);
	idn2_free(decoded);
	return folded && text_begins(folded, prefix->label);
}

static bool name_has_domain(const char *name, const char *domain)
{
	const char *at = strrchr(name, '@');

	return at && strcspn(at + 1, " ") == strlen(domain) && text_begins(at + 1, domain);
}

bool prefix_matches(const struct prefix *prefix, const char *name)
{
	if (!prefix->n_ranges)
		return false;
	if (*prefix->domain)
		return name_has_domain(name, prefix->domain);
	if (text_begins(name, prefix->ranges[0]))
		return true;
	if (prefix->n_ranges < 2 || !text_begins(name, prefix->ranges[1]))
		return false;
	return label_matches(prefix, name + prefix->label_at);
}
