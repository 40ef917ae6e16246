// SPDX-License-Identifier: GPL-2.0-or-later
/* Applies queue.held_domains to the items. It is no flag in the store, so it needs no write for each message. */
#include <search.h>
#include <string.h>

#include "porcupined/mail/queue/domains.h"
#include "porcupined/queue/dispatch.h"

struct review {
	const struct rules *before, *after;
};

bool holds_cover(const struct rules *rules, const struct item *item)
{
	const char *at = strrchr(item->recipient, '@');

	if (!at || queue_flags_job(item->message.flags) || queue_flags_notice(item->message.flags))
		return false;
	return queue_domains_contain(rules->queue.held_domains, at + 1);
}

static void item_review(const void *node, VISIT visit, void *arg)
{
	const struct review *review = arg;
	struct item *item = *(struct item *const *)node;
	bool held;

	if (visit != postorder && visit != leaf)
		return;
	held = holds_cover(review->after, item);
	if (held == holds_cover(review->before, item))
		return;
	item->domain_held = held;
	if (!item->busy)
		dispatch_release(item, item->due);
}

void holds_review(struct outbound *o, const struct rules *rules)
{
	if (!strcmp(o->rules->queue.held_domains, rules->queue.held_domains))
		return;
	twalk_r(o->items, item_review, &(struct review){ o->rules, rules });
	dispatch_soon(o);
}
