// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/retention_settings.h"

#include <errno.h>
#include <string.h>

/* Mail must not expire within a minute because 30 was meant as days, or 1m as a month. */
bool retention_settings_parse(const char *text, uint64_t *seconds)
{
	static const struct keel_setting row = { "retention", KEEL_SETTING_SECONDS, .max = 36500ull * 86400 };

	*seconds = 0;
	if (!*text || !strcmp(text, "0"))
		return true;
	return strchr("dhs", text[strlen(text) - 1]) && !keel_setting_parse(&row, seconds, text, NULL);
}

static int retention_check(const char *name, const char *text, struct keel_buffer *error)
{
	uint64_t seconds;

	if (retention_settings_parse(text, &seconds))
		return 0;
	keel_buffer_printf(error, "%s: \"%s\" is not a time of at most 36500 days with the unit d, h or s, such as 30d",
			   name, text);
	return -EINVAL;
}

int retention_settings_check(const struct node_settings *s, struct keel_buffer *error)
{
	int ret = retention_check("retention.trash", s->retention_trash, error);

	if (!ret)
		ret = retention_check("retention.junk", s->retention_junk, error);
	if (!ret)
		ret = retention_check("store.scrub_period", s->scrub_period, error);
	if (!ret)
		ret = retention_check("history.period", s->history_period, error);
	return ret ? ret : retention_check("undelete.period", s->undelete_period, error);
}
