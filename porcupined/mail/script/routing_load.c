// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads the input of an account's routing from the store. */
#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "porcupined/mail/property.h"
#include "porcupined/mail/script/routing.h"
#include "tools/lib/keel/cleanup.h"

#define GLOBAL_TIMEOUT_MS 2000

struct loading {
	struct routing_input input;
	struct mail *mail;
	const struct store_account *account;
	const char *site_account;
	int site_error; /* so that an outage costs one timeout */
	const struct store_property_edit *edits;
	size_t n_edits;
};

static void loading_exit(struct loading *loading)
{
	keel_buffer_free(&loading->input.active);
	for (enum preset_kind kind = 0; kind < PRESET_KINDS; kind++)
		keel_buffer_free(&loading->input.presets[kind]);
}

static int value_take(const struct store_property *property, void *value)
{
	keel_buffer_clear(value);
	return keel_buffer_append(value, property->value, property->len);
}

static int active_take(const struct store_property *property, void *arg)
{
	const enum preset_kind kind = preset_kind_find(property->key);
	struct routing_input *input = arg;

	if (kind < PRESET_KINDS)
		return value_take(property, &input->presets[kind]);
	if (!strcmp(property->key, SCRIPT_KEY_ACTIVE))
		return value_take(property, &input->active);
	return 0;
}

/* A removed property reads as an empty one. */
static struct store_property edit_outcome(const struct store_property_edit *edit)
{
	if (edit->remove)
		return (struct store_property){ .key = edit->property.key, .value = "" };
	return edit->property;
}

static int global_read(const struct loading *loading, const char *key, struct keel_buffer *source)
{
	const struct mail_call briefly = { .timeout_ms = GLOBAL_TIMEOUT_MS };
	struct store_account site;
	struct mail_account find = { .call = briefly, .address = loading->site_account, .account = &site };

	if (!loading->site_account)
		return -ENODATA;
	if (!*loading->site_account)
		return 0;
	if (mail_account(loading->mail, &find) != MAIL_DONE)
		return find.call.error == -ENOENT ? 0 : find.call.error;
	return property_read(
		(struct properties){ .mail = loading->mail, .account = &site, .timeout_ms = GLOBAL_TIMEOUT_MS }, key,
		source, NULL);
}

static int included_read(void *arg, bool global, const char *name, struct keel_buffer *source)
{
	struct loading *loading = arg;
	char key[STORE_PROPERTY_KEY_MAX];

	snprintf(key, sizeof(key), SCRIPT_KEY_PREFIX "%s", name);
	if (global) {
		if (!loading->site_error)
			loading->site_error = global_read(loading, key, source);
		return loading->site_error;
	}
	for (size_t i = 0; i < loading->n_edits; i++) {
		const struct store_property edited = edit_outcome(&loading->edits[i]);

		if (!strcmp(edited.key, key))
			return value_take(&edited, source);
	}
	return property_read(properties_of(loading->mail, loading->account), key, source, NULL);
}

int routing_load_edited(struct routing *routing, struct mail *mail, const struct store_account *account,
			const char *site_account, const struct store_property_edit *edits, size_t n_edits)
{
	KEEL_CLEANUP(loading_exit)
	struct loading loading = {
		.input = { .now = (uint64_t)time(NULL),
			   .has_site = site_account && *site_account,
			   .script_read = included_read,
			   .arg = &loading },
		.mail = mail,
		.account = account,
		.site_account = site_account,
		.edits = edits,
		.n_edits = n_edits,
	};
	int ret;

	/* Without the flag, deliveries read neither a script nor a preset. */
	if (!(account->flags & STORE_ACCOUNT_SCRIPTED))
		return 0;
	ret = property_list(properties_of(mail, account), SCRIPT_KEY_ACTIVE, active_take, &loading.input);
	for (size_t i = 0; !ret && i < n_edits; i++) {
		const struct store_property edited = edit_outcome(&edits[i]);

		ret = active_take(&edited, &loading.input);
	}
	if (ret)
		return ret;
	return routing_derive(routing, &loading.input);
}

int routing_load(struct routing *routing, struct mail *mail, const struct store_account *account,
		 const char *site_account)
{
	return routing_load_edited(routing, mail, account, site_account, NULL, 0);
}
