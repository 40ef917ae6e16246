// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/delivery/author.h"

#include <errno.h>
#include <string.h>

#include "porcupined/auth/address.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/share/share.h"
#include "tools/lib/keel/cleanup.h"

#define TIMEOUT_MS 20000

struct author_search {
	const char *address;
	bool granted;
};

static int grants_search(const struct store_property *property, void *arg)
{
	struct author_search *search = arg;
	const char *domain = strrchr(search->address, '@');
	const char *line = property->value, *end;

	if (!domain)
		return 0;
	for (size_t left = property->len; left && (end = memchr(line, '\n', left)); line = end + 1) {
		const char *wanted = *line == '@' ? domain : search->address;
		const size_t len = (size_t)(end - line);

		search->granted |= len == strlen(wanted) && !memcmp(line, wanted, len);
		left -= len + 1;
	}
	return 0;
}

int author_is_granted(struct mail *mail, const struct store_account *account, const char *address)
{
	struct author_search search = { address };
	struct mail_list list = { .call.timeout_ms = TIMEOUT_MS,
				  .kind = MAIL_LIST_PROPERTY,
				  .account = account,
				  .key = QUEUE_GRANTS_KEY,
				  .each_property = grants_search,
				  .arg = &search };

	if (mail_list(mail, &list) != MAIL_DONE && list.call.error != -ENOENT)
		return list.call.error;
	if (search.granted)
		return 1;
	return share_may_send_as(mail, account, address);
}

int author_verify(struct mail *mail, const struct store_account *account, const char *local, const char *domain)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve found = { .call.timeout_ms = TIMEOUT_MS, .local_part = local, .targets = &targets };
	const int ret = address_lookup_key(local, domain, found.address);

	if (ret || !*found.address)
		return ret;
	if (!strcmp(found.address, account->address))
		return 1;
	if (mail_resolve(mail, &found) == MAIL_DONE && author_is_recipient(account, &found))
		return 1;
	if (found.call.error && found.call.error != -E2BIG)
		return found.call.error;
	return author_is_granted(mail, account, found.address);
}
