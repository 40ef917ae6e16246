/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sizes as people write them in settings, commands, forms and imported files. Pure. */
#ifndef KEEL_SIZE_H
#define KEEL_SIZE_H

#include <string.h>
#include <strings.h>

#include "tools/lib/keel/number.h"

#define KEEL_SIZE_UNITS "BKMGT" /* each is 1024 times the one before */
#define KEEL_SIZE_NO_UNIT '\0'

/* Spreadsheets put a no-break space before a unit. */
static inline const char *keel_size_skip_spaces(const char *text)
{
	while (*text == ' ' || !strncmp(text, "\xc2\xa0", 2))
		text += *text == ' ' ? 1 : 2;
	return text;
}

/* Reads all that follows the number. Returns the unit's power of two, or -EINVAL. */
static inline int keel_size_read_unit(const char *text, char unit)
{
	static const char units[] = KEEL_SIZE_UNITS;
	const char *known;

	text = keel_size_skip_spaces(text);
	if (*text)
		unit = *text++;
	if (unit >= 'a' && unit <= 'z')
		unit = (char)(unit - 'a' + 'A');
	known = unit ? strchr(units, unit) : NULL;
	if (!strncasecmp(text, "iB", 2))
		text += 2;
	else if (!strncasecmp(text, "B", 1))
		text++;
	if (!known || *keel_size_skip_spaces(text))
		return -EINVAL;
	return 10 * (int)(known - units);
}

/*
 * Reads a size such as "4096", "500M", "5 GB" or "1,5 GiB" as bytes, rounded down. A number without a unit gets 'unit',
 * which is a letter of KEEL_SIZE_UNITS, or is refused for KEEL_SIZE_NO_UNIT. Returns 0, -EINVAL, or -ERANGE above
 * INT64_MAX.
 */
static inline int keel_size_parse(const char *text, char unit, uint64_t *out)
{
	uint64_t whole, fraction = 0;
	bool has_fraction;
	size_t decimals = 0;
	int ret, shift;

	text = keel_size_skip_spaces(text);
	ret = keel_number_read(&text, KEEL_DECIMAL, INT64_MAX, &whole);
	if (ret)
		return ret;
	if (*text == '.' || *text == ',')
		decimals = strspn(++text, "0123456789");
	/* "1,500" may be a thousand times "1.500", so neither is a number. */
	if (decimals == 3)
		return -EINVAL;
	shift = keel_size_read_unit(text + decimals, unit);
	if (shift < 0)
		return shift;
	if (whole > (uint64_t)INT64_MAX >> shift)
		return -ERANGE;
	has_fraction = strspn(text, "0") < decimals;
	while (decimals)
		fraction = (fraction + ((uint64_t)(text[--decimals] - '0') << shift)) / 10;
	/* "1.5" lacks its unit, and "0.0001k" must not become the 0 that stands for no limit. */
	if (has_fraction && (!shift || whole + fraction == 0))
		return -EINVAL;
	*out = (whole << shift) + fraction;
	return 0;
}

#endif
