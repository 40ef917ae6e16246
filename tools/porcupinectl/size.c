// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <string.h>

#include "porcupined/mail/mail.h"
#include "porcupined/node/hazard.h"
#include "tools/lib/keel/size.h"
#include "tools/porcupinectl/command.h"

int quota_parse(const char *text, uint64_t *out)
{
	uint64_t bytes = 0;

	if (!strcasecmp(text, "default")) {
		*out = 0;
		return 0;
	}
	if (strcasecmp(text, "unlimited") != 0 && keel_size_parse(text, 'B', &bytes))
		return -EINVAL;
	*out = bytes ? bytes : MAIL_QUOTA_UNLIMITED;
	return 0;
}

int quota_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	uint64_t bytes;

	if (hazard_quota_lacks_unit(text))
		return usage_fail(error, HAZARD_QUOTA_UNIT_FORMAT, text);
	if (quota_parse(text, &bytes))
		return usage_fail(error, "'%s' is not a size: use one such as 500M or 1.5G, unlimited or default",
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
