// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/recipient.h"

#include <errno.h>
#include <string.h>

#include "porcupined/auth/address.h"
#include "tools/lib/keel/log.h"

static enum smtp_reason trouble(const char *what, int error)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_ERROR, "cannot look up a recipient", "address", what, "why", strerror(-error),
			 NULL);
	return SMTP_REASON_STORAGE;
}

static bool recipient_end(struct recipient *r, enum smtp_reason reason)
{
	r->reason = reason;
	return false;
}

static bool recipient_ask(struct recipient *r)
{
	return mail_resolve(r->mail, &r->resolve) == MAIL_PENDING || recipient_resume(r);
}

static bool postmaster(struct recipient *r, bool own)
{
	r->asked = own ? RECIPIENT_OWN_POSTMASTER : RECIPIENT_POSTMASTER;
	r->resolve.check_quota = false;
	r->resolve.local_part = NULL;
	strcpy(r->resolve.address, own ? r->rules->own_postmaster : r->rules->postmaster);
	return recipient_ask(r);
}

static bool is_postmaster(const char *canonical)
{
	return !strncmp(canonical, "postmaster@", 11);
}

bool recipient_resume(struct recipient *r)
{
	const struct mail_resolve *found = &r->resolve;

	if (found->call.error)
		return recipient_end(r, trouble(found->address, found->call.error));
	if (!found->local && r->asked == RECIPIENT_ADDRESS &&
	    !(r->local_root && !strcmp(r->rules->origin, r->rules->hostname)))
		return recipient_end(r, SMTP_REASON_NOT_LOCAL);
	if (found->n)
		return recipient_end(r, found->full ? SMTP_REASON_OVER_QUOTA : SMTP_REASON_NONE);
	if (r->asked == RECIPIENT_ADDRESS && (r->local_root || is_postmaster(found->address)))
		return postmaster(r, false);
	/* RFC 5321 4.5.1: also while the setting names nobody */
	if (r->asked == RECIPIENT_POSTMASTER)
		return postmaster(r, true);
	return recipient_end(r, SMTP_REASON_NO_SUCH_USER);
}

bool recipient_find(struct recipient *r, const struct smtp_path *path, uint64_t size)
{
	const char *domain = *path->domain ? path->domain : r->rules->origin;

	r->resolve.targets = &r->targets;
	if (!*path->domain && !strcasecmp(path->local, "postmaster"))
		return postmaster(r, false);
	if (address_lookup_key(path->local, domain, r->resolve.address))
		return recipient_end(r, SMTP_REASON_STORAGE);
	r->asked = RECIPIENT_ADDRESS;
	r->resolve.local_part = path->local;
	r->resolve.check_quota = !is_postmaster(r->resolve.address);
	r->resolve.size = size;
	r->resolve.default_quota = r->rules->quota;
	return recipient_ask(r);
}
