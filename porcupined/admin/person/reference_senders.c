// SPDX-License-Identifier: GPL-2.0-or-later
/* The entries of sender lists that name one of the site's addresses. They are private, so no row reports them. */
#include <errno.h>

#include "porcupined/admin/person/reference_state.h"
#include "porcupined/mail/script/senders.h"
#include "porcupined/mail/value/kept.h"
#include "tools/lib/keel/cleanup.h"

struct rewrite {
	const struct references *references;
	int error;
};

/* Returns false if the entry cannot hold the address. */
static bool entry_move(struct sender_entry *entry, const char *address)
{
	if (!sender_text_is_valid(address))
		return false;
	if (!strcmp(entry->proof, query_name_domain(entry->name)))
		strcpy(entry->proof, query_name_domain(address));
	strcpy(entry->name, address);
	return true;
}

static bool list_rewrite(struct keel_buffer *list, void *arg)
{
	struct rewrite *rewrite = arg;
	bool is_changed = false;
	size_t n;
	struct sender_entry *entries = sender_list_get(list, &n);

	while (n--) {
		struct sender_entry moved = entries[n];
		struct reference reference;

		/* It only records that the user has written to the address, and the index leaves it out. */
		if (moved.is_recipient)
			continue;
		rewrite->error = reference_decide(rewrite->references, moved.name, &reference);
		if (rewrite->error)
			return false;
		if (reference.fate < REFERENCE_MOVED)
			continue;
		is_changed = true;
		if (reference.fate == REFERENCE_MOVED && entry_move(&moved, reference.moved) &&
		    !sender_list_find(list, &moved))
			entries[n] = moved;
		else
			sender_list_remove(list, &entries[n]);
	}
	return is_changed;
}

static int account_visit(struct rewrite *rewrite, const struct store_account *holder)
{
	struct reference own;
	int ret;

	if (kept_account_is_name(holder->address))
		return 0;
	ret = reference_decide(rewrite->references, holder->address, &own);
	/* The removal of the holder is conditional on its unchanged record. */
	if (ret || own.fate == REFERENCE_ENDED)
		return ret;
	ret = senders_change(rewrite->references->admin->mail, holder, list_rewrite, rewrite);
	return ret == -ESRCH ? 0 : ret;
}

int reference_senders_visit(struct references *references, const struct store_account *holder)
{
	struct rewrite rewrite = { .references = references };
	int ret;

	if (references->is_dry || references->spares_addresses)
		return 0;
	if (holder)
		ret = account_visit(&rewrite, holder);
	else
		ret = site_list_change(references->admin->mail, list_rewrite, &rewrite);
	/* A damaged list blocks no sender, and must not block a rename. */
	return ret && ret != -EBADMSG ? ret : rewrite.error;
}
