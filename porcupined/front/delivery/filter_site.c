// SPDX-License-Identifier: GPL-2.0-or-later
/* The scripts besides the active one: those that it includes, and those of the account that sieve.site_account names. */
#include <errno.h>

#include "porcupined/front/delivery/filter_owner.h"
#include "porcupined/mail/script/script.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define SITE_REFRESH_SECONDS 5
#define SITE_REFRESH_TIMEOUT_MS 1000 /* if there is an earlier copy to go on with */

static int source_take(const struct store_property *property, void *source)
{
	return keel_buffer_append(source, property->value, property->len);
}

/* Appends the source. Returns 1, 0 if there is no such script, or -errno. */
static int source_read(struct mail *mail, const struct store_account *account, const char *name, unsigned timeout_ms,
		       struct keel_buffer *source)
{
	char key[STORE_PROPERTY_KEY_MAX];
	struct mail_list list = { .call.timeout_ms = timeout_ms,
				  .kind = MAIL_LIST_PROPERTY,
				  .account = account,
				  .key = key,
				  .each_property = source_take,
				  .arg = source };

	if (strlen(name) > SCRIPT_NAME_MAX)
		return 0;
	stpcpy(stpcpy(key, SCRIPT_KEY_PREFIX), name);
	mail_list(mail, &list);
	if (list.call.error == -ENOENT)
		return 0;
	return list.call.error ? list.call.error : 1;
}

static int site_source_read(const struct filter *filter, const char *name, unsigned timeout_ms,
			    struct keel_buffer *source)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	struct store_account account;
	struct mail_account request = { .call.timeout_ms = timeout_ms,
					.address = filter->rules->sieve_site_account,
					.account = &account };

	if (!*request.address)
		return 0;
	mail_account(filter->node->mail, &request);
	if (request.call.error == -ENOENT) {
		keel_log_limited(&limit, KEEL_LOG_ERROR,
				 "sieve.site_account is not an account, so the site's scripts do not run", "account",
				 request.address, NULL);
		return 0;
	}
	if (request.call.error)
		return request.call.error;
	return source_read(filter->node->mail, &account, name, timeout_ms, source);
}

/* The site's script can include a personal one. That must stop too when the account is suspended or its script is off. */
static int personal_source_read(const struct owner *owner, const char *name, struct keel_buffer *source)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	const int ret = source_read(owner->filter->node->mail, &owner->account, name, OWNER_TIMEOUT_MS, source);

	if (ret <= 0)
		return ret;
	if (owner->script && *owner->script->name)
		return ret;
	keel_log_limited(&limit, KEEL_LOG_WARNING,
			 "the site's script cannot include a script of an account that has no active one", "account",
			 owner->account.address, "script", name, NULL);
	return 0;
}

int owner_script_read(void *arg, bool global, const char *name, struct keel_buffer *source)
{
	const struct owner *owner = arg;

	if (owner->filter->nowait)
		return FILTER_WOULD_BLOCK;
	if (global)
		return site_source_read(owner->filter, name, OWNER_TIMEOUT_MS, source);
	return personal_source_read(owner, name, source);
}

/* In the cache, a hash of the address and the name stands for the account, and the period for the revision. */
static int site_script_load(const struct owner *owner, const char *name, struct cached_script **out)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	const struct filter *filter = owner->filter;
	struct script_cache *cache = filter->node->scripts;
	const char *address = filter->rules->sieve_site_account;
	const uint64_t period = owner->input.now / SITE_REFRESH_SECONDS;
	const uint64_t hash = filter_hash(filter_hash(0, address, strlen(address)), name, strlen(name));
	struct store_id id = { 0 };
	int ret;

	memcpy(&id, &hash, sizeof(hash));
	*out = script_cache_get(cache, &id, period);
	if (*out)
		return 0;
	if (filter->nowait)
		return FILTER_WOULD_BLOCK;
	/* Other messages go on with the earlier copy while this one refreshes it. */
	*out = script_cache_renew(cache, &id, period);
	keel_buffer_append(&value, name, strlen(name) + 1);
	ret = site_source_read(filter, name, *out ? SITE_REFRESH_TIMEOUT_MS : OWNER_TIMEOUT_MS, &value);
	if (ret < 0 && *out) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot refresh the site's script; using the earlier copy",
				 "script", name, "why", strerror(-ret), NULL);
		return 0;
	}
	if (ret < 0)
		return ret;
	cached_script_put(out);
	if (value.failed)
		return -ENOMEM;
	*out = script_cache_add(cache, &id, period, (const char *)value.data, value.len, NULL);
	return *out ? 0 : -ENOMEM;
}

void owner_site_error_log(const struct owner *owner, const struct sieve_error *error)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_ERROR, "the site's sieve script failed", "account", owner->account.address,
			 "line", KEEL_N(error->line), "why", error->text, NULL);
}

int owner_site_load(struct owner *owner)
{
	int ret;

	if (!*owner->filter->rules->sieve_site_account)
		return 0;
	ret = site_script_load(owner, "before", &owner->before);
	if (!ret)
		ret = site_script_load(owner, "after", &owner->after);
	if (ret)
		return ret;
	owner->input.before = owner->before->script;
	owner->input.after = owner->after->script;
	if (!owner->input.before)
		owner_site_error_log(owner, &owner->before->error);
	if (!owner->input.after)
		owner_site_error_log(owner, &owner->after->error);
	return 0;
}
