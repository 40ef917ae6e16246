// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/link/download.h"

#include <string.h>

/* The file of policies has a line for each. */
static bool patterns_are_valid(const struct keel_buffer *patterns)
{
	return !patterns->len || (!patterns->data[patterns->len - 1] && !memchr(patterns->data, '\n', patterns->len));
}

void link_code_download(struct codec *c, struct download_result *result)
{
	struct sts_policy *policy = &result->policy;

	codec_optional_text(c, &result->error);
	if (result->error)
		return;
	codec_text(c, &result->text);
	codec_optional_text(c, &result->invalid);
	if (result->invalid)
		return;
	CODEC_NUMBER(c, policy->mode, STS_MODE_ENFORCE);
	CODEC_NUMBER(c, policy->max_age, STS_MAX_AGE_MAX);
	codec_buffer(c, &policy->patterns);
	codec_require(c, patterns_are_valid(&policy->patterns));
}
