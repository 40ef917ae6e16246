// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/collection/plan.h"

#define SWEEP_MAX 1000u     /* messages that one transaction expunges in passing */
#define HEADER_BYTES_MIN 40 /* about a header without its name and UID */

static uint64_t import_version(const struct collection_change *change)
{
	return change->expected < RESOURCE_IMPORTED_MAX ? change->expected + 1 : RESOURCE_IMPORTED_MAX;
}

/* first is the row that counts for the name, or NULL. */
static bool condition_holds(const struct collection_change *change, const struct collection_row *first)
{
	const bool exists = first && !first->resource.is_deletion;

	switch (change->condition) {
	case COLLECTION_IF_ABSENT:
		return !exists;
	case COLLECTION_IF_SAME:
		return exists && first->resource.version == change->expected;
	case COLLECTION_IF_NEWER:
		return !first || first->resource.version < import_version(change);
	default:
		return true;
	}
}

/* An undelete can give two resources one UID. Both can still be edited. */
static const struct collection_row *rival_find(const struct collection_table *table, const struct resource *resource)
{
	const struct collection_row *current = collection_table_find(table, resource->name);

	if (!*resource->uid || (current && !strcmp(current->resource.uid, resource->uid)))
		return NULL;
	return collection_table_find_uid(table, resource->uid);
}

/* current may be NULL. Headers count only for a new resource, so that a full account can always shrink one. */
static uint64_t change_growth(const struct collection_change *change, const struct collection_row *current)
{
	if (!current)
		return change->len + strlen(change->resource.name) + strlen(change->resource.uid) + HEADER_BYTES_MIN;
	return change->len > current->message.size ? change->len - current->message.size : 0;
}

static enum collection_outcome change_judge(const struct collection_plan *plan, const struct collection_change *change,
					    const struct collection_row *rival)
{
	const struct collection_row *current = collection_table_find(plan->table, change->resource.name);
	size_t count;
	const size_t first = collection_table_locate(plan->table, change->resource.name, &count);

	if (!resource_is_valid(&change->resource))
		return COLLECTION_INVALID;
	if (!condition_holds(change, count ? plan->table->rows[first] : NULL))
		return COLLECTION_CONDITION;
	if (change->resource.is_deletion)
		return current ? COLLECTION_DONE : COLLECTION_MISSING;
	if (change->len > RESOURCE_DATA_MAX)
		return COLLECTION_SIZE;
	if (rival)
		return COLLECTION_UID;
	if (!current && plan->resources >= COLLECTION_RESOURCES_MAX)
		return COLLECTION_COUNT;
	return change_growth(change, current) > plan->room ? COLLECTION_QUOTA : COLLECTION_DONE;
}

static void change_accept(struct collection_plan *plan, struct collection_change *change)
{
	struct resource *resource = &change->resource;
	const struct collection_row *current = collection_table_find(plan->table, resource->name);
	size_t count;
	const size_t first = collection_table_locate(plan->table, resource->name, &count);

	resource->is_imported = change->condition == COLLECTION_IF_NEWER;
	if (resource->is_imported) {
		resource->version = import_version(change);
		plan->oldest = UINT64_MAX;
	} else {
		resource->version = plan->now_us > plan->state.top ? plan->now_us : plan->state.top + 1;
	}
	for (size_t i = first; i < first + count; i++) {
		resource->is_imported |= plan->table->rows[i]->resource.is_imported;
		keel_buffer_append(&plan->expunges, &plan->table->rows[i]->message, sizeof(struct store_message));
	}
	if (resource->version > plan->state.top)
		plan->state.top = resource->version;
	plan->state.digest += collection_digest(resource);
	if (current) {
		plan->state.digest -= collection_digest(&current->resource);
		plan->resources--;
	}
	if (!resource->is_deletion) {
		plan->room -= change_growth(change, current);
		plan->resources++;
	}
	/* A deleted resource is copied for undelete. */
	plan->bytes += resource->is_deletion && current ? current->message.size : change->len;
	plan->accepted++;
}

/* Whether one of the accepted changes is about that name or that UID. */
static bool plan_touches(const struct collection_plan *plan, const struct collection_change *changes, const char *name,
			 const char *uid)
{
	for (size_t i = 0; i < plan->decided; i++) {
		const struct resource *resource = &changes[i].resource;

		if (changes[i].outcome != COLLECTION_DONE)
			continue;
		if (!strcmp(resource->name, name) || (*uid && !strcmp(resource->uid, uid)))
			return true;
	}
	return false;
}

static bool deletion_is_over(const struct collection_plan *plan, uint64_t version)
{
	if (plan->table->n - plan->table->resources > COLLECTION_RESOURCES_MAX)
		return true;
	return version < plan->now_us && plan->now_us - version > COLLECTION_DELETION_US;
}

/* The deletion of an imported resource stays, since the import may be repeated from an old backup at any time. */
static bool row_is_over(const struct collection_plan *plan, const struct resource *resource)
{
	return resource->is_deletion && !resource->is_imported && deletion_is_over(plan, resource->version);
}

/* Expunges old deletions, and the replaced versions that a restore has brought back. */
static void plan_sweep(struct collection_plan *plan, const struct collection_change *changes)
{
	for (size_t i = 0, swept = 0; i < plan->table->n && swept < SWEEP_MAX; i++) {
		const struct collection_row *row = plan->table->rows[i];
		const bool counts = collection_table_counts(plan->table, i);

		if (counts && !row_is_over(plan, &row->resource))
			continue;
		if (plan_touches(plan, changes, row->resource.name, ""))
			continue;
		if (counts && row->resource.version > plan->oldest)
			plan->oldest = row->resource.version;
		keel_buffer_append(&plan->expunges, &row->message, sizeof(row->message));
		swept++;
	}
}

int collection_plan_decide(struct collection_plan *plan, struct collection_change *changes, size_t n)
{
	const size_t end = n < COLLECTION_BATCH_MAX ? n : COLLECTION_BATCH_MAX;

	plan->state = plan->table->state;
	plan->resources = plan->table->resources;
	while (plan->decided < end && plan->bytes < COLLECTION_BATCH_BYTES) {
		struct collection_change *change = &changes[plan->decided];
		const struct collection_row *rival = rival_find(plan->table, &change->resource);

		if (plan_touches(plan, changes, change->resource.name, change->resource.uid))
			break;
		if (rival && plan_touches(plan, changes, rival->resource.name, ""))
			break;
		change->outcome = change_judge(plan, change, rival);
		if (change->outcome == COLLECTION_DONE)
			change_accept(plan, change);
		plan->decided++;
	}
	if (plan->accepted &&
	    (plan->table->n > plan->table->names || deletion_is_over(plan, plan->table->first_deletion)))
		plan_sweep(plan, changes);
	return plan->expunges.failed;
}
