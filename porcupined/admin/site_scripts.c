// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/site_scripts.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/property.h"
#include "porcupined/mail/script/script.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

#define TIMEOUT_MS 1000 /* a dead shard must not hold up the list of problems */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	char address[STORE_ADDRESS_MAX];
	enum site_scripts_state state;
} watched;

static int script_count(const struct store_property *property, void *count)
{
	++*(size_t *)count;
	return 0;
}

enum site_scripts_state site_scripts_check(struct mail *mail, const char *address)
{
	char canonical[STORE_ADDRESS_MAX];
	struct store_account account;
	size_t scripts = 0;
	struct mail_account find = { .call.timeout_ms = TIMEOUT_MS, .address = canonical, .account = &account };
	const struct properties own = { .mail = mail, .account = &account, .timeout_ms = TIMEOUT_MS };

	if (!*address)
		return SITE_SCRIPTS_GOOD;
	if (address_parse(address, false, canonical))
		return SITE_SCRIPTS_NO_ACCOUNT;
	mail_account(mail, &find);
	if (find.call.error == -ENOENT)
		return SITE_SCRIPTS_NO_ACCOUNT;
	if (find.call.error)
		return SITE_SCRIPTS_UNKNOWN;
	/* A new account may have taken the address, as in a synchronization. */
	if (property_list_keys(own, SCRIPT_KEY_PREFIX, script_count, &scripts))
		return SITE_SCRIPTS_UNKNOWN;
	return scripts ? SITE_SCRIPTS_GOOD : SITE_SCRIPTS_NO_SCRIPT;
}

bool site_scripts_are_at_risk(const struct admin_verb *verb)
{
	static const char *const names[] = { "directory.sync", "domain.remove", "sieve.remove", "user.remove",
					     "user.rename" };

	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (!strcmp(verb->name, names[i]))
			return true;
	return false;
}

static void warning_append(struct keel_buffer *text, const char *address, enum site_scripts_state state)
{
	if (state != SITE_SCRIPTS_NO_ACCOUNT && state != SITE_SCRIPTS_NO_SCRIPT)
		return;
	keel_buffer_printf(text,
			   "the site's Sieve scripts do not run, because " SITE_SCRIPTS_SETTING " is %s, which %s: "
			   "name the account that has them, or none%s",
			   address, state == SITE_SCRIPTS_NO_ACCOUNT ? "is not an account" : "has no script",
			   remedy_hint("cluster set " SITE_SCRIPTS_SETTING, "ADDRESS").text);
}

void site_scripts_warn(struct mail *mail, const char *address, enum site_scripts_state before, json_t *result)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const enum site_scripts_state state = site_scripts_check(mail, address);

	if (state != before)
		warning_append(&text, address, state);
	if (text.len)
		admin_warn(result, "%s", keel_buffer_text(&text) ?: "");
}

void site_scripts_watch(struct mail *mail, const char *address)
{
	const enum site_scripts_state state = site_scripts_check(mail, address);

	pthread_mutex_lock(&lock);
	/* An outage must not read as an all-clear. */
	if (state != SITE_SCRIPTS_UNKNOWN || strcmp(address, watched.address) != 0)
		watched.state = state;
	snprintf(watched.address, sizeof(watched.address), "%s", address);
	pthread_mutex_unlock(&lock);
}

void site_scripts_warning_get(struct keel_buffer *text)
{
	pthread_mutex_lock(&lock);
	warning_append(text, watched.address, watched.state);
	pthread_mutex_unlock(&lock);
}
