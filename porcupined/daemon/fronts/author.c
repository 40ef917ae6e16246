// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/author.h"

#include <errno.h>
#include <string.h>

#include "porcupined/mail/property.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/share/share.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

#define TIMEOUT_MS 20000

static bool grants_have(const struct keel_buffer *lines, const char *name)
{
	const char *line = (const char *)lines->data, *end;

	for (size_t left = lines->len; left && (end = memchr(line, '\n', left)); line = end + 1) {
		const size_t len = (size_t)(end - line);

		if (len == strlen(name) && !memcmp(line, name, len))
			return true;
		left -= len + 1;
	}
	return false;
}

/* A grant follows a renamed account, and covers its former address while that leads only to it. 1, 0 or -errno. */
static int grants_have_former(struct mail *mail, const struct keel_buffer *lines, const char *address)
{
	struct share_party party;
	const int ret = share_party_find(mail, address, &party);

	if (ret)
		return ret == -ENOENT || ret == -E2BIG ? 0 : ret;
	return !party.group && grants_have(lines, party.address);
}

static int author_is_granted(struct mail *mail, const struct store_account *account, const char *address)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer lines = { 0 };
	const struct properties own = { .mail = mail, .account = account, .timeout_ms = TIMEOUT_MS };
	const char *domain = strrchr(address, '@');
	int ret = property_read(own, QUEUE_GRANTS_KEY, &lines, NULL);

	if (ret)
		return ret;
	if (domain && lines.len) {
		if (grants_have(&lines, address) || grants_have(&lines, domain))
			return 1;
		ret = grants_have_former(mail, &lines, address);
	}
	return ret ? ret : share_may_send_as(mail, account, address);
}

int author_verify(struct mail *mail, const struct rules *rules, const struct store_account *account, const char *local,
		  const char *domain)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve found = { .call.timeout_ms = TIMEOUT_MS, .local_part = local, .targets = &targets };
	const int ret = address_lookup_key(local, domain, found.address);

	if (ret || !*found.address)
		return ret;
	if (!strcmp(found.address, account->address))
		return 1;
	if (mail_resolve(mail, &found) == MAIL_DONE && author_is_recipient(rules, account, &found))
		return 1;
	if (found.call.error && found.call.error != -E2BIG)
		return found.call.error;
	return author_is_granted(mail, account, found.address);
}
