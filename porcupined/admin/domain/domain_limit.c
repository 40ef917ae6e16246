// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb domain.limit, and the limits on a domain's accounts and on the sum of their quotas. */
#include "porcupined/mail/domain_limit.h"

#include <errno.h>
#include <inttypes.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/queue/limit.h"

static const char *const members[DOMAIN_BOUNDS] = { "accounts", "storage", "per_hour", "per_day" };

struct census {
	const struct admin *admin;
	const char *except; /* an address, or "" */
	uint64_t accounts;  /* without the postmaster */
	uint64_t storage;   /* of those that have a quota */
	uint64_t unlimited;
};

static uint64_t quota_bytes(const struct admin *admin, uint64_t quota)
{
	if (!quota)
		quota = admin->default_quota;
	return quota ? quota : MAIL_QUOTA_UNLIMITED;
}

static int census_add(const struct store_account *account, const struct store_usage *usage, void *arg)
{
	struct census *census = arg;
	const uint64_t bytes = quota_bytes(census->admin, account->quota);

	if (!strcmp(account->address, census->except))
		return 0;
	census->accounts += !admin_is_postmaster(account->address);
	if (bytes == MAIL_QUOTA_UNLIMITED)
		census->unlimited++;
	else if (bytes < MAIL_QUOTA_UNLIMITED - census->storage)
		census->storage += bytes;
	else
		census->storage = MAIL_QUOTA_UNLIMITED;
	return 0;
}

static int census_take(struct census *census, const char *domain, struct keel_buffer *error)
{
	const struct store_query query = { STORE_SET_USERS, domain };
	struct mail_list list = {
		.kind = MAIL_LIST_ACCOUNTS, .query = &query, .each_account = census_add, .arg = census
	};
	const int ret = admin_list(census->admin->mail, &list);

	return ret ? admin_say(error, ret, "cannot count the accounts of %s: %s", domain, strerror(-ret)) : 0;
}

int admin_domain_admit(const struct admin *admin, const char *address, uint64_t quota,
		       const struct store_account *present, struct keel_buffer *error)
{
	const char *domain = query_name_domain(address);
	const struct domain_limit limit = domain_limit_find(admin->stored, domain);
	const uint64_t accounts = present ? 0 : limit.bounds[DOMAIN_ACCOUNTS], storage = limit.bounds[DOMAIN_STORAGE];
	const uint64_t bytes = quota_bytes(admin, quota);
	struct census census = { admin, address };
	int ret;

	if ((!accounts && !storage) || (present && bytes <= quota_bytes(admin, present->quota)))
		return 0;
	ret = census_take(&census, domain, error);
	if (ret)
		return ret;
	if (accounts && census.accounts >= accounts)
		return admin_say(error, -EDQUOT,
				 "domain %s may have %" PRIu64 " accounts: remove one, or ask for a higher limit",
				 domain, accounts);
	if (!storage || (census.storage < storage && bytes <= storage - census.storage))
		return 0;
	return admin_say(error, -EDQUOT,
			 "the quotas of domain %s may add up to %" PRIu64 " bytes, of which %" PRIu64
			 " are left: give %s a quota within that",
			 domain, storage, census.storage < storage ? storage - census.storage : 0, address);
}

static int limit_edit(json_t *request, struct domain_limit *limit, struct keel_buffer *error)
{
	for (enum domain_bound bound = 0; bound < DOMAIN_BOUNDS; bound++) {
		const json_t *value = json_object_get(request, members[bound]);
		const json_int_t max = bound >= DOMAIN_PER_HOUR ? QUEUE_LIMIT_MAX : INT64_MAX;

		if (!value)
			continue;
		if (!json_is_integer(value) || json_integer_value(value) < 0 || json_integer_value(value) > max)
			return admin_say(error, -EINVAL, "\"%s\" is not a number from 0 to %lld", members[bound], max);
		limit->bounds[bound] = (uint64_t)json_integer_value(value);
	}
	return 0;
}

static int limit_store(const struct admin *admin, const char *domain, const struct domain_limit *limit, json_t *result,
		       struct keel_buffer *error)
{
	const bool is_none = !memcmp(limit, &(struct domain_limit){ { 0 } }, sizeof(*limit));
	char name[DOMAIN_LIMIT_NAME_SIZE], value[DOMAIN_LIMIT_VALUE_SIZE];

	if (!domain_limit_name(domain, name))
		return admin_say(error, -ENAMETOOLONG, "a domain with limits has at most %zu bytes",
				 sizeof(name) - sizeof(DOMAIN_LIMIT_PREFIX));
	domain_limit_format(limit, value);
	return admin->setting_store(admin->node, name, is_none ? NULL : value, result, error);
}

ADMIN_RUN(admin_domain_limit)
{
	json_auto_t *answer = json_object();
	struct census census = { admin, "" };
	struct domain_limit stored, limit;
	struct mail_resolve found;
	char domain[256];
	int ret = admin_domain(request, domain, error);

	if (ret)
		return ret;
	if (!admin->setting_store)
		return admin_say(error, -EOPNOTSUPP, "the limits of a domain need a running node");
	limit = stored = domain_limit_find(admin->stored, domain);
	ret = limit_edit(request, &limit, error);
	if (!ret && !admin_resolve(admin->mail, domain, &found) && !found.local)
		ret = admin_say(error, -ENOENT, "domain %s is not local", domain);
	if (!ret)
		ret = census_take(&census, domain, error);
	if (!ret && memcmp(&limit, &stored, sizeof(limit)) != 0)
		ret = limit_store(admin, domain, &limit, answer, error);
	if (ret)
		return ret;
	json_object_update_new(answer,
			       json_pack("{s:s, s:I, s:I}", "domain", domain, "accounts_used",
					 (json_int_t)census.accounts, "storage_used", (json_int_t)census.storage));
	for (enum domain_bound bound = 0; bound < DOMAIN_BOUNDS; bound++)
		json_object_set_new(answer, members[bound], json_integer((json_int_t)limit.bounds[bound]));
	if (limit.bounds[DOMAIN_STORAGE] && census.unlimited)
		admin_warn(answer,
			   "%" PRIu64 " accounts of %s have no quota, and so are outside the limit on storage%s",
			   census.unlimited, domain, remedy_see("quota set").text);
	*result = json_incref(answer);
	verb_result_set_changed(*result, memcmp(&limit, &stored, sizeof(limit)) != 0);
	return 0;
}
