// SPDX-License-Identifier: GPL-2.0-or-later
/* Finds the holders of references, and decides on each reference. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/person/reference_state.h"
#include "porcupined/admin/role/role.h"
#include "porcupined/mail/alias.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/mail/value/kept.h"
#include "porcupined/mail/value/senders.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define PUBLISHED_MAX 1000 /* rows; a line of the control socket holds a MiB */
#define HOLDER_FLAGS (STORE_ACCOUNT_LIST | STORE_ACCOUNT_GRANTS | STORE_ACCOUNT_SCRIPTED | STORE_ACCOUNT_SENDERS)

void references_exit(struct references *references)
{
	json_decref(keel_take(references->fates));
	json_decref(keel_take(references->rows));
	json_decref(keel_take(references->tokens));
	json_decref(keel_take(references->mirrors));
}

/* Takes the value. */
static int member_set(json_t **object, const char *key, json_t *value)
{
	if (!*object)
		*object = json_object();
	return json_object_set_new_nocheck(*object, key, value) ? -ENOMEM : 0;
}

/* A fate is a pair: the enum, and the new address or the origin. */
int references_add(struct references *references, const char *address, enum reference_fate fate, const char *to)
{
	assert(!to || strchr(to, '@'));
	return member_set(&references->fates, address, json_pack("[i, s]", (int)fate, to ? to : address));
}

const char *reference_origin(const struct references *references, const char *address)
{
	return json_string_value(json_array_get(json_object_get(references->fates, address), 1)) ?: address;
}

int reference_cascade(struct references *references, const char *alias, const char *origin)
{
	if (json_object_get(references->fates, alias))
		return 0;
	return references_add(references, alias, REFERENCE_ENDED, reference_origin(references, origin));
}

/* ---- one reference ---- */

void reference_text(const char *address, const char *extension, char out[2 * STORE_ADDRESS_MAX])
{
	const char *domain = strrchr(address, '@');

	snprintf(out, 2 * STORE_ADDRESS_MAX, "%.*s%s%s", (int)(domain - address), address, extension, domain);
}

/* Returns an enum reference_fate or -errno, and sets 'to' for a move. */
static int address_decide(const struct references *references, const char *address, char to[STORE_ADDRESS_MAX])
{
	snprintf(to, STORE_ADDRESS_MAX, "%s", reference_origin(references, address));
	if (references->decide)
		return references->decide(address, to, references->arg);
	if (references->domain && !strcmp(strrchr(address, '@') + 1, references->domain))
		return REFERENCE_ENDED;
	return (int)json_integer_value(json_array_get(json_object_get(references->fates, address), 0));
}

/* The same, but replaces the address with the one that it mirrors, if that has a fate. */
static int spelling_decide(const struct references *references, char address[STORE_ADDRESS_MAX],
			   char to[STORE_ADDRESS_MAX])
{
	char chain[MAIL_ALIAS_DOMAIN_HOPS_MAX + 1][STORE_ADDRESS_MAX];
	int fate = address_decide(references, address, to);
	size_t hops = 0;

	strcpy(chain[0], address);
	while (fate == REFERENCE_IGNORED && hops < MAIL_ALIAS_DOMAIN_HOPS_MAX &&
	       reference_mirror_follow(references, chain[hops], chain[hops + 1]))
		fate = address_decide(references, chain[++hops], to);
	if (fate <= REFERENCE_IGNORED)
		return fate;
	/* These look-ups come last, since a list may have thousands of members in a mirror. */
	for (size_t i = 0; i < hops; i++) {
		const int ret = reference_mirror_is_shadowed(references, chain[i]);

		if (ret)
			return ret < 0 ? ret : REFERENCE_IGNORED;
	}
	strcpy(address, chain[hops]);
	return fate;
}

int reference_decide(const struct references *references, const char *text, struct reference *out)
{
	const char *at = strrchr(text, '@'), *plus = strchr(text, '+');
	char to[STORE_ADDRESS_MAX];
	int fate;

	out->fate = REFERENCE_IGNORED;
	*out->extension = '\0';
	if (!at || strlen(text) >= STORE_ADDRESS_MAX)
		return 0;
	if (at == text || json_object_get(references->fates, text) || address_parse(text, false, out->address))
		strcpy(out->address, text);
	if (plus && plus < at && !strchr(out->address, '+'))
		snprintf(out->extension, sizeof(out->extension), "%.*s", (int)(at - plus), plus);
	fate = spelling_decide(references, out->address, to);
	if (fate < 0)
		return fate;
	out->fate = (enum reference_fate)fate;
	if (fate == REFERENCE_MOVED)
		reference_text(to, out->extension, out->moved);
	return 0;
}

int reference_decide_right(const struct references *references, const char *text, struct reference *out)
{
	const int ret = reference_decide(references, text, out);

	if (out->fate == REFERENCE_MOVED && references->moves_only_routes)
		out->fate = REFERENCE_ENDED;
	return ret;
}

int reference_note(struct references *references, const struct reference *reference, const char *kind,
		   const char *alias, const struct store_account *holder, json_t *details)
{
	const char *origin = reference->fate == REFERENCE_ENDED ? reference_origin(references, reference->address) : "";
	char ref[ACCOUNT_REF_SIZE] = "", key[4 * STORE_ADDRESS_MAX];
	json_auto_t *rest = details;
	const char *name = alias;
	json_t *row;

	if (holder) {
		account_ref_format(holder, ref);
		name = kept_account_parse(holder, &(struct kept_term){ 0 }) ?: holder->address;
	}
	row = json_pack("{s:s, s:s, s:s, s:s, s:s, s:s*}", "kind", kind, "holder", name, "address", reference->address,
			"extension", reference->extension, "origin", origin, "account", holder ? ref : NULL);
	if (holder && kept_account_is_name(holder->address))
		json_object_set_new(row, "removed", json_true());
	if (rest)
		json_object_update(row, rest);
	snprintf(key, sizeof(key), "%s %s %s%s", kind, holder ? ref : alias, reference->address, reference->extension);
	return member_set(&references->rows, key, row);
}

json_t *reference_publish(const struct admin *admin, const json_t *row)
{
	const char *holder = reference_member(row, "holder");

	if (admin->principal && !principal_has_domain(admin->principal, query_name_domain(holder)))
		return NULL;
	if (json_object_get(row, "removed"))
		return NULL;
	return json_pack("{s:s, s:s, s:s, s:b, s:O*}", "kind", reference_member(row, "kind"), "holder", holder,
			 "address", reference_member(row, "address"), "last",
			 json_is_true(json_object_get(row, "last")), "heirs", json_object_get(row, "heirs"));
}

json_t *references_publish(const struct references *references)
{
	json_t *rows = json_array(), *row;
	const char *key;

	json_object_foreach(references->rows, key, row) {
		json_t *shown = json_array_size(rows) < PUBLISHED_MAX ? reference_publish(references->admin, row)
								      : NULL;

		if (shown)
			json_array_append_new(rows, shown);
	}
	json_array_extend(rows, references->tokens);
	return rows;
}

int references_end_tokens(struct references *references, const struct store_account *accounts, size_t n)
{
	if (!references->tokens)
		references->tokens = json_array();
	return api_tokens_end(references->admin, accounts, n, references->tokens);
}

int references_each_named(const struct references *references, int (*each)(const char *address, void *arg), void *arg)
{
	const char *key;
	json_t *row;

	json_object_foreach(references->rows, key, row) {
		const enum directory_alias_kind kind = alias_kind(reference_member(row, "mark"));
		const bool is_copied = kind != DIRECTORY_ALIAS_LOCAL && kind != DIRECTORY_ALIAS_OWN_GROUP;
		const int ret = is_copied ? 0 : each(reference_member(row, "address"), arg);

		if (ret)
			return ret;
	}
	return 0;
}

void references_log(const struct references *references, const char *message)
{
	static struct keel_log_limit limit = { .burst = 1000, .interval = 60 };
	const char *key;
	json_t *row;

	json_object_foreach(references->rows, key, row)
		keel_log_limited(&limit, KEEL_LOG_WARNING, message, "address", reference_member(row, "address"),
				 "holder", reference_member(row, "holder"), "kind", reference_member(row, "kind"),
				 NULL);
}

/* ---- holders ---- */

struct holders {
	json_t *aliases; /* the targets of each */
	json_t *seen;
	struct keel_buffer accounts;
	bool is_unselected; /* the listing has all accounts */
};

static void holders_exit(struct holders *holders)
{
	json_decref(holders->aliases);
	json_decref(holders->seen);
	keel_buffer_free(&holders->accounts);
}

static int alias_collect(const char *alias, const char *targets, void *arg)
{
	struct holders *holders = arg;

	return member_set(&holders->aliases, alias, json_string_nocheck(targets));
}

static int account_collect(const struct store_account *account, const struct store_usage *usage, void *arg)
{
	struct holders *holders = arg;

	if (holders->is_unselected && !(account->flags & HOLDER_FLAGS))
		return 0;
	if (json_object_get(holders->seen, account->address))
		return 0;
	if (member_set(&holders->seen, account->address, json_true()))
		return -ENOMEM;
	return keel_buffer_append(&holders->accounts, account, sizeof(*account));
}

static int holders_list_named(const struct references *references, const char *const *names, size_t n,
			      struct holders *holders)
{
	struct mail_list list = { .call = references->listing,
				  .each_alias = alias_collect,
				  .each_account = account_collect,
				  .arg = holders };
	struct mail *mail = references->admin->mail;
	const char *const any = "";
	int ret;

	list.kind = MAIL_LIST_ALIASES;
	ret = naming_list(mail, &list, NAMING_ADDRESS, names, n);
	if (ret)
		return ret;
	list.kind = MAIL_LIST_ACCOUNTS;
	holders->is_unselected = naming_lists_all(names, n);
	ret = naming_list(mail, &list, NAMING_ADDRESS, names, n);
	if (ret || !holders->is_unselected)
		return ret;
	/* No flag shows a script that is not active. */
	holders->is_unselected = false;
	return naming_list(mail, &list, NAMING_REDIRECTS, &any, 1);
}

static int holders_list(const struct references *references, struct holders *holders)
{
	json_auto_t *spellings = json_array();
	KEEL_AUTO_FREE const char **names = NULL;
	const char *address;
	json_t *value;
	size_t i;

	if (references->domain)
		return holders_list_named(references, NULL, 0, holders);
	json_object_foreach(references->fates, address, value)
		if (references_spellings_add(references, address, spellings))
			return -ENOMEM;
	names = (const char **)calloc(json_array_size(spellings) + 1, sizeof(*names));
	if (!names)
		return -ENOMEM;
	json_array_foreach(spellings, i, value)
		names[i] = json_string_value(value);
	return holders_list_named(references, names, json_array_size(spellings), holders);
}

static int walk_step(const struct references *references)
{
	return references->step ? references->step(references->arg) : 0;
}

/* A holder that another command has changed does not keep the others waiting. */
static int walk_try(struct references *references)
{
	KEEL_CLEANUP(holders_exit) struct holders holders = { NULL };
	const struct store_account *accounts;
	int ret = references_mirrors_load(references);
	bool is_stale = false;
	const char *alias;
	json_t *targets;

	if (!ret)
		ret = holders_list(references, &holders);
	if (!ret)
		ret = reference_setting_visit(references);
	if (!ret)
		ret = reference_senders_visit(references, NULL);
	if (ret)
		return ret;
	accounts = (const void *)holders.accounts.data;
	json_object_foreach(holders.aliases, alias, targets) {
		ret = walk_step(references);
		if (!ret)
			ret = reference_alias_visit(references, alias, json_string_value(targets));
		if (ret && ret != -ESTALE)
			return ret;
		is_stale |= ret == -ESTALE;
	}
	for (size_t i = 0; i < holders.accounts.len / sizeof(*accounts); i++) {
		ret = walk_step(references);
		if (!ret)
			ret = reference_account_visit(references, &accounts[i]);
		if (ret && ret != -ESTALE)
			return ret;
		is_stale |= ret == -ESTALE;
	}
	return is_stale ? -ESTALE : 0;
}

static int walk_run(struct references *references, bool is_dry)
{
	references->is_dry = is_dry;
	for (unsigned conflicts = 0; conflicts < REFERENCE_TRIES;) {
		const size_t known = json_object_size(references->fates);
		const int ret = walk_try(references);

		if (ret == -ESTALE)
			conflicts++;
		else if (ret || json_object_size(references->fates) == known)
			return ret;
	}
	return -EAGAIN;
}

int references_find(struct references *references)
{
	return walk_run(references, true);
}

int references_apply(struct references *references)
{
	return walk_run(references, false);
}

int references_end_name(const struct admin *admin, const char *address, json_t *result)
{
	KEEL_CLEANUP(references_exit) struct references references = { admin };
	int ret = references_add(&references, address, REFERENCE_ENDED, NULL);

	if (!ret)
		ret = references_apply(&references);
	if (json_object_size(references.rows))
		json_object_set_new(result, "references", references_publish(&references));
	return ret;
}

int references_apply_account(struct references *references, const struct store_account *holder)
{
	const int ret = holder->flags & HOLDER_FLAGS ? references_mirrors_load(references) : 0;

	if (ret)
		return ret;
	references->is_dry = false;
	return reference_account_visit(references, holder);
}
