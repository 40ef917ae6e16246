// SPDX-License-Identifier: GPL-2.0-or-later
/* The verbs for the site's allowed and blocked senders. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/admin/sender_edit.h"
#include "porcupined/admin/verb.h"
#include "porcupined/jobs/junk/junk.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/script/senders.h"
#include "tools/lib/keel/cleanup.h"

ADMIN_RUN(site_senders_list_run)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	struct store_account site;
	int ret = junk_senders_refresh(admin->node);

	if (!ret)
		ret = admin_account_find(admin->mail, QUEUE_ADDRESS, &site);
	if (!ret)
		ret = site_list_load(admin->mail, &site, &list, &(uint64_t){ 0 });
	if (ret && ret != -ENOENT)
		return admin_say(error, ret, "cannot read the site's sender list: %s", strerror(-ret));
	*result = json_pack("{s:o}", "senders", sender_list_describe(&list));
	return 0;
}

static int list_change(const struct admin *admin, bool (*edit)(struct keel_buffer *list, void *arg), void *arg)
{
	struct store_account site;
	int ret = admin_site_account(admin->mail, &site);

	if (!ret)
		ret = site_list_change(admin->mail, &site, edit, arg);
	/* If this fails, the job junk-copy tries again and reports it. */
	if (!ret)
		junk_senders_refresh(admin->node);
	return ret;
}

struct subdomain_search {
	const char *parent;
	char found[256]; /* the first local domain below it, or "" */
};

static int subdomain_note(const char *domain, void *arg)
{
	struct subdomain_search *search = arg;

	for (const char *dot = strchr(domain, '.'); dot && !*search->found; dot = strchr(dot + 1, '.'))
		if (!strcmp(dot + 1, search->parent))
			snprintf(search->found, sizeof(search->found), "%s", domain);
	return 0;
}

/* An entry for a domain also matches its subdomains. */
static int parent_domain_refuse(struct mail *mail, const char *name, struct keel_buffer *error)
{
	struct subdomain_search search = { .parent = name };
	struct mail_list domains = { .kind = MAIL_LIST_DOMAINS, .each_name = subdomain_note, .arg = &search };
	const int ret = admin_list(mail, &domains);

	if (ret)
		return admin_say(error, ret, "cannot list the local domains: %s", strerror(-ret));
	if (!*search.found)
		return 0;
	return admin_say(error, -EINVAL,
			 "cannot block %s: it includes the local domain %s, whose mail would go to Junk; "
			 "block a narrower domain or an address",
			 name, search.found);
}

/* A block of such a domain would also send colleagues' mail and the site's notices to Junk. */
static int own_domain_refuse(struct mail *mail, const struct sender_entry *entry, struct keel_buffer *error)
{
	struct mail_resolve found;
	int ret;

	if (entry->kind != SENDER_DOMAIN || !sender_entry_blocks(entry))
		return 0;
	ret = admin_resolve(mail, entry->name, &found);
	if (ret)
		return admin_say(error, ret, "cannot look up the domain %s: %s", entry->name, strerror(-ret));
	if (!found.local)
		return parent_domain_refuse(mail, entry->name, error);
	return admin_say(error, -EINVAL,
			 "cannot block %s: the domain is local; its SPF and DMARC records send forgeries to Junk",
			 entry->name);
}

ADMIN_RUN(site_senders_add_run)
{
	struct sender_addition addition;
	int ret = sender_addition_init(&addition, request, error);

	if (!ret)
		ret = own_domain_refuse(admin->mail, &addition.entry, error);
	if (ret)
		return ret;
	ret = list_change(admin, sender_addition_apply, &addition);
	if (ret)
		return admin_change_failed(admin, ret, "not added", error);
	return sender_addition_finish(admin, &addition, result, error);
}

ADMIN_RUN(site_senders_remove_run)
{
	struct sender_removal removal;
	int ret;

	sender_removal_init(&removal, request);
	ret = list_change(admin, sender_removal_apply, &removal);
	if (ret)
		return admin_change_failed(admin, ret, "not removed", error);
	if (!removal.count)
		return admin_say(error, -ENOENT, "sender '%s' not found in the site's list", removal.name);
	*result = json_pack("{s:i}", "removed", removal.count);
	return 0;
}
