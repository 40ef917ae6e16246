// SPDX-License-Identifier: GPL-2.0-or-later
/* Looks a message up in the sender lists of its recipients. */
#include <errno.h>

#include "porcupined/filter/junk/sender.h"
#include "porcupined/front/delivery/filter_owner.h"
#include "porcupined/mail/value/senders.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define LOAD_TIMEOUT_MS 10000 /* outlasts an election */

struct lookup {
	struct filter *filter;
	uint8_t digests[SENDER_KINDS][SENDER_DIGEST_SIZE]; /* zero without such a key */
	uint8_t exemption[SENDER_DIGEST_SIZE];             /* zero unless the message is doubted */
	bool is_unproven;                                  /* the author, by any domain */
	bool has_failed;                                   /* a load, so that further ones could take as long */
};

static int index_take(const struct store_property *property, void *index)
{
	keel_buffer_clear(index);
	return keel_buffer_append(index, property->value, property->len);
}

/* Returns NULL after a failure. A list only selects the mailbox, so mail does not wait for a home that is down. */
static struct cached_script *index_load(struct lookup *lookup, const struct envelope_target *target)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer index = { 0 };
	const struct store_account account = { .id = target->account, .bucket = target->bucket };
	struct mail_list list = { .call.timeout_ms = LOAD_TIMEOUT_MS,
				  .kind = MAIL_LIST_PROPERTY,
				  .account = &account,
				  .key = SENDERS_INDEX_KEY,
				  .each_property = index_take,
				  .arg = &index };
	struct node *node = lookup->filter->node;

	if (mail_list(node->mail, &list) == MAIL_DONE || list.call.error == -ENOENT)
		return script_cache_add_senders(node->scripts, &target->account, target->revision, &index);
	lookup->has_failed = true;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot read a sender list", "account",
			 envelope_text(lookup->filter->envelope, target->address), "why", strerror(-list.call.error),
			 NULL);
	return NULL;
}

static enum envelope_listing listing_find(const struct lookup *lookup, const struct keel_buffer *index)
{
	const enum sender_state author = sender_index_find(index, lookup->digests[SENDER_AUTHOR]);
	const bool has_list = sender_index_find(index, lookup->digests[SENDER_LIST]) == SENDER_ALLOWED;
	const bool is_excused = sender_index_find(index, lookup->digests[SENDER_FORWARDER]) == SENDER_ALLOWED;

	/* Without a proof, only the text tells an address's owner from the forger whom the user has blocked. */
	if (author == SENDER_BLOCKED && lookup->is_unproven && lookup->filter->message->looks_wanted)
		return ENVELOPE_UNLISTED;
	if (author == SENDER_BLOCKED)
		return ENVELOPE_BLOCKED;
	if (author == SENDER_ALLOWED)
		return ENVELOPE_ALLOWED;
	if (has_list && (is_excused || !lookup->filter->message->is_forged))
		return ENVELOPE_ALLOWED;
	if (author == SENDER_UNLISTED && sender_index_find(index, lookup->exemption) == SENDER_ALLOWED)
		return ENVELOPE_RESCUED;
	return is_excused ? ENVELOPE_EXCUSED : ENVELOPE_UNLISTED;
}

int filter_senders_apply(struct filter *filter)
{
	struct lookup lookup = { .filter = filter };
	struct sender sender;
	size_t n;
	struct envelope_target *rows = envelope_targets(filter->envelope, &n);

	if (!sender_read(&sender, filter->message->sender, filter->header.data, filter->header.len))
		return 0;
	lookup.is_unproven = !*sender.keys[SENDER_AUTHOR].proof;
	for (size_t kind = 0; kind < SENDER_KINDS; kind++)
		if (*sender.keys[kind].name)
			sender_entry_digest(&sender.keys[kind], lookup.digests[kind]);
	if (filter->message->is_doubted) {
		const struct sender_entry key = sender_exemption_key(&sender);

		sender_entry_digest(&key, lookup.exemption);
	}
	for (size_t i = 0; i < n; i++) {
		KEEL_CLEANUP(cached_script_put) struct cached_script *cached = NULL;

		if (!rows[i].has_senders || rows[i].repeated)
			continue;
		cached = script_cache_get_senders(filter->node->scripts, &rows[i].account, rows[i].revision);
		if (!cached && filter->nowait)
			return FILTER_WOULD_BLOCK;
		if (!cached && !lookup.has_failed)
			cached = index_load(&lookup, &rows[i]);
		if (cached)
			rows[i].listing = listing_find(&lookup, &cached->senders);
	}
	return 0;
}
