// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/guard.h"

#include <errno.h>

#include "porcupined/node/command/password_quality.h"
#include "porcupined/admin/verb.h"
#include "porcupined/node/hazard.h"
#include "tools/lib/keel/cleanup.h"

static const char *member_text(json_t *request, const char *name)
{
	return json_string_value(json_object_get(request, name));
}

static bool principal_is_token(const struct principal *principal)
{
	return !strchr(principal->name, '@');
}

static int proof_check(const struct admin *admin, const struct admin_verb *verb, json_t *request,
		       struct keel_buffer *error)
{
	const struct principal *principal = admin->principal;
	const bool is_token = principal_is_token(principal);

	if (is_token || principal->has_proof || !access_is_lasting(verb, request))
		return 0;
	return admin_say(error, -EACCES, "%s must give its current password for this change", principal->name);
}

static int password_check(const struct admin_verb *verb, json_t *request, struct keel_buffer *error)
{
	const char *password = member_text(request, "password"), *cause;
	const bool has_secret = password || json_object_get(request, "hash");
	char address[STORE_ADDRESS_MAX];

	if (!has_secret && !json_is_true(json_object_get(request, "no_login")))
		return admin_say(error, -EINVAL,
				 "\"password\" is missing: for an account without a login, set \"no_login\"");
	if (!password || !access_subject(verb, request, address))
		return 0;
	cause = password_quality_check(password, address);
	return cause ? admin_say(error, -EINVAL, "%s", cause) : 0;
}

/* RFC 5321 allows such a local part, but it is nearly always a pasted name or a list. */
static int name_check(const struct admin_verb *verb, json_t *request, struct keel_buffer *error)
{
	const char *text = member_text(request, verb_takes(verb, "new_address") ? "new_address" : "address");

	if (!text || (!strpbrk(text, " \t,;<>") && strchr(text, '@') == strrchr(text, '@')))
		return 0;
	return admin_say(error, -EINVAL, "'%s' is not one address without spaces, such as name@example.org", text);
}

/* The API has no units, and a program that sends MiB would stop the account's mail. The console's forms have units. */
static int sizes_check(json_t *request, struct keel_buffer *error)
{
	static const char *const names[] = { "quota", "storage" };

	for (size_t i = 0; i < KEEL_COUNT(names); i++) {
		const json_int_t bytes = json_integer_value(json_object_get(request, names[i]));

		if (hazard_quota_is_tiny((uint64_t)bytes))
			return admin_say(error, -EINVAL,
					 "\"%s\" is a number of bytes, and %lld is below the minimum of 1 MiB",
					 names[i], bytes);
	}
	return 0;
}

static int strict_check(const struct admin *admin, const struct admin_verb *verb, json_t *request,
			struct keel_buffer *error)
{
	const bool is_unlimited = json_integer_value(json_object_get(request, "quota")) == MAIL_QUOTA_UNLIMITED;
	int ret = principal_is_token(admin->principal) ? sizes_check(request, error) : 0;

	if (ret)
		return ret;
	if (is_unlimited && *admin->principal->domains)
		return admin_say(error, -EACCES, "an unlimited quota needs a role for the whole site");
	if (verb->access & ACCESS_NAMES)
		ret = name_check(verb, request, error);
	if (!ret && verb_takes(verb, "no_login"))
		ret = password_check(verb, request, error);
	return ret;
}

int guard_request(const struct admin *admin, const struct admin_verb *verb, json_t *request, struct keel_buffer *error)
{
	const int ret = proof_check(admin, verb, request, error);

	if (ret)
		return ret;
	return strict_check(admin, verb, request, error);
}
