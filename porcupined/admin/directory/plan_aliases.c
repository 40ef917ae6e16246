// SPDX-License-Identifier: GPL-2.0-or-later
/* Works out the aliases that the directory's entries claim, and compares them with the site's. */
#include <stdlib.h>

#include "porcupined/admin/directory/plan_state.h"
#include "porcupined/mail/alias.h"
#include "porcupined/mail/mail.h"
#include "tools/lib/keel/cleanup.h"

struct claim {
	const char *name;
	enum directory_alias_kind kind;
	const struct party *party;  /* of several with one further address, the one with the least ID */
	struct keel_buffer targets; /* pointers to texts */
};

static struct claim *claim_add(struct plan *plan, const char *name, enum directory_alias_kind kind,
			       const struct party *party)
{
	struct claim *claim = plan_alloc(plan, 1, sizeof(*claim));

	if (!claim)
		return NULL;
	*claim = (struct claim){ name, kind, party };
	plan_map(plan, &plan->claims, name, claim);
	plan_append(plan, &plan->all_claims, claim);
	return claim;
}

/* Reports the obstacle if the party cannot have the alias. target is the only one that it would get, or NULL. */
static bool claim_is_possible(struct plan *plan, const struct party *party, const char *name, const char *target)
{
	const struct plan_alias *alias = name_map_get(&plan->aliases, name);
	const struct claim *claim = name_map_get(&plan->claims, name);
	const bool is_local = alias && alias->kind == DIRECTORY_ALIAS_LOCAL;
	const bool joins = target && alias && alias->kind == DIRECTORY_ALIAS_FURTHER;
	const char *obstacle = NULL;

	/* A local alias that already does the same stays the operator's. */
	if (is_local && target && !claim && !plan->adopts && !strcmp(alias->targets, target))
		return false;
	if (name_map_get(&plan->accounts, name))
		obstacle = "an account or a mailing list has the address";
	else if (claim && claim->kind == DIRECTORY_ALIAS_GROUP)
		obstacle = "another group has the address";
	else if (is_local && !plan->adopts)
		obstacle = "a local alias has the address; remove it, or use --adopt";
	else if (!joins)
		obstacle = plan_alias_defend(plan, alias, party);
	if (obstacle)
		plan_skip(plan, name, plan_text(plan, "%s: %s", party->entry->dn, obstacle));
	return !obstacle;
}

/* ---- groups ---- */

static void group_place(struct plan *plan, struct party *group, const char *address)
{
	struct claim *claim = claim_add(plan, address, DIRECTORY_ALIAS_GROUP, group);

	group->address = address;
	if (claim)
		plan_members(plan, group, address, &claim->targets);
}

/* Returns the address at which the site has the group, if that can stay; or NULL. */
static const char *group_stored_address(const struct plan *plan, const struct party *group)
{
	const struct plan_alias *alias = name_map_get(&plan->groups_by_id, group->entry->id);

	if (!alias || name_map_get(&plan->accounts, alias->name) || name_map_get(&plan->claims, alias->name))
		return NULL;
	return alias->name;
}

static void group_claim_new(struct plan *plan, struct party *group)
{
	const char *const *addresses = group->addresses.at;

	if (addresses && group->n_mail && claim_is_possible(plan, group, *addresses, NULL))
		group_place(plan, group, *addresses);
}

/* Groups that keep their address come first. One that cannot get its new address stays at the old one. */
static void groups_claim(struct plan *plan)
{
	struct party *const first = plan->parties + plan->n_users, *const end = plan->parties + plan->n_parties;

	for (struct party *group = first; group < end; group++) {
		const char *stored = group->addresses.at ? group_stored_address(plan, group) : NULL;

		if (stored && party_has_mail(group, stored))
			group_place(plan, group, stored);
	}
	for (struct party *group = first; group < end; group++)
		if (!group->address)
			group_claim_new(plan, group);
	for (struct party *group = first; group < end; group++) {
		const char *stored = group->addresses.at && !group->address ? group_stored_address(plan, group) : NULL;

		if (stored)
			group_place(plan, group, stored);
	}
}

/* ---- further and former addresses ---- */

/* An address that several entries have delivers to all of them. */
static void further_claim(struct plan *plan, const struct party *party, const char *name)
{
	struct claim *claim = name_map_get(&plan->claims, name);

	if (!claim_is_possible(plan, party, name, party->address))
		return;
	if (!claim)
		claim = claim_add(plan, name, DIRECTORY_ALIAS_FURTHER, party);
	if (!claim)
		return;
	if (strcmp(party->entry->id, claim->party->entry->id) < 0)
		claim->party = party;
	plan_append(plan, &claim->targets, party->address);
}

static void party_claim(struct plan *plan, const struct party *party)
{
	/* The first mail address has been asked for as the party's own, unless the party has kept another. */
	const bool was_refused = party->n_mail && !party_has_mail(party, party->address);

	for (size_t i = was_refused; i < party->addresses.n; i++)
		if (strcmp(party->addresses.at[i], party->address) != 0)
			further_claim(plan, party, party->addresses.at[i]);
}

static struct plan_tally *alias_tally(struct plan *plan, const struct plan_alias *alias)
{
	return &plan->tallies[alias->kind == DIRECTORY_ALIAS_GROUP ? PLAN_GROUPS : PLAN_ADDRESSES];
}

static void alias_remove(struct plan *plan, const struct plan_alias *alias, const char *why, bool is_gone)
{
	struct plan_change change = { PLAN_ALIAS_REMOVE, alias->name, why, .digest = alias->digest,
				      .is_gone = is_gone };

	plan_alias_displace(&change, alias);
	plan_emit(plan, change);
}

/* The entry may be missing only from this listing, and the directory has no copy of shares and references. */
static void alias_empty(struct plan *plan, const struct plan_alias *alias)
{
	if (!*alias->targets) {
		alias_tally(plan, alias)->present -= alias->kind != DIRECTORY_ALIAS_FORMER;
		return;
	}
	alias_tally(plan, alias)->missing += alias->kind != DIRECTORY_ALIAS_FORMER;
	plan_emit(
		plan,
		(struct plan_change){
			PLAN_ALIAS_CHANGE, alias->name,
			"the directory no longer has the address; it keeps its shares and references, without members",
			alias->id, .kind = alias->kind, .senders = alias->senders, .digest = alias->digest });
}

static bool address_is_parking(const char *address)
{
	const size_t prefix = strlen(PLAN_PARKING_PREFIX);

	if (strncmp(address, PLAN_PARKING_PREFIX, prefix) != 0)
		return false;
	return strspn(address + prefix, "0123456789abcdef") == 2 * sizeof(struct store_id);
}

/* Decides on an alias that the directory has created and no entry claims. */
static void alias_review(struct plan *plan, const struct plan_alias *alias)
{
	const struct party *party = name_map_get(&plan->parties_by_id, alias->id);
	const struct plan_account *account = name_map_get(&plan->accounts_by_id, alias->id);
	const bool is_former = alias->kind != DIRECTORY_ALIAS_FURTHER;

	if (name_map_get(&plan->accounts, alias->name)) {
		alias_remove(plan, alias, "an account now has the address", false);
	} else if (is_former && address_is_parking(alias->name)) {
		alias_remove(plan, alias, "the swap of addresses is complete", false);
	} else if (is_former && party && party->address) {
		struct claim *claim = claim_add(plan, alias->name, DIRECTORY_ALIAS_FORMER, party);

		if (claim)
			plan_append(plan, &claim->targets, party->address);
	} else if (account && !account->user) {
		/* A user who has left still receives mail at all addresses. */
		return;
	} else if (name_map_get(&plan->named, alias->name) || (is_former && name_map_get(&plan->shared, alias->name)) ||
		   alias->senders.n) {
		alias_empty(plan, alias);
	} else {
		alias_tally(plan, alias)->missing += party || alias->kind == DIRECTORY_ALIAS_GROUP;
		alias_remove(plan, alias, "the directory no longer has the address", true);
	}
}

/* ---- comparing ---- */

static int text_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool targets_match(const struct directory_texts *targets, const char *stored)
{
	for (size_t i = 0; i < targets->n; i++) {
		const size_t len = strlen(targets->at[i]);

		if (i && *stored++ != ',')
			return false;
		if (strncmp(stored, targets->at[i], len) != 0)
			return false;
		stored += len;
	}
	return !*stored;
}

static const char *claim_describe(struct plan *plan, const struct claim *claim, size_t n_targets)
{
	const char *dn = claim->party->entry->dn;

	if (claim->kind == DIRECTORY_ALIAS_GROUP)
		return plan_text(plan, "%zu member%s of %s", n_targets, n_targets == 1 ? "" : "s", dn);
	if (claim->kind == DIRECTORY_ALIAS_FORMER)
		return plan_text(plan, "former address of %s", dn);
	return plan_text(plan, "address of %s%s", dn, n_targets > 1 ? " and others" : "");
}

/* Shares name a group by its address, and must not pass to another group that gets the address. */
static bool claim_displaces(struct plan *plan, const struct claim *claim, const struct plan_alias *alias)
{
	if (plan->adopts || !strcmp(alias->id, claim->party->entry->id))
		return false;
	if (alias->kind != DIRECTORY_ALIAS_FURTHER || claim->kind != DIRECTORY_ALIAS_FURTHER)
		return true;
	return !plan_alias_incumbent(plan, alias, NULL);
}

static size_t targets_count(const char *targets)
{
	size_t n = *targets != '\0';

	for (; *targets; targets++)
		n += *targets == ',';
	return n;
}

/* Returns false if the group keeps its members. All other changes go on, since a suspension must not wait for it. */
static bool shrinking_check(struct plan *plan, const struct plan_alias *alias, size_t after)
{
	const size_t before = targets_count(alias->targets);

	/* The server may have stopped showing members. */
	if (before && !after)
		plan->tallies[PLAN_GROUPS].missing++;
	if (before <= after + PLAN_MEMBERS_FEW || 100 * (before - after) <= plan->max_shrink * before)
		return true;
	plan_skip(
		plan, alias->name,
		plan_text(
			plan,
			"the group would shrink from %zu members to %zu, more than directory.max_shrink allows; if that "
			"is intended, run porcupinectl directory sync --force",
			before, after));
	return false;
}

/* A group keeps the limit on its senders at a new address, and a local group keeps it in an adoption. */
static struct directory_texts claim_senders(const struct plan *plan, const struct claim *claim,
					    const struct plan_alias *alias)
{
	const struct plan_alias *own = name_map_get(&plan->groups_by_id, claim->party->entry->id);

	if (claim->kind == DIRECTORY_ALIAS_GROUP && own)
		return own->senders;
	if (claim->kind == DIRECTORY_ALIAS_GROUP && alias && (plan->adopts || alias->kind == DIRECTORY_ALIAS_LOCAL))
		return alias->senders;
	return (struct directory_texts){ NULL };
}

static void claim_compare(struct plan *plan, const struct claim *claim)
{
	const struct plan_alias *alias = name_map_get(&plan->aliases, claim->name);
	struct plan_change change = { alias ? PLAN_ALIAS_CHANGE : PLAN_ALIAS_ADD, claim->name,
				      .id = claim->party->entry->id, .kind = claim->kind };
	struct directory_texts *targets = &change.targets;

	targets->n = claim->targets.len / sizeof(*targets->at);
	if (targets->n > MAIL_TARGETS_MAX) {
		plan_skip(plan, claim->name,
			  plan_text(plan, "%s: %zu members are more than the %u that an alias can have",
				    claim->party->entry->dn, targets->n, MAIL_TARGETS_MAX));
		return;
	}
	targets->at = (const char **)plan_alloc(plan, targets->n, sizeof(*targets->at));
	if (!targets->at)
		return;
	if (targets->n)
		memcpy((void *)targets->at, claim->targets.data, claim->targets.len);
	qsort((void *)targets->at, targets->n, sizeof(*targets->at), text_compare);
	if (alias && alias->kind == claim->kind && !strcmp(alias->id, change.id) &&
	    targets_match(targets, alias->targets))
		return;
	if (alias && alias->kind == DIRECTORY_ALIAS_GROUP && claim->kind == DIRECTORY_ALIAS_GROUP &&
	    !strcmp(alias->id, change.id) && !shrinking_check(plan, alias, targets->n))
		return;
	change.senders = claim_senders(plan, claim, alias);
	change.digest = alias ? alias->digest : alias_digest("");
	change.is_exclusive = !alias && !name_map_get(&plan->accounts, claim->name);
	if (alias && claim_displaces(plan, claim, alias))
		plan_alias_displace(&change, alias);
	change.why = claim_describe(plan, claim, targets->n);
	plan_emit(plan, change);
}

void plan_aliases(struct plan *plan)
{
	void **aliases, **claims;
	size_t n;

	groups_claim(plan);
	for (const struct party *party = plan->parties; party < plan->parties + plan->n_parties; party++)
		if (party->address)
			party_claim(plan, party);
	aliases = plan_pointers_get(&plan->all_aliases, &n);
	for (size_t i = 0; i < n; i++) {
		const struct plan_alias *alias = aliases[i];

		/* A planned rename has replaced it. */
		if (name_map_get(&plan->aliases, alias->name) != alias)
			continue;
		alias_tally(plan, alias)->present += alias->kind != DIRECTORY_ALIAS_FORMER;
		if (!name_map_get(&plan->claims, alias->name))
			alias_review(plan, alias);
	}
	claims = plan_pointers_get(&plan->all_claims, &n);
	for (size_t i = 0; i < n; i++) {
		struct claim *claim = claims[i];

		claim_compare(plan, claim);
		keel_buffer_free(&claim->targets);
	}
}
