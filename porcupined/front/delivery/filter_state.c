// SPDX-License-Identifier: GPL-2.0-or-later
/* What a script's run reads from and writes to its owner's home. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/front/delivery/filter_owner.h"
#include "porcupined/mail/script/script.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define DAY_SECONDS 86400

struct property {
	struct keel_buffer value;
	uint64_t lsn;
};

struct active {
	struct keel_buffer script, presets[PRESET_KINDS];
	bool found;
};

struct remembered {
	size_t target;
	char key[OWNER_KEY_SIZE];
	uint64_t expires;
};

int owner_fail(struct owner *owner, unsigned line, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(owner->error.text, sizeof(owner->error.text), format, arguments);
	va_end(arguments);
	owner->error.line = line;
	return OWNER_FAILED;
}

/* ---- reading ---- */

static int owner_list(const struct owner *owner, struct mail_list *list)
{
	if (owner->filter->nowait)
		return FILTER_WOULD_BLOCK;
	list->call.timeout_ms = OWNER_TIMEOUT_MS;
	list->account = &owner->account;
	mail_list(owner->filter->node->mail, list);
	return list->call.error;
}

static void property_exit(struct property *property)
{
	keel_buffer_free(&property->value);
}

static int property_take(const struct store_property *found, void *arg)
{
	struct property *property = arg;

	property->lsn = found->lsn;
	keel_buffer_clear(&property->value);
	keel_buffer_append(&property->value, found->value, found->len);
	return property->value.failed || !keel_buffer_text(&property->value) ? -ENOMEM : 0;
}

static int property_read(const struct owner *owner, const char *key, struct property *out)
{
	struct mail_list list = { .kind = MAIL_LIST_PROPERTY, .key = key, .each_property = property_take, .arg = out };

	return owner_list(owner, &list);
}

/* Returns 1, 0 or -errno. */
static int property_exists(const struct owner *owner, const char *key)
{
	KEEL_CLEANUP(property_exit) struct property property = { 0 };
	const int ret = property_read(owner, key, &property);

	return !ret ? 1 : ret == -ENOENT ? 0 : ret;
}

static void active_exit(struct active *active)
{
	keel_buffer_free(&active->script);
	for (size_t i = 0; i < PRESET_KINDS; i++)
		keel_buffer_free(&active->presets[i]);
}

static int active_take(const struct store_property *property, void *arg)
{
	const enum preset_kind kind = preset_kind_find(property->key);
	struct active *active = arg;
	struct keel_buffer *value = kind < PRESET_KINDS ? &active->presets[kind] : &active->script;

	if (kind == PRESET_KINDS && strcmp(property->key, SCRIPT_KEY_ACTIVE) != 0)
		return 0;
	active->found = true;
	keel_buffer_clear(value);
	return keel_buffer_append(value, property->value, property->len);
}

/* The values may be of a later revision than the target's. No look-up returns the earlier one again. */
int owner_script_load(struct owner *owner)
{
	KEEL_CLEANUP(active_exit) struct active active = { 0 };
	struct mail_list list = {
		.kind = MAIL_LIST_PROPERTIES, .key = SCRIPT_KEY_ACTIVE, .each_property = active_take, .arg = &active
	};
	struct script_cache *cache = owner->filter->node->scripts;
	const struct envelope_target *target = owner->target;
	int ret;

	owner->script = script_cache_get(cache, &target->account, target->revision);
	if (owner->script)
		return 0;
	ret = owner_list(owner, &list);
	if (ret || !active.found)
		return ret == -ENOENT ? 0 : ret;
	owner->script = script_cache_add(cache, &target->account, target->revision, keel_buffer_text(&active.script),
					 active.script.len, active.presets);
	return owner->script ? 0 : -ENOMEM;
}

void owner_key_name(const uint8_t key[SIEVE_KEY_SIZE], char out[OWNER_KEY_SIZE])
{
	out += sprintf(out, "sieve/key/");
	keel_hex_encode(key, SIEVE_KEY_SIZE, out);
}

int owner_key_exists(void *arg, const uint8_t key[SIEVE_KEY_SIZE])
{
	char name[OWNER_KEY_SIZE];

	owner_key_name(key, name);
	return property_exists(arg, name);
}

static int mailbox_note(const struct store_mailbox *mailbox, void *names)
{
	return keel_buffer_append(names, mailbox->name, strlen(mailbox->name) + 1);
}

/* One call serves all tests of a run. */
int owner_mailbox_exists(void *arg, const char *name)
{
	struct owner *owner = arg;
	struct keel_buffer *names = &owner->mailboxes;
	struct mail_list list = { .kind = MAIL_LIST_MAILBOXES, .each_mailbox = mailbox_note, .arg = names };
	int ret;

	if (!strcasecmp(name, "INBOX"))
		return 1;
	ret = names->len ? 0 : owner_list(owner, &list);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return owner_mailbox_find(owner, name) != NULL;
}

/* ---- writing ---- */

static int account_update(struct node *node, const struct store_account *account, struct mail_submit update)
{
	update.call.timeout_ms = OWNER_TIMEOUT_MS;
	update.command = MAIL_UPDATE;
	update.account = account;
	/* Other messages' scripts need not wait for this commit. */
	keel_worker_wait_begin();
	mail_submit(node->mail, &update);
	keel_worker_wait_end();
	return update.call.error;
}

int owner_remember(struct owner *owner, const struct sieve_action *action)
{
	size_t n;
	struct remembered row = { .target = (size_t)(owner->target - envelope_targets(owner->filter->envelope, &n)),
				  .expires = owner->input.now + action->seconds };

	owner_key_name(action->key, row.key);
	return action->seconds ? keel_buffer_append(&owner->filter->keys, &row, sizeof(row)) : 0;
}

void filter_remember(struct filter *filter)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	const struct remembered *rows = (const struct remembered *)(void *)filter->keys.data;
	const size_t n = filter->keys.len / sizeof(*rows);
	size_t n_targets;
	const struct envelope_target *targets = envelope_targets(filter->envelope, &n_targets);

	for (size_t i = 0; i < n;) {
		const struct envelope_target *target = &targets[rows[i].target];
		const struct store_account account = { .id = target->account, .bucket = target->bucket };
		struct store_property_edit edits[SIEVE_ACTIONS_MAX];
		struct mail_submit update = { .properties = edits };
		int ret;

		for (; i < n && &targets[rows[i].target] == target && update.n_properties < SIEVE_ACTIONS_MAX; i++)
			edits[update.n_properties++] =
				(struct store_property_edit){ .property = { rows[i].key, "", 0, rows[i].expires } };
		ret = account_update(filter->node, &account, update);
		if (!ret || ret == -ENOENT)
			continue;
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot store the key of a duplicate test", "account",
				 envelope_text(filter->envelope, target->address), "why", strerror(-ret), NULL);
		/* The client waits for its 250, and each further call could wait for its timeout. */
		return;
	}
}

/* ---- errors ---- */

static int notice_append(struct keel_buffer *out, const struct owner *owner, const char *address)
{
	const struct rules *rules = owner->filter->rules;
	const bool warning = owner->damage == OWNER_WARNING;

	keel_buffer_printf(out, "From: Mail filter <postmaster%s>\r\nTo: <%s>\r\nDate: ", strrchr(address, '@'),
			   address);
	message_date_append(out, owner->input.now);
	keel_buffer_printf(out, "\r\nMessage-ID: <sieve.%" PRIx64 ".%x.%" PRIx64 "%s@%s>\r\n", owner->input.now,
			   owner->account.bucket, owner->target->revision, warning ? ".w" : "", rules->hostname);
	keel_buffer_printf(out, "Subject: Your mail filter has %s\r\n", warning ? "a mistake" : "failed");
	keel_buffer_puts(out, "Auto-Submitted: auto-generated\r\n"
			      "MIME-Version: 1.0\r\n"
			      "Content-Type: text/plain; charset=utf-8\r\n"
			      "Content-Transfer-Encoding: 8bit\r\n\r\n");
	if (warning)
		keel_buffer_puts(out,
				 "Your filter has run on a message, but one rule may not do what you expect.\r\n\r\n");
	else if (owner->damage == OWNER_PART)
		keel_buffer_puts(out, "A part of your filter has failed on a message. The message was stored, but\r\n"
				      "perhaps not where your rules would have put it.\r\n\r\n");
	else
		keel_buffer_puts(out, "Your filter has failed on a message. It took no action, and the message was\r\n"
				      "kept as if you had no filter.\r\n\r\n");
	if (owner->script && *owner->script->name)
		keel_buffer_printf(out, "Script: %.600s\r\n", owner->script->name);
	if (owner->error.line)
		keel_buffer_printf(out, "Line: %u\r\n", owner->error.line);
	return keel_buffer_printf(out,
				  "Error: %s\r\n\r\n"
				  "Until you change the filter, you get at most one such notice a day.\r\n",
				  owner->error.text);
}

int owner_tell(struct owner *owner)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 }, front = { 0 };
	KEEL_CLEANUP(mail_body_close) struct mail_body body = { 0 };
	const char *address = envelope_text(owner->filter->envelope, owner->target->address);
	struct node *node = owner->filter->node;
	struct store_delivery delivery = { owner->account.id, owner->account.bucket, .return_path = "",
					   .delivered_to = address };
	char key[48];
	const struct store_property_edit edit = { { key, "", 0, owner->input.now + DAY_SECONDS }, STORE_IF_ABSENT };
	int ret;

	/* A warning on every message must not use up the day's notice of a failure. */
	snprintf(key, sizeof(key), "sieve/error/%" PRIu64 "%s", owner->target->revision,
		 owner->damage == OWNER_WARNING ? "/warning" : "");
	ret = property_exists(owner, key);
	if (ret)
		return ret < 0 ? ret : 0;
	if (notice_append(&text, owner, address) || message_front_append(&front, "", address))
		return -ENOMEM;
	delivery.size = front.len + text.len;
	ret = mail_body_open_accepted(node->mail, &body);
	if (!ret)
		ret = mail_body_append(&body, text.data, text.len);
	if (!ret)
		ret = account_update(node, &owner->account,
				     (struct mail_submit){ .body = &body,
							   .deliveries = &delivery,
							   .n_deliveries = 1,
							   .properties = &edit,
							   .n_properties = 1 });
	return ret == -EEXIST || ret == -ENOENT ? 0 : ret;
}
