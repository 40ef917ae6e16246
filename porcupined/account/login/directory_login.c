// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/directory_login.h"

#include <errno.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/mail/value/directory_id.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static int outage_note(struct login *l, int error, struct keel_buffer *cause)
{
	static struct keel_log_limit limit = { .burst = 3, .interval = 60 };

	l->obstacle = "the directory is unavailable";
	keel_count(&node_metric.directory_logins_deferred);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot check a login in the directory", "why",
			 cause->len ? keel_buffer_text(cause) : strerror(-error), NULL);
	return -EAGAIN;
}

int directory_login_find(struct login *l)
{
	KEEL_CLEANUP(directory_listing_free) struct directory_listing found = { .server = "" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const struct node *node = l->client->loop->node;
	const int ret = directory_find(node->directory, l->name, &found, &cause);
	size_t n;
	const struct directory_entry *user = directory_entries_get(&found.users, &n);

	if (ret)
		return outage_note(l, ret, &cause);
	return n == 1 ? directory_account_find(node->mail, user, &l->account) : -ENOENT;
}

/* After a failure the bind decides, so that the answer is charged as a guess. */
int directory_login_find_name(struct login *l)
{
	KEEL_CLEANUP(directory_listing_free) struct directory_listing found = { .server = "" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const struct node *node = l->client->loop->node;
	const int ret = directory_find(node->directory, l->name, &found, &cause);
	size_t n;
	const struct directory_entry *user = directory_entries_get(&found.users, &n);
	struct store_account account;

	if (ret || n != 1 || !user->id || !strcmp(user->id, directory_account_id(&l->account)))
		return 0;
	if (!directory_account_find(node->mail, user, &account))
		l->account = account;
	return 0;
}

int directory_login_verify(struct login *l, const char *id)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const struct node *node = l->client->loop->node;
	const int ret = directory_authenticate(node->directory, id, l->password, &cause);

	/*
	 * A new password replaces the cached one. And if the directory cannot decide, further answers must not depend on the
	 * cache, since they are not charged as guesses.
	 */
	if (ret != -EACCES)
		login_cache_forget(node->logins, l->account.id.octet);
	/* A server that has lost its data must not make clients discard their passwords. A suspension decides. */
	if (ret == -ENOENT) {
		l->obstacle = "the user is missing from the directory";
		keel_count(&node_metric.directory_logins_deferred);
		return -EAGAIN;
	}
	return ret && ret != -EACCES ? outage_note(l, ret, &cause) : ret;
}
