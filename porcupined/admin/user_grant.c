// SPDX-License-Identifier: GPL-2.0-or-later
/* The sender addresses that an account may use besides those whose mail it receives. */
#include <errno.h>
#include <string.h>

#include "porcupined/admin/verb.h"
#include "porcupined/auth/address.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

#define GRANTS_MAX 200

struct grants {
	json_t *names;
	uint64_t lsn; /* 0 if the property is absent */
};

static void grants_exit(struct grants *grants)
{
	json_decref(grants->names);
}

static int grants_take(const struct store_property *property, void *arg)
{
	struct grants *grants = arg;
	const char *line = property->value, *end;

	grants->lsn = property->lsn;
	json_array_clear(grants->names);
	for (size_t left = property->len; left && (end = memchr(line, '\n', left)); line = end + 1) {
		if (json_array_append_new(grants->names, json_stringn(line, (size_t)(end - line))))
			return -ENOMEM;
		left -= (size_t)(end - line) + 1;
	}
	return 0;
}

static int name_parse(const char *text, char out[ADDRESS_MAX])
{
	if (*text != '@')
		return address_parse(text, false, out);
	*out = '@';
	return address_domain(text + 1, out + 1);
}

static int grants_edit(struct grants *grants, const char *text, bool revoke, struct keel_buffer *error)
{
	const size_t n = json_array_size(grants->names);
	char name[ADDRESS_MAX];
	size_t i = 0;

	if (!text || name_parse(text, name))
		return admin_say(error, -EINVAL, "%s is not an address or @DOMAIN",
				 text ? text : "an item of \"from\"");
	while (i < n && strcmp(json_string_value(json_array_get(grants->names, i)), name) != 0)
		i++;
	if (revoke && json_array_remove(grants->names, i))
		return admin_say(error, -ENOENT, "%s is not granted to this account", name);
	if (revoke || i < n)
		return 0;
	if (n >= GRANTS_MAX)
		return admin_say(error, -E2BIG, "an account has at most %d grants: grant @DOMAIN instead", GRANTS_MAX);
	if (json_array_append_new(grants->names, json_string(name)))
		return admin_say(error, -ENOMEM, "out of memory");
	return 0;
}

static int grants_store(const struct admin *admin, const struct store_account *account, const struct grants *grants,
			struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	struct store_property_edit edit = { { QUEUE_GRANTS_KEY, "", .lsn = grants->lsn },
					    grants->lsn ? STORE_IF_SAME : STORE_IF_ABSENT };
	struct mail_submit submit = {
		.command = MAIL_UPDATE, .account = account, .properties = &edit, .n_properties = 1
	};
	int ret;

	for (size_t i = 0; i < json_array_size(grants->names); i++)
		keel_buffer_printf(&value, "%s\n", json_string_value(json_array_get(grants->names, i)));
	if (value.failed)
		return admin_say(error, -ENOMEM, "out of memory");
	edit.property.value = keel_buffer_text(&value);
	edit.property.len = value.len;
	ret = admin_submit(admin->mail, &submit);
	if (ret == -ESTALE || ret == -EEXIST)
		return admin_say(error, -EAGAIN, "the grants have changed meanwhile: repeat the command");
	return ret ? admin_change_failed(admin, ret, "not stored", error) : 0;
}

static int grants_run(const struct admin *admin, json_t *request, bool revoke, json_t **result,
		      struct keel_buffer *error)
{
	KEEL_CLEANUP(grants_exit) struct grants grants = { json_array() };
	const json_t *from = json_object_get(request, "from");
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	struct mail_list list = { .kind = MAIL_LIST_PROPERTY,
				  .account = &account,
				  .key = QUEUE_GRANTS_KEY,
				  .each_property = grants_take,
				  .arg = &grants };
	int ret = admin_address(request, address, error);

	if (!ret)
		ret = admin_account(admin, address, &account, error);
	if (ret)
		return ret;
	if (from && !json_is_array(from))
		return admin_say(error, -EINVAL, "\"from\" is not an array");
	ret = admin_list(admin->mail, &list);
	if (ret && ret != -ENOENT)
		return admin_say(error, ret, "%s: %s", address, strerror(-ret));
	ret = 0;
	for (size_t i = 0; !ret && i < json_array_size(from); i++)
		ret = grants_edit(&grants, json_string_value(json_array_get(from, i)), revoke, error);
	if (!ret && json_array_size(from))
		ret = grants_store(admin, &account, &grants, error);
	if (!ret)
		*result = json_pack("{s:s, s:O}", "address", address, "from", grants.names);
	return ret;
}

ADMIN_RUN(admin_user_grant)
{
	return grants_run(admin, request, false, result, error);
}

ADMIN_RUN(admin_user_revoke)
{
	return grants_run(admin, request, true, result, error);
}
