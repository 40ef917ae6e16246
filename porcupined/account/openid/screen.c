// SPDX-License-Identifier: GPL-2.0-or-later
/* Has a front read a token that no known key has signed. Its word can only refuse the token. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/account/openid/provider.h"
#include "porcupined/node/confined_task.h"
#include "porcupined/node/token_screen.h"
#include "tools/lib/keel/cleanup.h"

/* An opaque token is all secret, so the front gets nothing of it. In base64, a JSON object begins with 'e'. */
static char *token_redact(const char *token)
{
	const char *first = strchr(token, '.'), *second = first ? strchr(first + 1, '.') : NULL;
	const bool has_three_parts = second && !strchr(second + 1, '.');

	return strndup(token, *token == 'e' && has_three_parts ? (size_t)(second + 1 - token) : 0);
}

void oauth_check_screen(struct oauth_provider *provider, struct oauth_check *check)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer issuer = { 0 };
	KEEL_AUTO_FREE char *token = token_redact(check->token);
	struct token_screen screen = { *check->config, token, .now = (uint64_t)time(NULL) };
	struct confined_task task = { CONFINED_TOKEN };
	struct codec c = codec_writer(&task.request);

	/* Also if the front fails: the provider's newest keys decide. */
	check->verdict = OAUTH_NEEDS_PROVIDER;
	if (!token)
		return;
	if (oauth_provider_access_issuer(provider, check->config, &issuer))
		screen.access_issuer = keel_buffer_text(&issuer);
	token_screen_code(&c, &screen);
	if (!confined_task_run(&task) && task.reply.len)
		oauth_check_fail(check, OAUTH_INVALID, "%s", keel_buffer_text(&task.reply) ?: "out of memory");
	keel_buffer_free(&task.request);
	keel_buffer_free(&task.reply);
}
