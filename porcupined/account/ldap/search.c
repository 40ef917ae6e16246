// SPDX-License-Identifier: GPL-2.0-or-later
/* The requests: list everything, find a login name, check a password, and notice its change. */
#include <errno.h>
#include <stdio.h>

#include "porcupined/account/ldap/session.h"
#include "tools/lib/keel/cleanup.h"

struct collection {
	struct directory_listing *listing;
	struct keel_buffer *entries;
};

void directory_listing_free(struct directory_listing *listing)
{
	keel_arena_free(&listing->arena);
	keel_buffer_free(&listing->users);
	keel_buffer_free(&listing->groups);
	keel_buffer_free(&listing->others);
	keel_buffer_free(&listing->referrals);
}

static int entry_collect(struct session *session, LDAPMessage *message, void *arg)
{
	const struct collection *collection = arg;
	struct directory_entry entry;
	int ret;

	if (collection->entries->len / sizeof(entry) == DIRECTORY_ENTRIES_MAX)
		return session_fail(session, "search: more than %d entries; narrow directory.base or the filters",
				    DIRECTORY_ENTRIES_MAX);
	ret = entry_read(session, message, &collection->listing->arena, &entry);
	return ret ? ret : keel_buffer_append(collection->entries, &entry, sizeof(entry));
}

static int referral_collect(const char *url, void *arg)
{
	struct directory_listing *listing = ((const struct collection *)arg)->listing;
	const char *copy = entry_text_copy(&listing->arena, url, strlen(url));

	return copy ? keel_buffer_append(&listing->referrals, (const void *)&copy, sizeof(copy)) : -ENOMEM;
}

/* Replaces the listing, of which another server may have sent a part. */
static int users_search(struct session *session, const char *filter, int limit, struct directory_listing *listing)
{
	const struct directory_config *config = &session->config;
	const char *const attributes[] = { config->id_attribute,
					   config->mail_attribute,
					   config->alias_attribute,
					   config->login_attribute,
					   config->name_attribute,
					   "cn",
					   LOCK_ATTRIBUTES,
					   *config->quota_attribute ? config->quota_attribute : NULL,
					   NULL };
	struct collection users = { listing, &listing->users };

	directory_listing_free(listing);
	memcpy(listing->server, config->servers[session->server].url, sizeof(listing->server));
	return session_search(session, &(struct session_search){ config->base, LDAP_SCOPE_SUBTREE, filter, attributes,
								 limit, entry_collect, &users, referral_collect });
}

/* A group may have members that are no users of this site. */
static int others_search(struct session *session, struct directory_listing *listing)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer filter = { 0 };
	const struct directory_config *config = &session->config;
	const char *const attributes[] = { config->id_attribute, config->mail_attribute, config->login_attribute,
					   LOCK_ATTRIBUTES, NULL };
	struct collection others = { listing, &listing->others };

	keel_buffer_printf(&filter, "(&(%s=*)(!%s))", config->mail_attribute, config->user_filter);
	if (filter.failed || !keel_buffer_text(&filter))
		return -ENOMEM;
	return session_search(session,
			      &(struct session_search){ config->base, LDAP_SCOPE_SUBTREE, keel_buffer_text(&filter),
							attributes, 0, entry_collect, &others });
}

static int list_run(struct session *session, void *arg)
{
	const struct directory_config *config = &session->config;
	const char *const attributes[] = { config->id_attribute,
					   config->mail_attribute,
					   config->alias_attribute,
					   "member",
					   "uniqueMember",
					   "memberUid",
					   NULL };
	struct directory_listing *listing = arg;
	struct collection groups = { listing, &listing->groups };
	int ret = users_search(session, config->user_filter, 0, listing);

	if (!ret)
		ret = session_search(session,
				     &(struct session_search){ config->base, LDAP_SCOPE_SUBTREE, config->group_filter,
							       attributes, 0, entry_collect, &groups });
	return ret || !listing->groups.len ? ret : others_search(session, listing);
}

int directory_list(struct directory *directory, struct directory_listing *out, struct keel_buffer *error)
{
	return session_run(directory, SESSION_PATIENT, list_run, out, error);
}

/* ---- a login name ---- */

struct finding {
	const char *name;
	struct directory_listing *listing;
	bool is_excluded; /* looks for those who can log in elsewhere, but are no users here */
};

static void term_append(struct keel_buffer *filter, const char *attribute, const char *prefix, const char *name)
{
	keel_buffer_printf(filter, "(%s=%s", attribute, prefix);
	entry_escape(filter, name, strlen(name));
	keel_buffer_putc(filter, ')');
}

static int find_run(struct session *session, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer filter = { 0 };
	const struct directory_config *config = &session->config;
	const struct finding *finding = arg;

	if (finding->is_excluded)
		keel_buffer_printf(&filter, "(&(!%s)(%s=*)(|", config->user_filter, config->login_attribute);
	else
		keel_buffer_printf(&filter, "(&%s(|", config->user_filter);
	term_append(&filter, config->login_attribute, "", finding->name);
	if (strchr(finding->name, '@')) {
		term_append(&filter, config->mail_attribute, "", finding->name);
		term_append(&filter, config->alias_attribute, "", finding->name);
		term_append(&filter, config->alias_attribute, "smtp:", finding->name);
		if (*config->principal_attribute)
			term_append(&filter, config->principal_attribute, "", finding->name);
	}
	if (keel_buffer_puts(&filter, "))") || !keel_buffer_text(&filter))
		return -ENOMEM;
	return users_search(session, keel_buffer_text(&filter), 2, finding->listing);
}

int directory_find(struct directory *directory, const char *name, struct directory_listing *out,
		   struct keel_buffer *error)
{
	return session_run(directory, SESSION_LOGIN, find_run, &(struct finding){ name, out }, error);
}

int directory_find_excluded(struct directory *directory, const char *name, struct keel_buffer *error)
{
	KEEL_CLEANUP(directory_listing_free) struct directory_listing found = { .server = "" };
	const int ret = session_run(directory, SESSION_LOGIN, find_run, &(struct finding){ name, &found, true }, error);
	size_t n;
	const struct directory_entry *entries = directory_entries_get(&found.users, &n);

	/* A disabled entry often keeps the address of its successor, and gets no token. */
	return ret || !n || (n == 1 && entries->lock) ? ret : -EEXIST;
}

/* The finding's name is an ID, which is escaped already. */
static int find_id_run(struct session *session, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer any = { 0 }, user = { 0 };
	const struct directory_config *config = &session->config;
	const struct finding *finding = arg;
	int ret;

	keel_buffer_printf(&any, "(%s=%s)", config->id_attribute, finding->name);
	keel_buffer_printf(&user, "(&%s(%s=%s))", config->user_filter, config->id_attribute, finding->name);
	if (any.failed || user.failed || !keel_buffer_text(&any) || !keel_buffer_text(&user))
		return -ENOMEM;
	ret = users_search(session, keel_buffer_text(&any), 2, finding->listing);
	if (ret || !finding->listing->users.len)
		return ret;
	ret = users_search(session, keel_buffer_text(&user), 2, finding->listing);
	return ret || finding->listing->users.len ? ret : -EPERM;
}

int directory_find_id(struct directory *directory, const char *id, struct directory_listing *out,
		      struct keel_buffer *error)
{
	return session_run(directory, SESSION_LOGIN, find_id_run, &(struct finding){ id, out }, error);
}

/* ---- a password ---- */

struct attempt {
	const char *id, *password;
	char *dn; /* as the server has sent it */
	unsigned matches;
	bool is_locked;
};

static int dn_keep(struct session *session, LDAPMessage *message, void *arg)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { NULL };
	struct attempt *attempt = arg;
	struct directory_entry entry;
	int ret;

	if (attempt->matches++)
		return 0;
	ret = entry_read(session, message, &arena, &entry);
	if (ret)
		return ret;
	attempt->is_locked = entry.lock != NULL;
	attempt->dn = ldap_get_dn(session->ldap, message);
	return attempt->dn ? 0 : -ENOMEM;
}

/* The search is by ID, so a password never opens the account of an earlier user of the address. */
static int authenticate_run(struct session *session, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer filter = { 0 };
	static const char *const attributes[] = { LOCK_ATTRIBUTES, NULL };
	const struct directory_config *config = &session->config;
	struct attempt attempt = *(const struct attempt *)arg;
	int ret = keel_buffer_printf(&filter, "(&%s(%s=%s))", config->user_filter, config->id_attribute, attempt.id);

	if (ret || !keel_buffer_text(&filter))
		return -ENOMEM;
	ret = session_search(session,
			     &(struct session_search){ config->base, LDAP_SCOPE_SUBTREE, keel_buffer_text(&filter),
						       attributes, 2, dn_keep, &attempt });
	if (!ret && (attempt.matches != 1 || !*attempt.dn))
		ret = -ENOENT;
	if (!ret && attempt.is_locked)
		ret = -EACCES;
	if (!ret)
		ret = session_bind(session, attempt.dn, attempt.password);
	ldap_memfree(attempt.dn);
	return ret;
}

int directory_authenticate(struct directory *directory, const char *id, const char *password, struct keel_buffer *error)
{
	/* A bind without a password succeeds on many servers, as an anonymous one (RFC 4513 5.1.2). */
	if (!*password)
		return -EACCES;
	return session_run(directory, SESSION_LOGIN, authenticate_run, &(struct attempt){ id, password }, error);
}

/* ---- the change of a password ---- */

/* Of Active Directory, a password policy and FreeIPA. OpenLDAP always has the last, which follows any change. */
static const char *const stamp_attributes[] = { "pwdLastSet", "pwdChangedTime", "krbLastPwdChange", "entryCSN", NULL };

struct stamp_request {
	const char *id;
	struct keel_buffer *stamp;
};

static int stamp_keep(struct session *session, LDAPMessage *message, void *arg)
{
	struct keel_buffer *stamp = arg;

	for (const char *const *name = stamp_attributes; *name && !stamp->len; name++) {
		struct berval **values = ldap_get_values_len(session->ldap, message, *name);

		if (values && *values)
			entry_escape(stamp, values[0]->bv_val, values[0]->bv_len);
		ldap_value_free_len(values);
	}
	return stamp->failed ? -ENOMEM : 0;
}

static int stamp_run(struct session *session, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer filter = { 0 };
	const struct directory_config *config = &session->config;
	const struct stamp_request *request = arg;

	keel_buffer_clear(request->stamp);
	keel_buffer_printf(&filter, "(%s=%s)", config->id_attribute, request->id);
	if (filter.failed || !keel_buffer_text(&filter))
		return -ENOMEM;
	return session_search(session,
			      &(struct session_search){ config->base, LDAP_SCOPE_SUBTREE, keel_buffer_text(&filter),
							stamp_attributes, 2, stamp_keep, request->stamp });
}

int directory_stamp_read(struct directory *directory, const char *id, struct keel_buffer *stamp,
			 struct keel_buffer *error)
{
	return session_run(directory, SESSION_LOGIN, stamp_run, &(struct stamp_request){ id, stamp }, error);
}
