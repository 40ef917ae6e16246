// SPDX-License-Identifier: GPL-2.0-or-later
/* The sender lists of the site and of an account. */
#include "porcupined/front/web/view/senders.h"

#include "porcupined/front/web/console/page.h"

static const struct view_form site_forms[] = {
	SENDER_FORMS("senders", sender_block_prepare, sender_allow_prepare, NULL, ),
	{ 0 },
};

static void site_show(struct visit *visit, json_t *request)
{
	json_auto_t *answer = NULL;

	view_append(visit, "<p>These entries apply to all accounts. A block overrides the users' own lists.</p>");
	answer = view_query(visit, request);
	senders_view(visit, site_forms, answer);
}

const struct page site_senders_page = {
	.title = "Senders", .verb = "senders.list", .forms = site_forms, .show = site_show
};

static const struct view_form own_forms[] = {
	SENDER_FORMS("user.senders", sender_block_prepare, sender_allow_prepare, NULL, ADDRESS_KEY, ),
	{ 0 },
};

static void account_show(struct visit *visit, json_t *request)
{
	json_auto_t *answer = view_query(visit, request);

	senders_view(visit, own_forms, answer);
}

const struct page account_senders_page = { .title = "{address}",
					   .verb = "user.senders.list",
					   .key = "address",
					   .tabs = account_tabs,
					   .forms = own_forms,
					   .show = account_show };
