// SPDX-License-Identifier: GPL-2.0-or-later
/* Matches the directory's users with accounts, and orders the renames so that each finds its address free. */
#include "porcupined/provision/plan_state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

static void account_emit(struct plan *plan, enum plan_action action, const struct plan_account *account,
			 const char *why)
{
	plan_emit(plan, (struct plan_change){ action, account->address, why, account->directory_id, account,
					      account->address });
}

static void user_attach(struct party *user, struct plan_account *account)
{
	user->account = account;
	user->address = account->address;
	account->user = user;
}

/* A restore can leave two accounts with one ID. The one at the user's address is then the user's. */
static struct plan_account *account_find(const struct plan *plan, const struct party *user)
{
	for (size_t i = 0; i < user->n_mail; i++) {
		struct plan_account *account = name_map_get(&plan->accounts, user->addresses.at[i]);

		if (account && account->directory_id && !strcmp(account->directory_id, user->entry->id))
			return account;
	}
	return name_map_get(&plan->accounts_by_id, user->entry->id);
}

/* The values of an attribute have no order, so an account keeps its address while any of them has it. */
static void user_match(struct plan *plan, struct party *user)
{
	struct plan_account *account = account_find(plan, user);

	if (account)
		user_attach(user, account);
	if (!user->n_mail || (account && party_has_mail(user, account->address)))
		return;
	user->wanted = user->addresses.at[0];
	user->state = PARTY_MOVING;
}

/* Neither of two users who ask for one address gets it: the order of a listing must not decide who reads the mail. */
static void contests_refuse(struct plan *plan)
{
	KEEL_CLEANUP(name_map_free) struct name_map wanted = { NULL };

	for (struct party *user = plan->parties; user < plan->parties + plan->n_users; user++) {
		struct party *rival = user->wanted ? name_map_get(&wanted, user->wanted) : NULL;

		if (rival) {
			plan_skip(plan, user->wanted,
				  plan_text(plan, "both %s and %s have this address", rival->entry->dn,
					    user->entry->dn));
			rival->state = user->state = PARTY_SETTLED;
		} else if (user->wanted) {
			plan_map(plan, &wanted, user->wanted, user);
		}
	}
}

static void user_adopt(struct plan *plan, struct party *user)
{
	for (size_t i = 0; i < user->n_mail; i++) {
		struct plan_account *account = name_map_get(&plan->accounts, user->addresses.at[i]);
		const char *former;

		if (!account || account->user || account->flags & STORE_ACCOUNT_LIST)
			continue;
		/* The new entry may be a namesake of the user who has left. */
		if (account->directory_id && !plan->reassigns)
			continue;
		former = account->directory_id ? "was the account of another entry" : "was a local account";
		account->directory_id = user->entry->id;
		account_emit(plan, PLAN_ADOPT, account,
			     plan_text(plan, "%s; now belongs to %s", former, user->entry->dn));
		account->is_adopted = true;
		user_attach(user, account);
		user->state = PARTY_SETTLED;
		return;
	}
}

/* An operator's suspension is neither repeated nor ended. */
static void suspensions_plan(struct plan *plan)
{
	struct plan_tally *tally = &plan->tallies[PLAN_ACCOUNTS];
	size_t n;
	void **accounts = plan_pointers_get(&plan->all_accounts, &n);

	for (size_t i = 0; i < n; i++) {
		const struct plan_account *account = accounts[i];

		if (account->user && !account->is_adopted && account->flags & STORE_ACCOUNT_DEPARTED)
			account_emit(plan, PLAN_RESUME, account,
				     plan_text(plan, "%s is back", account->user->entry->dn));
		if (account->flags & STORE_ACCOUNT_SUSPENDED)
			continue;
		tally->present++;
		if (account->user)
			continue;
		tally->missing++;
		account_emit(plan, PLAN_SUSPEND, account, "is no longer a user with an address in the directory");
	}
}

/* ---- new addresses ---- */

/* Returns why the user cannot get the wanted address, or NULL. */
static const char *obstacle_describe(struct plan *plan, const struct party *user)
{
	const struct plan_account *account = name_map_get(&plan->accounts, user->wanted);
	const struct plan_alias *alias = name_map_get(&plan->aliases, user->wanted);
	const char *defence = plan_alias_defend(plan, alias, user);

	if (account && account->flags & STORE_ACCOUNT_LIST)
		return "a mailing list has the address";
	if (account && account->user)
		return "another user of the directory has the address";
	if (account && user->account)
		return "another account has the address; rename or remove that";
	if (account && account->directory_id)
		return "the account of a user who has left has the address; rename or remove it, or use --adopt --force";
	if (account)
		return "a local account has the address; rename or remove it, or use --adopt";
	if (defence)
		return defence;
	if (!alias || alias->kind != DIRECTORY_ALIAS_LOCAL)
		return NULL;
	if (user->account && !strcmp(alias->targets, user->account->address))
		return NULL;
	return "a local alias has the address; remove it";
}

static void user_rename(struct plan *plan, struct party *user, const char *to, const char *why)
{
	struct plan_account *account = user->account;
	const struct plan_alias *alias = name_map_get(&plan->aliases, to);
	struct plan_change change = { PLAN_RENAME, to, why, user->entry->id, account, account->address };

	change.takes_alias = alias && alias->kind != DIRECTORY_ALIAS_LOCAL;
	change.ends_shares = change.takes_alias && strcmp(alias->id, user->entry->id) != 0;
	plan_emit(plan, change);
	plan_map(plan, &plan->aliases, to, NULL);
	plan_alias_set(plan, (struct plan_alias){ account->address, to, DIRECTORY_ALIAS_FORMER, user->entry->id });
	plan_map(plan, &plan->accounts, account->address, NULL);
	plan_map(plan, &plan->accounts, to, account);
	user->address = account->address = to;
}

static void user_create(struct plan *plan, struct party *user)
{
	struct plan_account *account = plan_alloc(plan, 1, sizeof(*account));

	if (!account)
		return;
	*account = (struct plan_account){ .address = user->wanted, .directory_id = user->entry->id };
	user_attach(user, account);
	plan_map(plan, &plan->accounts, account->address, account);
	plan_emit(plan, (struct plan_change){ PLAN_CREATE, account->address, user->entry->dn, user->entry->id });
}

static void user_move(struct plan *plan, struct party *user)
{
	const char *obstacle = obstacle_describe(plan, user);

	user->state = PARTY_SETTLED;
	if (obstacle)
		plan_skip(plan, user->wanted, plan_text(plan, "%s: %s", user->entry->dn, obstacle));
	else if (user->account)
		user_rename(plan, user, user->wanted, plan_text(plan, "was %s: %s", user->address, user->entry->dn));
	else
		user_create(plan, user);
}

static void user_park(struct plan *plan, struct party *user)
{
	char id[2 * sizeof(user->account->id) + 1];

	keel_hex_encode(&user->account->id, sizeof(user->account->id), id);
	user_rename(plan, user, plan_text(plan, PLAN_PARKING_PREFIX "%s%s", id, strrchr(user->wanted, '@')),
		    plan_text(plan, "was %s, which another user takes over in a swap", user->address));
}

/* No two users want one address, so those who wait for each other form a chain, or a ring through the first. */
static void chain_move(struct plan *plan, struct party *first)
{
	struct party *user = first, *occupant;

	for (;;) {
		const struct plan_account *account = name_map_get(&plan->accounts, user->wanted);

		user->state = PARTY_VISITED;
		occupant = account ? account->user : NULL;
		if (!occupant || occupant->state != PARTY_MOVING)
			break;
		occupant->successor = user;
		user = occupant;
	}
	if (occupant == first)
		user_park(plan, first);
	for (; user; user = user->successor)
		user_move(plan, user);
}

void plan_accounts(struct plan *plan)
{
	struct party *const end = plan->parties + plan->n_users;

	for (struct party *user = plan->parties; user < end; user++)
		if (user->addresses.at)
			user_match(plan, user);
	if (plan->only_aliases)
		return;
	contests_refuse(plan);
	for (struct party *user = plan->parties; plan->adopts && user < end; user++)
		if (user->state == PARTY_MOVING && !user->account)
			user_adopt(plan, user);
	suspensions_plan(plan);
	for (struct party *user = plan->parties; !plan->failed && user < end; user++)
		if (user->state == PARTY_MOVING)
			chain_move(plan, user);
}
