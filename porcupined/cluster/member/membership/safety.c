// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/membership/safety.h"

#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/placement/safety.h"
#include "tools/lib/keel/disk.h"

bool member_safety_record(const struct member *member, struct cluster_command *command)
{
	return cluster_safety_remember(&member->map, member->options.policy.replicas, command) &&
	       member_command_would_apply(member, command);
}

static json_t *verdict_summarize(const struct cluster_safety_verdict *verdict)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct cluster_safety *present = &verdict->present, *before = &verdict->remembered;

	keel_buffer_printf(&text, "with all members up, the site has %u %s of its mail and survives %u failure%s",
			   present->copies, present->copies == 1 ? "copy" : "copies", present->survives,
			   present->survives == 1 ? "" : "s");
	if (verdict->is_reduced)
		keel_buffer_printf(&text, "; it had %u copies and survived %u", before->copies, before->survives);
	return json_string(keel_buffer_text(&text));
}

json_t *member_safety_describe(const struct member *member)
{
	const struct cluster_safety_verdict verdict =
		cluster_safety_assess(&member->map, member->options.policy.replicas);

	return json_pack("{s:i, s:i, s:i, s:i, s:b, s:o}", "copies", verdict.present.copies, "survives",
			 verdict.present.survives, "remembered_copies", verdict.remembered.copies,
			 "remembered_survives", verdict.remembered.survives, "reduced", verdict.is_reduced, "summary",
			 verdict_summarize(&verdict));
}

struct acceptance {
	struct cluster_command command;
	bool is_due;
};

static void acceptance_prepare(struct member *member, void *arg)
{
	struct acceptance *acceptance = arg;

	acceptance->is_due = cluster_safety_accept(&member->map, member->options.policy.replicas, &acceptance->command);
}

static void description_get(struct member *member, void *result)
{
	*(json_t **)result = member_safety_describe(member);
}

int member_safety_accept(struct member *member, json_t **result, struct keel_buffer *error)
{
	struct acceptance acceptance = { 0 };
	int err = member_root_submit(member, NULL);

	if (!err && !member_call(member, acceptance_prepare, &acceptance))
		err = -ECANCELED;
	/* The command has the figures, so a loss that overtakes it is not accepted with it. */
	if (!err && acceptance.is_due)
		err = member_root_submit(member, &acceptance.command);
	if (!err && !member_call(member, description_get, (void *)result))
		err = -ECANCELED;
	if (!err)
		json_object_set_new(*result, "changed", json_boolean(acceptance.is_due));
	return member_root_explain(err, "accept the redundancy", error);
}

/* The node is starting, so nothing here may fail it. */
void member_safety_inherit(const char *store, struct cluster_map *map)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	KEEL_CLEANUP(cluster_map_free) struct cluster_map old = { 0 };
	const struct cluster_record *record;
	char path[PATH_MAX];

	if (!member_file_exists(store, MEMBER_ABANDONED, ""))
		return;
	if (keel_disk_read(AT_FDCWD, member_path(path, store, MEMBER_ABANDONED, MEMBER_MAP), &data) ||
	    !cluster_map_decode(&old, data.data, data.len)) {
		keel_log(KEEL_LOG_WARNING, "cluster: founded without the earlier redundancy", "unreadable", path, NULL);
		return;
	}
	record = cluster_records_find(&old.records, CLUSTER_KEY_SAFETY);
	if (record && cluster_records_put(&map->records, record->key, record->value, record->len))
		keel_log(KEEL_LOG_WARNING, "cluster: founded without the earlier redundancy", NULL);
}

uint64_t member_id_get(const struct member *member)
{
	return member ? member->id : CLUSTER_FOUNDER_ID;
}

bool member_node_has_left(struct member *member, uint64_t id, const char *name)
{
	bool has_left;

	if (!member)
		return false;
	pthread_mutex_lock(&member->lock);
	has_left = !cluster_safety_has_node(&member->map, id, name);
	pthread_mutex_unlock(&member->lock);
	return has_left;
}
