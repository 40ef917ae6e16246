// SPDX-License-Identifier: GPL-2.0-or-later
/* Looks a message up in the sender lists of the site and of its recipients. */
#include <errno.h>

#include "porcupined/filter/junk/sender.h"
#include "porcupined/filter/junk/sender_typed.h"
#include "porcupined/front/delivery/filter_owner.h"
#include "porcupined/mail/value/senders.h"
#include "porcupined/node/site_senders.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define LOAD_TIMEOUT_MS 10000 /* outlasts an election */

struct lookup {
	struct filter *filter;
	uint8_t digests[SENDER_LEARNED_KINDS][SENDER_DIGEST_SIZE]; /* zero without such a key */
	uint8_t exemption[SENDER_DIGEST_SIZE];                     /* zero unless the message is doubted */
	struct keel_buffer typed_keys;
	enum sender_state site; /* the state in the site's list */
	bool is_unproven;       /* the author, by any domain */
	bool has_failed;        /* a load, so that further ones could take as long */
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

static bool block_applies(const struct lookup *lookup, enum sender_state block)
{
	const struct envelope_message *message = lookup->filter->message;

	/* One move may have been a slip, so it needs the model's consent. */
	if (block == SENDER_SOFT_BLOCK)
		return message->is_scored && !message->looks_wanted;
	/* Without a proof, only the text tells an address's owner from the forger whom the user has blocked. */
	return !lookup->is_unproven || !message->looks_wanted;
}

static enum envelope_listing listing_find(const struct lookup *lookup, const struct keel_buffer *index)
{
	const enum sender_state typed = sender_typed_find(&lookup->typed_keys, index);
	const enum sender_state author = sender_index_find(index, lookup->digests[SENDER_AUTHOR]);
	const bool has_list = sender_index_find(index, lookup->digests[SENDER_LIST]) == SENDER_ALLOWED;
	const bool is_excused = sender_index_find(index, lookup->digests[SENDER_FORWARDER]) == SENDER_ALLOWED;

	if (typed != SENDER_UNLISTED)
		return typed == SENDER_ALLOWED ? ENVELOPE_ALLOWED : ENVELOPE_BLOCKED;
	if (author == SENDER_SOFT_BLOCK && lookup->site == SENDER_ALLOWED)
		return ENVELOPE_UNLISTED;
	if (author >= SENDER_SOFT_BLOCK && block_applies(lookup, author))
		return ENVELOPE_BLOCKED;
	if (author == SENDER_ALLOWED)
		return ENVELOPE_ALLOWED;
	if (has_list && (is_excused || !lookup->filter->message->is_forged))
		return ENVELOPE_ALLOWED;
	if (author == SENDER_UNLISTED && sender_index_find(index, lookup->exemption) == SENDER_ALLOWED)
		return ENVELOPE_RESCUED;
	return is_excused ? ENVELOPE_EXCUSED : ENVELOPE_UNLISTED;
}

static int lookup_init(struct lookup *lookup)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer site = { 0 };
	const struct keel_buffer *header = &lookup->filter->header;
	const char *return_path = lookup->filter->message->sender;
	struct sender sender = { 0 };
	int ret;

	if (sender_read(&sender, return_path, header->data, header->len))
		lookup->is_unproven = !*sender.keys[SENDER_AUTHOR].proof;
	for (size_t kind = 0; kind < SENDER_LEARNED_KINDS; kind++)
		if (*sender.keys[kind].name)
			sender_entry_digest(&sender.keys[kind], lookup->digests[kind]);
	if (lookup->filter->message->is_doubted) {
		const struct sender_entry key = sender_exemption_key(&sender);

		sender_entry_digest(&key, lookup->exemption);
	}
	ret = sender_typed_keys_read(&lookup->typed_keys, return_path, header->data, header->len, sender.is_proven);
	if (!ret)
		ret = site_senders_get(&site);
	lookup->site = sender_typed_find(&lookup->typed_keys, &site);
	return ret;
}

static void lookup_exit(struct lookup *lookup)
{
	keel_buffer_free(&lookup->typed_keys);
}

static int account_list_apply(struct lookup *lookup, struct envelope_target *target)
{
	KEEL_CLEANUP(cached_script_put)
	struct cached_script *cached =
		script_cache_get_senders(lookup->filter->node->scripts, &target->account, target->revision);

	if (!cached && lookup->filter->nowait)
		return FILTER_WOULD_BLOCK;
	if (!cached && !lookup->has_failed)
		cached = index_load(lookup, target);
	if (cached)
		target->listing = listing_find(lookup, &cached->senders);
	return 0;
}

/* The site's block overrides every account, whose user may have answered the fraud. Its allowance yields to a block. */
static void site_list_apply(const struct lookup *lookup, struct envelope_target *target)
{
	if (lookup->site == SENDER_UNLISTED || target->listing == ENVELOPE_BLOCKED)
		return;
	target->listing = lookup->site == SENDER_ALLOWED ? ENVELOPE_ALLOWED : ENVELOPE_BLOCKED;
	target->is_listed_by_site = true;
}

int filter_senders_apply(struct filter *filter)
{
	KEEL_CLEANUP(lookup_exit) struct lookup lookup = { .filter = filter };
	size_t n;
	struct envelope_target *rows = envelope_targets(filter->envelope, &n);
	int ret = lookup_init(&lookup);

	for (size_t i = 0; !ret && i < n; i++) {
		if (rows[i].has_senders && !rows[i].repeated)
			ret = account_list_apply(&lookup, &rows[i]);
		if (!ret && (rows[i].kind == ENVELOPE_ACCOUNT || rows[i].kind == ENVELOPE_FORWARD))
			site_list_apply(&lookup, &rows[i]);
	}
	return ret;
}
