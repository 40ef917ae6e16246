// SPDX-License-Identifier: GPL-2.0-or-later
/* The report after a stolen account has been secured. */
#include "porcupined/front/web/console/page.h"

/* The page that helps with each kind of check. */
static const struct {
	const char *kind;
	struct view_link link;
} helps[] = {
	{ "queue", { .label = "Queue", .href = "/queue?q=account:{address}", .verb = "queue.list" } },
	{ "alias", { .label = "Aliases", .href = "/aliases?q={address}" } },
	{ "second-factor", { .label = "Reset second factor", .href = ACCOUNT_HREF "&action=second-factor" } },
	{ "shares", { .label = "Shares", .href = "/accounts/shares?address={address}" } },
	{ "senders", { .label = "Senders", .href = "/accounts/senders?address={address}" } },
	{ "role", { .label = "History", .href = "/history" } },
	{ "mail", { .label = "Trace", .href = "/trace?q={address}", .verb = "trace" } },
};

/* The report cannot be loaded again, so a link must not replace it. */
static void help_append(struct visit *visit, const json_t *answer, const char *kind)
{
	for (size_t i = 0; i < KEEL_COUNT(helps); i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 };
		const struct view_link *link = &helps[i].link;

		if (!strcmp(helps[i].kind, kind) && view_is_offered(visit, link->verb))
			view_append(visit, " <a href='%s' target=_blank>%s</a>",
				    view_url(&url, visit, link->href, answer), link->label);
	}
}

void page_secure_report(struct visit *visit, const json_t *answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer warning = { 0 };
	const json_t *reason = json_object_get(answer, "reason"), *row;
	size_t i;

	if (reason)
		view_notice(visit, VIEW_WARNING,
			    view_expand(&warning, visit, "The account stays suspended. {text}", reason));
	if (view_holds(answer, "password")) {
		view_append(visit, "<h2>New password</h2>");
		page_secret_show(visit, view_text(answer, "password"));
		view_append(visit, "<p>Give it, or a reset link, to the owner by another route than this mailbox.</p>");
	}
	view_append(visit, "<section class=card><h2>Changes</h2><ul>");
	json_array_foreach(json_object_get(answer, "done"), i, row)
		view_append(visit, "<li>%s", view_text(row, "text"));
	view_append(visit, "</ul></section><section class=card><h2>To check with the owner</h2><ul>");
	json_array_foreach(json_object_get(answer, "checks"), i, row) {
		view_append(visit, "<li>%s", view_text(row, "text"));
		help_append(visit, answer, view_text(row, "kind"));
	}
	view_append(visit, "</ul></section>");
}
