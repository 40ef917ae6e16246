// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/script/routing_watch.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"

static _Thread_local struct routing_watch *current;

void routing_watch_start(struct routing_watch *watch, const char *site_account)
{
	assert(!current);
	*watch = (struct routing_watch){ .site_account = site_account };
	current = watch;
}

void routing_watch_stop(void)
{
	assert(current);
	current = NULL;
}

void routing_watch_exit(struct routing_watch *watch)
{
	assert(watch != current);
	while (watch->changes) {
		struct routing_change *change = watch->changes;

		watch->changes = change->next;
		routing_change_free(&change);
	}
}

int routing_change_alloc(struct routing_change **out, struct mail *mail, const struct store_account *before,
			 const struct store_account *after, const struct store_property_edit *edits, size_t n_edits)
{
	KEEL_CLEANUP(routing_change_free) struct routing_change *change = NULL;
	int ret;

	*out = NULL;
	if (!current || !((before->flags | after->flags) & STORE_ACCOUNT_SCRIPTED))
		return 0;
	change = calloc(1, sizeof(*change));
	if (!change)
		return -ENOMEM;
	change->account = *after;
	ret = routing_load(&change->before, mail, before, current->site_account);
	if (!ret)
		ret = routing_load_edited(&change->after, mail, after, current->site_account, edits, n_edits);
	if (!ret)
		*out = keel_take(change);
	return ret;
}

void routing_change_record(struct routing_change **change)
{
	struct routing_change *later = keel_take(*change), **at;

	if (!later)
		return;
	at = &current->changes;
	while (*at && memcmp(&(*at)->account.id, &later->account.id, sizeof(later->account.id)) != 0)
		at = &(*at)->next;
	/* The steps of one command, such as an import, are one change. */
	if (*at) {
		routing_exit(&later->before);
		later->before = (*at)->before;
		later->next = (*at)->next;
		routing_exit(&(*at)->after);
		free(*at);
	}
	*at = later;
}

void routing_change_free(struct routing_change **change)
{
	if (!*change)
		return;
	routing_exit(&(*change)->before);
	routing_exit(&(*change)->after);
	free(keel_take(*change));
}
