// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/admin/domain/domain_end.h"
#include "porcupined/admin/listing.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

int admin_domain(json_t *request, char out[256], struct keel_buffer *error)
{
	const char *text;
	int ret = admin_text(request, "domain", &text, error);

	if (ret)
		return ret;
	ret = address_domain(text, out);
	return ret ? admin_say(error, ret, "%s is not a domain", text) : 0;
}

int admin_domain_check_local(const struct admin *admin, const char *domain, struct keel_buffer *error)
{
	struct mail_resolve found;
	const int ret = admin_resolve(admin->mail, domain, &found);

	if (ret)
		return admin_say(error, ret, "domain %s: %s", domain, strerror(-ret));
	if (!found.local)
		return admin_say(error, -ENOENT, "domain %s is not local: add it first%s", domain,
				 remedy_hint("domain add", domain).text);
	return 0;
}

/* With the postmaster's account, unless the address is taken. It has no password: nobody logs in until one is set. */
static int add(const struct admin *admin, const char *domain, struct keel_buffer *error)
{
	struct mail_edit edits[2] = { admin_edit(MAIL_EDIT_DOMAIN, domain), { MAIL_EDIT_ACCOUNT } };
	char *postmaster = edits[1].account.address;
	struct mail_resolve found;
	int ret;

	snprintf(postmaster, STORE_ADDRESS_MAX, "postmaster@%s", domain);
	ret = admin_resolve(admin->mail, postmaster, &found);
	/* In a cluster, an earlier try may have stored only the domain. */
	if (!ret && found.local && !found.n && mail_replicated(admin->mail))
		return admin_commit(admin, edits + 1, 1, error);
	if (found.local)
		return admin_say(error, -EEXIST, "domain %s is already local", domain);
	if (ret)
		return admin_say(error, ret, "domain %s: %s", domain, strerror(-ret));
	ret = domain_history_end(admin, domain, true);
	if (ret)
		return admin_change_failed(admin, ret, "cannot close the history of the domain's former owner", error);
	return admin_commit(admin, edits, found.n ? 1 : 2, error);
}

ADMIN_RUN(admin_domain_add)
{
	char domain[256];
	int ret = admin_domain(request, domain, error);

	if (ret)
		return ret;
	pthread_mutex_lock(&admin_lock);
	ret = add(admin, domain, error);
	pthread_mutex_unlock(&admin_lock);
	if (!ret)
		*result = json_pack("{s:s}", "domain", domain);
	return ret;
}

ADMIN_RUN(admin_domain_list)
{
	static const struct listing_type domains = { STORE_SET_DOMAINS, "domains" };

	return listing_run(admin, &domains, request, result, error);
}

/* What a domain holds, and the edits that remove it. */
struct removal {
	const char *domain;
	struct keel_buffer *edits;         /* struct mail_edit */
	uint64_t users, aliases, messages; /* the postmaster's account is not counted as a user */
	uint64_t lists;
};

static int removal_add(struct removal *r, struct mail_edit edit)
{
	return keel_buffer_append(r->edits, &edit, sizeof(edit));
}

static int remove_user(const struct store_account *account, const struct store_usage *usage, void *arg)
{
	struct removal *r = arg;

	r->messages += usage->messages;
	if (account->flags & STORE_ACCOUNT_LIST)
		r->lists++;
	else
		r->users += !admin_is_postmaster(account->address);
	return removal_add(r, (struct mail_edit){ MAIL_EDIT_ACCOUNT_REMOVE, *account });
}

static int remove_alias(const char *alias, const char *targets, void *arg)
{
	struct removal *r = arg;

	r->aliases++;
	return removal_add(r, admin_edit(MAIL_EDIT_ALIAS_REMOVE, alias));
}

static int removal_collect(struct mail *mail, struct removal *r)
{
	static const enum store_set sets[] = { STORE_SET_USERS, STORE_SET_LISTS, STORE_SET_ALIASES };
	int ret = 0;

	for (size_t i = 0; !ret && i < KEEL_COUNT(sets); i++) {
		const struct store_query query = { sets[i], r->domain };
		struct mail_list list = { .kind = mail_query_kind(&query),
					  .query = &query,
					  .each_account = remove_user,
					  .each_alias = remove_alias,
					  .arg = r };

		ret = admin_list(mail, &list);
	}
	return ret;
}

/* Rights end first, so that no failure leaves one to the domain's next owner. */
static int removal_run(const struct admin *admin, const struct removal *r, json_t *ended, struct keel_buffer *error)
{
	KEEL_CLEANUP(references_exit) struct references references = { admin, r->domain };
	json_auto_t *rows = NULL;
	int ret = domain_rights_end(admin, r->domain, ended);

	if (!ret)
		ret = domain_history_end(admin, r->domain, false);
	/* Adding and removing the empty domain must not turn all its former users into earlier leavers. */
	if (!ret && r->users)
		ret = domain_removal_record(admin, r->domain);
	if (ret)
		return admin_change_failed(admin, ret, "cannot end the roles and tokens of the domain", error);
	ret = persons_remove(&references, (struct mail_edit *)(void *)r->edits->data,
			     r->edits->len / sizeof(struct mail_edit), &(uint64_t){ 0 }, error);
	rows = references_publish(&references);
	json_array_extend(ended, rows);
	return ret;
}

ADMIN_RUN(admin_domain_remove)
{
	json_auto_t *ended = json_array();
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer edits;
	char domain[256];
	struct removal r = { .domain = domain, .edits = &edits };
	struct mail_resolve found;
	int ret = admin_domain(request, domain, error);

	keel_buffer_init(&edits, 0);
	if (ret)
		return ret;
	pthread_mutex_lock(&admin_lock);
	ret = admin_resolve(admin->mail, domain, &found);
	if (!ret && !found.local)
		ret = admin_say(error, -ENOENT, "domain %s is not local%s", domain,
				admin_dkim_remove(admin, domain) > 0 ? "; its remaining DKIM keys have been removed"
								     : "");
	if (!ret)
		ret = removal_collect(admin->mail, &r);
	if (!ret)
		ret = removal_add(&r, admin_edit(MAIL_EDIT_DOMAIN_REMOVE, domain));
	if (!ret && (r.users || r.lists || r.aliases || r.messages) && !json_is_true(json_object_get(request, "force")))
		ret = admin_say(error, -ENOTEMPTY,
				"domain %s has %llu users, %llu lists, %llu aliases and %llu messages: remove them, "
				"or use %s",
				domain, (unsigned long long)r.users, (unsigned long long)r.lists,
				(unsigned long long)r.aliases, (unsigned long long)r.messages,
				remedy_option("force").text);
	if (!ret)
		ret = removal_run(admin, &r, ended, error);
	/* Last, so that a domain that stays keeps signing. */
	if (!ret && admin_dkim_remove(admin, domain) < 0)
		ret = admin_say(error, -EAGAIN,
				"domain %s is removed, but its DKIM keys may remain: repeat the command", domain);
	pthread_mutex_unlock(&admin_lock);
	if (ret)
		return error->len ? ret : admin_say(error, ret, "domain %s: %s", domain, strerror(-ret));
	*result = json_pack("{s:s, s:I, s:I, s:I, s:I}", "domain", domain, "users", (json_int_t)r.users, "lists",
			    (json_int_t)r.lists, "aliases", (json_int_t)r.aliases, "messages", (json_int_t)r.messages);
	if (json_array_size(ended))
		json_object_set(*result, "references", ended);
	return 0;
}

/* ---- the node's own questions ------------------------------------------------------------------------ */

/* Sets out if the domain has a postmaster. Returns 0, or the error of a call that found no answer. */
static int first_postmaster(struct mail *mail, struct mail_call mode, const char *domain, char out[STORE_ADDRESS_MAX])
{
	struct mail_resolve found = { mode };

	snprintf(found.address, sizeof(found.address), "postmaster@%s", domain);
	if (mail_resolve(mail, &found) == MAIL_DONE && found.n)
		strcpy(out, found.address);
	return found.call.outcome == MAIL_UNKNOWN || found.call.error == -EAGAIN ? found.call.error : 0;
}

static int domain_collect(const char *domain, void *names)
{
	return keel_buffer_append(names, domain, strlen(domain) + 1);
}

int admin_postmaster(struct mail *mail, const char *hostname, uint32_t timeout_ms, char out[STORE_ADDRESS_MAX])
{
	const struct mail_call mode = { .synced = true,
					.timeout_ms = timeout_ms }; /* a node starts without a majority */
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names;
	char domain[256], earlier[256];
	int ret;

	keel_buffer_init(&names, 0);
	snprintf(earlier, sizeof(earlier), "%s", *out ? strrchr(out, '@') + 1 : "");
	*out = '\0';
	ret = address_domain(hostname, domain) ? 0 : first_postmaster(mail, mode, domain, out);
	if (!ret && !*out && *earlier)
		ret = first_postmaster(mail, mode, earlier, out);
	if (!ret && !*out)
		ret = admin_list(mail, &(struct mail_list){ mode, MAIL_LIST_DOMAINS, .each_name = domain_collect,
							    .arg = &names });
	for (size_t at = 0; !ret && !*out && at < names.len; at += strlen((const char *)names.data + at) + 1)
		ret = first_postmaster(mail, mode, (const char *)names.data + at, out);
	return ret;
}

static int any(const char *domain, void *arg)
{
	return 1;
}

int admin_first_domain(const struct admin *admin, const char *hostname, bool *added, struct keel_buffer *error)
{
	char domain[256];
	int ret = admin_list(admin->mail, &(struct mail_list){ .kind = MAIL_LIST_DOMAINS, .each_name = any });

	*added = false;
	if (ret < 0)
		return admin_say(error, ret, "cannot list the domains: %s", strerror(-ret));
	if (ret || mail_writable(admin->mail) == -EROFS || address_domain(hostname, domain))
		return 0;
	ret = add(admin, domain, error);
	*added = !ret;
	return ret;
}
