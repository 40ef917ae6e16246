// SPDX-License-Identifier: GPL-2.0-or-later
/* Request and output of the command user limit. */
#include <errno.h>
#include <strings.h>

#include "porcupined/mail/queue/limit.h"
#include "porcupined/node/hazard.h"
#include "tools/lib/keel/number.h"
#include "tools/porcupinectl/command.h"

int account_limit_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	uint64_t number = 0;

	if (!strcasecmp(text, "default"))
		return json_object_set_new(request, member, json_null()) ? -ENOMEM : 0;
	if (strcasecmp(text, "unlimited") != 0 && keel_number_parse(text, KEEL_DECIMAL, QUEUE_LIMIT_MAX, &number)) {
		keel_buffer_printf(error, "'%s' is not a limit: use a number up to %d, unlimited or default", text,
				   QUEUE_LIMIT_MAX);
		return -EINVAL;
	}
	return json_object_set_new(request, member, json_integer((json_int_t)number)) ? -ENOMEM : 0;
}

static void period_show(const json_t *value, const char *period, FILE *out)
{
	fprintf(out, "outside recipients per %s: ", period);
	if (!json_is_integer(value))
		fprintf(out, "default (limits.outside_recipients_per_%s)\n", period);
	else if (!json_integer_value(value))
		fputs("unlimited\n", out);
	else
		fprintf(out, "%lld\n", (long long)json_integer_value(value));
}

int limit_show(json_t *answer, FILE *out)
{
	period_show(json_object_get(answer, "per_hour"), "hour", out);
	period_show(json_object_get(answer, "per_day"), "day", out);
	return 0;
}

int domain_limit_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	uint64_t number = 0;

	if (strcasecmp(text, "unlimited") != 0 && keel_number_parse(text, KEEL_DECIMAL, QUEUE_LIMIT_MAX, &number))
		return usage_fail(error, "'%s' is not a limit: use a number up to %d, or unlimited", text,
				  QUEUE_LIMIT_MAX);
	return json_object_set_new(request, member, json_integer((json_int_t)number)) ? -ENOMEM : 0;
}

int storage_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	uint64_t bytes;

	if (hazard_quota_lacks_unit(text))
		return usage_fail(error, HAZARD_QUOTA_UNIT_FORMAT, text);
	if (quota_parse(text, &bytes) || !bytes)
		return usage_fail(error, "'%s' is not a size: use one such as 500G, or unlimited", text);
	if (bytes == INT64_MAX)
		bytes = 0;
	return json_object_set_new(request, member, json_integer((json_int_t)bytes)) ? -ENOMEM : 0;
}

int limit_show_domain(json_t *answer, FILE *out)
{
	const json_int_t accounts = json_integer_value(json_object_get(answer, "accounts"));
	const uint64_t storage = (uint64_t)json_integer_value(json_object_get(answer, "storage"));
	const uint64_t used = (uint64_t)json_integer_value(json_object_get(answer, "storage_used"));
	char text[24] = "unlimited", sum[24];

	if (accounts)
		snprintf(text, sizeof(text), "%lld", accounts);
	fprintf(out, "accounts: %lld of %s\n", json_integer_value(json_object_get(answer, "accounts_used")), text);
	fprintf(out, "sum of quotas: %s of %s\n", size_show(used, sum),
		storage ? size_show(storage, text) : "unlimited");
	limit_show(answer, out);
	settings_show_warnings(answer, out);
	return 0;
}
