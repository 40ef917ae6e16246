// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <string.h>

#include "porcupined/mail/mail.h"
#include "tools/lib/keel/number.h"
#include "tools/porcupinectl/command.h"

int size_parse(const char *text, uint64_t *out)
{
	static const char units[] = "kMGT";
	const char *unit;
	uint64_t v;

	if (!strcmp(text, "default")) {
		*out = 0;
		return 0;
	}
	if (!strcmp(text, "unlimited"))
		text = "0";
	if (keel_number_read(&text, KEEL_DECIMAL, INT64_MAX, &v))
		return -EINVAL;
	if (*text) {
		unit = strchr(units, *text == 'K' ? 'k' : *text);
		if (!unit || text[1])
			return -EINVAL;
		for (const char *u = units; u <= unit; u++) {
			if (v > INT64_MAX / 1024)
				return -EINVAL;
			v *= 1024;
		}
	}
	*out = v ? v : MAIL_QUOTA_UNLIMITED;
	return 0;
}

int quota_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	uint64_t bytes;

	if (size_parse(text, &bytes))
		return usage_fail(error, "'%s' is not a size: use bytes, a suffix k, M, G or T, unlimited or default",
				  text);
	return json_object_set_new(request, member, json_integer((json_int_t)bytes)) ? -ENOMEM : 0;
}

const char *size_show(uint64_t octets, char out[24])
{
	static const char units[] = "KMGTPE";
	double v = (double)octets;
	int unit = -1;

	while (v >= 1024 && unit < 5) {
		v /= 1024;
		unit++;
	}
	if (unit < 0)
		snprintf(out, 24, "%llu B", (unsigned long long)octets);
	else
		snprintf(out, 24, "%.1f %ciB", v, units[unit]);
	return out;
}

const char *quota_show(uint64_t quota, char out[24])
{
	if (quota == MAIL_QUOTA_UNLIMITED)
		return "unlimited";
	return quota ? size_show(quota, out) : "default";
}
