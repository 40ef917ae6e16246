// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/delivery/author.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/auth/address.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

#define TIMEOUT_MS 20000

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

enum mail_outcome author_search_start(struct author_search *search, struct mail *mail,
				      const struct store_account *account, const char *address)
{
	search->list = (struct mail_list){ .call = search->list.call,
					   .kind = MAIL_LIST_PROPERTY,
					   .account = account,
					   .key = QUEUE_GRANTS_KEY,
					   .each_property = grants_search,
					   .arg = search };
	search->granted = false;
	snprintf(search->address, sizeof(search->address), "%s", address);
	return mail_list(mail, &search->list);
}

int author_search_result(const struct author_search *search)
{
	const int error = search->list.call.error;

	return error && error != -ENOENT ? error : search->granted;
}

int author_verify(struct mail *mail, const struct store_account *account, const char *local, const char *domain)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve found = { .call.timeout_ms = TIMEOUT_MS, .local_part = local, .targets = &targets };
	struct author_search search = { .list.call.timeout_ms = TIMEOUT_MS };
	const int ret = address_lookup_key(local, domain, found.address);

	if (ret || !*found.address)
		return ret;
	if (!strcmp(found.address, account->address))
		return 1;
	if (mail_resolve(mail, &found) == MAIL_DONE && author_is_recipient(account, &found))
		return 1;
	if (found.call.error && found.call.error != -E2BIG)
		return found.call.error;
	author_search_start(&search, mail, account, found.address);
	return author_search_result(&search);
}
