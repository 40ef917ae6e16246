// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/role/contact.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/admin/person/reference_setting.h"
#include "porcupined/admin/role/administrators.h"
#include "porcupined/admin/role/contact_targets.h"
#include "porcupined/admin/role/role.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/postmaster.h"
#include "porcupined/mail/reader/reader.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/rules.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

/* ---- candidates ---- */

/* Tries one candidate after another, until one has a reader. */
struct search {
	struct mail *mail;
	const struct rules *rules;
	struct mail_resolve *request;
	const char *domain; /* of the request's address */
	bool is_partial;    /* a candidate in an unavailable shard is skipped */
	bool is_final;      /* no further candidate may stand in */
	bool is_for_site;   /* the search has come to the site's postmaster */
	json_t *holders;    /* of roles; NULL until they are needed */
	bool has_all_holders;
	struct mail_targets read; /* of the candidates that have a reader */
	struct mail_targets kept; /* of the first candidate that has targets, but no reader */
};

static void search_exit(struct search *search)
{
	json_decref(search->holders);
	mail_targets_free(&search->read);
	mail_targets_free(&search->kept);
}

/* Returns 1, 0 or -errno. An alias to /dev/null is the operator's decision, but a catch-all is none about this name. */
static int targets_have_reader(const struct search *search, const struct mail_targets *targets, bool is_catch_all)
{
	size_t n;
	const struct mail_target *rows = mail_targets_get(targets, &n);
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++) {
		if (rows[i].kind == MAIL_TARGET_ACCOUNT)
			ret = address_has_reader(search->mail, search->rules->settings.forward_allowed_domains,
						 contact_target_address(targets, &rows[i]), false);
		else
			ret = rows[i].kind == MAIL_TARGET_FORWARD || !is_catch_all;
	}
	return ret;
}

/* With is_keeper, targets without a reader store the message, unless earlier ones do. */
static int search_take(struct search *search, const struct mail_targets *targets, bool is_catch_all, bool is_keeper)
{
	const int ret = targets_have_reader(search, targets, is_catch_all);

	if (ret < 0)
		return ret;
	if (ret)
		return contact_targets_append(&search->read, targets, false);
	if (!is_keeper || search->kept.rows.len)
		return 0;
	return contact_targets_append(&search->kept, targets, false);
}

static struct mail_resolve candidate_init(const struct mail_resolve *request, const char *address,
					  struct mail_targets *targets)
{
	struct mail_resolve candidate = { .sender = request->sender,
					  .targets = targets,
					  .check_quota = request->check_quota,
					  .size = request->size,
					  .default_quota = request->default_quota,
					  .is_notice = request->is_notice };

	snprintf(candidate.address, sizeof(candidate.address), "%s", address);
	return candidate;
}

static int search_try(struct search *search, const char *address, bool is_keeper)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve candidate = candidate_init(search->request, address, &targets);

	if (!*address)
		return 0;
	if (mail_resolve(search->mail, &candidate) != MAIL_DONE)
		return candidate.call.error;
	return search_take(search, &targets, false, is_keeper);
}

static int search_try_setting(struct search *search, bool is_keeper)
{
	char address[STORE_ADDRESS_MAX];
	int ret;

	if (!search->rules->postmaster_set)
		return 0;
	ret = reference_setting_follow(search->mail, search->rules->postmaster, address);
	return ret ? ret : search_try(search, address, is_keeper);
}

static int search_load_holders(struct search *search)
{
	if (search->holders)
		return 0;
	search->holders = json_array();
	return role_holders_survey(search->mail, search->is_partial, search->holders, &search->has_all_holders);
}

/* A customer controls every address of its domain, so the site's mail must go to none of them. Returns 1, 0 or -errno. */
static int search_has_customer(struct search *search, const char *domain)
{
	const int ret = search_load_holders(search);

	if (ret)
		return ret;
	/* A holder whom a partial search has missed may be the customer. */
	if (!search->has_all_holders)
		return -EAGAIN;
	return role_domain_is_delegated(search->mail, search->holders, domain);
}

static int search_try_administrators(struct search *search, const char *domain)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer addresses = { 0 };
	int ret = search_load_holders(search);

	if (!ret)
		ret = administrators_select(search->mail, search->holders, domain, &addresses);
	for (size_t at = 0; !ret && at < addresses.len; at += strlen((const char *)addresses.data + at) + 1)
		ret = search_try(search, (const char *)addresses.data + at, false);
	/* While a colleague gets the message, a full mailbox must not bounce it, and name its owner to the sender. */
	contact_targets_drop_full(&search->read);
	return ret;
}

/* ---- steps ---- */

/* Returns 1, 0 or -errno. */
static int host_has_user(const char *name)
{
	struct passwd entry, *found = NULL;
	char texts[4096];
	const int error = getpwnam_r(name, &entry, texts, sizeof(texts), &found);

	if (found || error == ERANGE)
		return 1;
	/* getpwnam(3) lists these for a name that was not found. */
	return !error || error == ENOENT || error == ESRCH ? 0 : -EAGAIN;
}

/* Whether another recipient may stand in for the address. Returns 1, 0 or -errno. */
static int search_has_contact(const struct search *search)
{
	const struct mail_resolve *request = search->request;
	const struct rules *rules = search->rules;
	char name[STORE_ADDRESS_MAX];

	if (request->contact == MAIL_CONTACT_ALIAS)
		return 0;
	if (request->contact == MAIL_CONTACT_DOMAIN)
		return request->local;
	/* Mail for the host's own name has nowhere else to go, also while that is no local domain. */
	if (!request->local && strcmp(rules->origin, rules->hostname) != 0)
		return 0;
	snprintf(name, sizeof(name), "%.*s", (int)strcspn(request->address, "@"), request->address);
	if (!strcmp(name, "root"))
		return 1;
	return host_has_user(name);
}

static int step_address(struct search *search)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve *request = search->request;
	struct mail_resolve own = candidate_init(request, request->address, &targets);
	int ret;

	own.author = request->author;
	mail_resolve(search->mail, &own);
	/* Asked separately, to tell the catch-all's targets from the address's own. */
	if (!own.call.error && own.local && !own.n) {
		own.call = (struct mail_call){ 0 };
		own.local_part = request->local_part;
		mail_resolve(search->mail, &own);
	}
	/* Without this answer, the domain may even be another site's. */
	search->is_final = true;
	if (own.call.error)
		return own.call.error;
	request->local = own.local;
	ret = search_has_contact(search);
	if (ret < 0)
		return ret;
	search->is_final = !ret;
	if (search->is_final)
		return contact_targets_append(&search->read, &targets, false);
	request->local = true;
	ret = request->contact == MAIL_CONTACT_HOST_USER && own.n ? search_has_customer(search, search->domain) : 0;
	if (ret)
		return ret < 0 ? ret : 0;
	/* A catch-all without a reader may only discard. */
	return search_take(search, &targets, own.local_part, !own.local_part);
}

static int step_domain_administrators(struct search *search)
{
	return search_try_administrators(search, search->domain);
}

static int step_site_administrators(struct search *search)
{
	return search_try_administrators(search, NULL);
}

/* Without the setting, the site's postmaster may be in the hands of another domain's administrator. */
static int step_named_postmaster(struct search *search)
{
	return search_try_setting(search, false);
}

static int step_domain_postmaster(struct search *search)
{
	char address[STORE_ADDRESS_MAX + sizeof("postmaster@")];

	snprintf(address, sizeof(address), "postmaster@%s", search->domain);
	return search_try(search, address, true);
}

/* For the site's own mail. */
static int search_try_postmaster(struct search *search, const char *domain)
{
	char address[STORE_ADDRESS_MAX + sizeof("postmaster@")];
	const int ret = search_has_customer(search, domain);

	if (ret)
		return ret < 0 ? ret : 0;
	snprintf(address, sizeof(address), "postmaster@%s", domain);
	return search_try(search, address, true);
}

static int step_site_postmaster(struct search *search)
{
	const struct rules *rules = search->rules;
	const char *at = strrchr(rules->own_postmaster, '@');
	char host[256];
	int ret;

	search->is_for_site = search->request->contact != MAIL_CONTACT_DOMAIN;
	if (search->kept.rows.len && !search->is_for_site)
		return 0;
	ret = search_try_setting(search, true);
	if (ret || search->read.rows.len)
		return ret;
	if (rules->postmaster_set && search->kept.rows.len)
		return 0;
	/* RFC 5321 4.5.1: also while the setting names no address that exists. */
	if (rules->postmaster_pending)
		return -EAGAIN;
	if (!at || address_domain(rules->hostname, host) || strcmp(at + 1, host) != 0)
		return 0;
	return search_try_postmaster(search, host);
}

static int domain_collect(const char *domain, void *domains)
{
	return json_array_append_new(domains, json_string(domain)) ? -ENOMEM : 0;
}

/* Of several domains, any may be a customer's, even without a role. Only a node's host name is known to be the site's. */
static int step_standby_postmaster(struct search *search)
{
	json_auto_t *domains = json_array();
	struct mail_list list = { .kind = MAIL_LIST_DOMAINS, .each_name = domain_collect, .arg = domains };
	int ret;

	/* An administrator whom a partial search has missed comes first; search_complete() then searches again. */
	if (search->is_partial || search->kept.rows.len)
		return 0;
	ret = admin_list(search->mail, &list);
	for (size_t i = 0; !ret && !search->read.rows.len && i < json_array_size(domains); i++) {
		const char *domain = json_string_value(json_array_get(domains, i));

		if (json_array_size(domains) == 1 || mail_has_node(search->mail, domain))
			ret = search_try_postmaster(search, domain);
	}
	return ret;
}

#define STEPS_MAX 7

static int (*const steps[][STEPS_MAX])(struct search *search) = {
	[MAIL_CONTACT_SITE] = { step_site_postmaster, step_site_administrators, step_standby_postmaster },
	[MAIL_CONTACT_HOST_USER] = { step_address, step_site_postmaster, step_site_administrators,
				     step_standby_postmaster },
	[MAIL_CONTACT_ALIAS] = { step_address },
	[MAIL_CONTACT_DOMAIN] = { step_address, step_domain_administrators, step_named_postmaster,
				  step_site_administrators, step_domain_postmaster, step_site_postmaster,
				  step_standby_postmaster },
};

/* ---- the answer ---- */

static int search_run(struct search *search)
{
	const enum mail_contact contact = search->request->contact;
	int skipped = 0;

	for (size_t i = 0; i < STEPS_MAX && steps[contact][i]; i++) {
		const int ret = steps[contact][i](search);

		if (search->is_final || (ret && !search->is_partial))
			return ret;
		if (search->read.rows.len)
			return 0;
		skipped = skipped ? skipped : ret;
	}
	return skipped;
}

/* The message about a problem is a notice too, and must not raise the next one. */
static void unread_report(const struct mail_resolve *request)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 3600 };

	keel_log_limited(&limit, KEEL_LOG_NOTICE,
			 "mail has no reader, and no active account has the role administrator", "address",
			 request->address, NULL);
	if (!request->is_notice)
		keel_count(&node_metric.contacts_unread);
}

static struct search search_init(struct mail *mail, const struct rules *rules, struct mail_resolve *request)
{
	const char *at = strrchr(request->address, '@');

	return (struct search){ .mail = mail, .rules = rules, .request = request, .domain = at ? at + 1 : "" };
}

static int search_complete(struct search *search)
{
	int ret;

	/* No sender repeats a notice, so it goes to the readers who can be reached now. */
	search->is_partial = search->request->is_notice;
	ret = search_run(search);
	if (ret || search->read.rows.len || search->is_final)
		return ret;
	/* A holder of a role that was left out may be a reader. */
	if (search->is_partial) {
		search_exit(search);
		*search = search_init(search->mail, search->rules, search->request);
		ret = search_run(search);
	}
	if (ret || search->read.rows.len)
		return ret;
	unread_report(search->request);
	if (search->kept.rows.len)
		return 0;
	/* Not even a mailbox of the site's own exists, so the sender must keep the message. */
	if (search->request->is_notice)
		keel_count(&node_metric.contacts_unread);
	return -EAGAIN;
}

static int search_append(const struct search *search, struct mail_targets *out)
{
	const int ret = contact_targets_append(out, &search->read, false);

	/* A mailbox that nobody empties must not cause bounces of mail that has reached a reader. */
	return ret ? ret : contact_targets_append(out, &search->kept, search->read.rows.len > 0);
}

static int postmaster_append(const struct search *alias, const char *address, struct mail_targets *out)
{
	struct mail_resolve request = candidate_init(alias->request, address, out);
	KEEL_CLEANUP(search_exit) struct search search = search_init(alias->mail, alias->rules, &request);
	int ret;

	request.contact = MAIL_CONTACT_DOMAIN;
	ret = search_complete(&search);
	return ret ? ret : search_append(&search, out);
}

/* An alias for the postmaster, such as webmaster, has the postmaster's readers. */
static int alias_append(const struct search *search, struct mail_targets *out)
{
	size_t n;
	const struct mail_target *rows = mail_targets_get(&search->read, &n);
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++) {
		if (mail_target_is_postmaster(&search->read, &rows[i]))
			ret = postmaster_append(search, contact_target_address(&search->read, &rows[i]), out);
		else
			ret = contact_target_append(out, &search->read, &rows[i]);
	}
	return ret;
}

int contact_resolve(struct mail *mail, const struct rules *rules, struct mail_resolve *request)
{
	KEEL_CLEANUP(search_exit) struct search search = search_init(mail, rules, request);
	const struct mail_target *rows;
	int ret;

	keel_assert(request->contact != MAIL_CONTACT_NONE && request->contact < KEEL_COUNT(steps));
	request->local = true;
	ret = search_complete(&search);
	if (ret)
		return ret;
	if (search.is_final)
		ret = alias_append(&search, request->targets);
	else
		ret = search_append(&search, request->targets);
	if (ret)
		return ret;
	if (search.is_for_site)
		contact_targets_mark_for_site(request->targets);
	rows = mail_targets_get(request->targets, &request->n);
	request->alias = true;
	request->full = request->n > 0;
	for (size_t i = 0; i < request->n; i++)
		request->full &= rows[i].full;
	return request->n > MAIL_TARGETS_MAX ? -E2BIG : 0;
}
