// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/token_user.h"

#include <errno.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/account/login/login.h"
#include "porcupined/account/login/token_binding.h"
#include "porcupined/mail/person.h"
#include "porcupined/mail/used_name.h"
#include "porcupined/mail/value/directory_id.h"
#include "tools/lib/keel/cleanup.h"

#define NO_ACCOUNT "the token is valid, but its user has no account; an alias is not one"

static bool local_part_is_ascii(const char *name)
{
	const char *end = strrchr(name, '@') ?: name + strlen(name);

	for (; name < end; name++)
		if (*name & 0x80)
			return false;
	return true;
}

int token_user_parse(const struct login_client *c, const char *name, char out[ADDRESS_MAX])
{
	/* At the provider, anna+x is another user than anna. */
	const int ret = login_name_parse(c, name, true, out);

	if (ret)
		return ret;
	/* So is a name with U+017F or U+212A, which case folding turns into s and k. */
	if (local_part_is_ascii(out) && !local_part_is_ascii(name)) {
		out[0] = '\0';
		return -EINVAL;
	}
	return 0;
}

/* Returns why a token does not open the account, or NULL. */
static const char *account_refuse(const struct store_account *account)
{
	if (!login_account_is_user(account))
		return NO_ACCOUNT;
	if (account->flags & STORE_ACCOUNT_DISABLED)
		return "account suspended";
	return *account->hash ? NULL : "the account has no login: set one with user passwd --generate";
}

struct search {
	struct token_user *user;
	const struct node *node;
	char address[ADDRESS_MAX]; /* of the token's name; "" if it has none */
	bool is_there;             /* *user->account has that address */
	bool has_id;               /* the token's ID has selected the entry */
	struct directory_listing found;
	struct keel_buffer id, cause;
};

static void search_exit(struct search *search)
{
	directory_listing_free(&search->found);
	keel_buffer_free(&search->id);
	keel_buffer_free(&search->cause);
}

static int search_fail(const struct search *search, int error, const char *why)
{
	snprintf(search->user->why, sizeof(search->user->why), "%s", why);
	return error;
}

static int address_look_up(struct search *search)
{
	struct mail_account find = { .address = search->address, .account = search->user->account, .current = true };

	if (token_user_parse(search->user->client, search->user->check->user, search->address))
		return 0;
	search->is_there = mail_account(search->node->mail, &find) == MAIL_DONE;
	if (search->is_there || find.call.error == -ENOENT)
		return 0;
	return search_fail(search, -EAGAIN, "the store is unavailable");
}

/* A token that finds its account by name may be that of the address's former owner. */
static int former_owner_check(const struct search *search)
{
	const int64_t issued = search->user->check->issued;
	const struct store_account *account = search->user->account;
	struct store_account entry = { .flags = 0 };
	struct used_name mark = { .time_le = 0 };
	int ret = 0;

	if (search->id.len) {
		directory_account_set_id(&entry, (const char *)search->id.data);
		ret = used_name_read(search->node->mail, entry.hash, &mark);
	}
	if (used_name_time(&mark))
		return search_fail(search, -ENOENT, "the token's user has left the directory");
	if (!ret && issued > 0 && *search->address)
		ret = used_name_read(search->node->mail, search->address, &mark);
	if (!ret && (issued <= 0 || used_name_time(&mark) < (uint64_t)issued))
		return 0;
	if (!ret)
		ret = person_has_id(search->node->mail, account, &mark.owner);
	if (ret < 0)
		return search_fail(search, -EAGAIN, "the store is unavailable");
	return ret ? 0 : search_fail(search, -ENOENT, "the token is from before its address changed hands");
}

/* Lists the entries that the token names: by ID, or else as a password login would find them. */
static int entries_find(struct search *search)
{
	const struct oauth_check *check = search->user->check;
	struct directory *directory = search->node->directory;
	int ret = 0;

	if (search->id.len)
		ret = directory_find_id(directory, keel_buffer_text(&search->id), &search->found, &search->cause);
	search->has_id = search->found.users.len > 0;
	/* A server folds more characters than the provider does. */
	if (ret || search->has_id || !*search->address)
		return ret;
	ret = directory_find_excluded(directory, check->user, &search->cause);
	if (!ret)
		ret = directory_find(directory, check->user, &search->found, &search->cause);
	if (!ret && !search->found.users.len && !strchr(check->user, '@'))
		ret = directory_find(directory, search->address, &search->found, &search->cause);
	if (!ret && search->found.users.len && *check->config->id_claim)
		return -EPERM;
	return ret;
}

static int entry_follow(struct search *search)
{
	size_t n;
	const struct directory_entry *entry = directory_entries_get(&search->found.users, &n);
	int ret;

	if (n > 1)
		return search_fail(search, -ENOENT,
				   "several users of the directory have the token's name; set oauth.id_claim");
	if (n && entry->lock)
		return search_fail(search, -ENOENT, "the user is locked in the directory");
	if (n) {
		ret = directory_account_find(search->node->mail, entry, search->user->account);
		if (ret && ret != -ENOENT)
			return search_fail(search, -EAGAIN, "the store is unavailable");
		return ret ? search_fail(search, ret, "the token's user of the directory has no account") : 0;
	}
	if (search->is_there && directory_account_id(search->user->account))
		return search_fail(search, -ENOENT, "the directory no longer has a user of the token's name");
	return search->is_there ? 0 : search_fail(search, -ENOENT, NO_ACCOUNT);
}

static int search_run(struct search *search)
{
	const struct token_user *user = search->user;
	struct directory_config config;
	const char *id;
	int ret = address_look_up(search);

	directory_config_get(search->node->directory, &config);
	password_wipe(config.bind_password, sizeof(config.bind_password));
	if (ret)
		return ret;
	if (!config.n_servers)
		return search->is_there ? 0 : search_fail(search, -ENOENT, NO_ACCOUNT);
	id = search->is_there ? directory_account_id(user->account) : NULL;
	if (!directory_id_parse(&config, user->check->id, &search->id))
		keel_buffer_clear(&search->id);
	search->has_id = id && search->id.len && !strcmp(id, keel_buffer_text(&search->id));
	if (search->has_id)
		return 0;
	ret = entries_find(search);
	if (ret == -EEXIST)
		return search_fail(search, -ENOENT,
				   "an entry outside directory.user_filter has the token's name; set oauth.id_claim");
	if (ret == -EPERM)
		return search_fail(search, -ENOENT, "the token's ID is not that of a user of the directory");
	if (ret)
		return search_fail(search, -EAGAIN, "the directory is unavailable");
	return entry_follow(search);
}

int token_user_find(struct token_user *user)
{
	KEEL_CLEANUP(search_exit) struct search search = { user, user->client->loop->node };
	int ret = search_run(&search);
	const char *why;

	if (!ret && !search.has_id)
		ret = former_owner_check(&search);
	if (ret)
		return ret;
	why = account_refuse(user->account);
	if (why)
		return search_fail(&search, -ENOENT, why);
	user->has_entry_id = search.has_id;
	return token_binding_check(user, search.node->mail);
}

bool token_user_has_name(const struct token_user *user, const char *name)
{
	KEEL_CLEANUP(search_exit) struct search search = { NULL };
	const char *id = directory_account_id(user->account);
	const struct directory_entry *entry;
	size_t n;

	if (!id || directory_find(user->client->loop->node->directory, name, &search.found, &search.cause))
		return false;
	entry = directory_entries_get(&search.found.users, &n);
	return n == 1 && entry->id && !strcmp(entry->id, id);
}
