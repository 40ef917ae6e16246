// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/admin/recover.h"

#include <errno.h>
#include <string.h>

#include "porcupined/admin/verb.h"
#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"

static int request_refuse(struct keel_buffer *error, const char *why)
{
	keel_buffer_puts(error, why);
	return -EINVAL;
}

static bool request_has(json_t *request, const char *flag)
{
	return json_is_true(json_object_get(request, flag));
}

/* It keeps the DKIM keys and the SRS secret. Only a lone node creates it at its start. */
static int queue_account_provide(const struct admin *admin, struct keel_buffer *error)
{
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, { .flags = STORE_ACCOUNT_DISABLED, .address = QUEUE_ADDRESS } };
	struct mail_submit create = { .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 };

	if (mail_submit(admin->mail, &create) == MAIL_DONE || create.call.error == -EEXIST)
		return 0;
	keel_buffer_printf(error,
			   "the shards serve again, but the account for DKIM keys may be missing: %s; "
			   "porcupinectl restore DIR --all creates it",
			   strerror(-create.call.error));
	return create.call.error;
}

/* A result with the member "recovery" is complete; any other needs the node to reopen its stores. */
int recover_verb_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	struct member *member = admin->node->member;
	const bool force = request_has(request, "force");
	const bool discard = request_has(request, "discard");
	json_t *report;
	bool in_place;
	int ret;

	if (!member)
		return admin_say(error, -EINVAL, "this node is not in a cluster; create one with %s",
				 remedy_command("cluster init", NULL).text);
	if (member_is_tiebreaker(member))
		return request_refuse(
			error,
			"cannot recover here: a tiebreaker has no mailboxes; run the command on a server, or restore a backup if both are lost");
	in_place = member_recovers_in_place(member);
	if (!force && !(in_place && request_has(request, "preview")))
		return admin_say(error, -EINVAL,
				 "recovery abandons the lost nodes and any mail that only they have, and "
				 "makes IMAP clients download mail again; stop those nodes permanently, then "
				 "add %s",
				 remedy_option("force").text);
	if (!in_place)
		return member_recover(member, error);
	ret = member_recover_shards(member, force, discard, &report, error);
	if (!ret && force && discard)
		ret = queue_account_provide(admin, error);
	if (ret) {
		json_decref(report);
		return ret;
	}
	json_object_set_new(report, "done", json_boolean(force));
	*result = force ? cluster_status_json(admin->node) : NULL;
	if (!*result)
		*result = json_object();
	verb_result_set_changed(*result, force);
	return json_object_set_new(*result, "recovery", report) ? -ENOMEM : 0;
}

int reconnect_verb_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	json_t *addresses = json_object_get(request, "addresses"), *address, *rows;
	size_t i;

	if (!admin->node->member)
		return admin_say(error, -EINVAL, "this node is not in a cluster; add it with %s",
				 remedy_command("cluster join", NULL).text);
	if (!json_array_size(addresses) || json_array_size(addresses) > CLUSTER_NODES_MAX)
		return request_refuse(error, "\"addresses\" must be an array of 1 to 1024 strings");
	json_array_foreach(addresses, i, address)
		if (!json_is_string(address))
			return request_refuse(error, "\"addresses\" must be an array of 1 to 1024 strings");
	rows = json_array();
	json_array_foreach(addresses, i, address) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
		char name[CLUSTER_NAME_SIZE];
		const int ret = member_reconnect(admin->node->member, json_string_value(address), name, &why);

		json_array_append_new(rows, json_pack("{s:O, s:s?, s:s?}", "address", address, "node",
						      ret ? NULL : name, "error", ret ? keel_buffer_text(&why) : NULL));
	}
	*result = json_pack("{s:o}", "peers", rows);
	return *result ? 0 : -ENOMEM;
}

static bool verb_lists_all_shards(const char *name)
{
	static const char *const names[] = { "user.list", "domain.list", "alias.list", "list.list" };

	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (!strcmp(names[i], name))
			return true;
	return false;
}

/* A role that is limited to domains neither sees nor repairs the nodes. */
static const char *outage_explain(const struct admin *admin, const struct member_outage *outage)
{
	if (admin->principal && *admin->principal->domains)
		return "a part of the cluster is down; try again later";
	return outage->cause;
}

int outage_verb_run(const struct admin_verb *verb, const struct admin *admin, json_t *request, json_t **result,
		    struct keel_buffer *error)
{
	struct member *member = admin->node->member;
	struct member_outage outage;
	int ret;

	if (verb_lists_all_shards(verb->name) && member_outage_find(member, NULL, &outage)) {
		keel_buffer_printf(error, "cannot list all shards: %s", outage_explain(admin, &outage));
		return -EAGAIN;
	}
	ret = verb->run(admin, request, result, error);
	if (ret == -EAGAIN && member_outage_find(member, NULL, &outage))
		keel_buffer_printf(error, "%s%s", error->len ? "; " : "", outage_explain(admin, &outage));
	return ret;
}
