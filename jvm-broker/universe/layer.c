// SPDX-License-Identifier: GPL-2.0-or-later
/* The classes of one artefact after another on top of the same tables. */
#include <string.h>

#include "jvm-broker/universe/builder.h"
#include "tools/lib/keel/assert.h"

enum universe_reason universe_layer_init(const struct universe_builder *base, struct universe_builder *layer)
{
	const uint32_t n = builder_count(&base->classes, sizeof(struct universe_class));
	const struct universe_class *classes;

	if (!universe_builder_copy(base, layer))
		builder_settle(layer);
	if (layer->failed)
		return layer->failed;
	/* An added class can supply a missing supertype, but changes nothing about a class that is whole. */
	classes = (const void *)layer->classes.data;
	while (layer->settled < n && classes[layer->settled].state == UNIVERSE_WHOLE)
		layer->settled++;
	universe_layer_clear(base, layer);
	return UNIVERSE_REASON_NONE;
}

enum universe_reason universe_layer_open(struct universe_builder *layer, struct universe *out)
{
	if (!layer->failed)
		builder_settle(layer);
	if (layer->failed)
		return layer->failed;
	*out = (struct universe){ .seed = layer->seed };
#define BORROW(table, type, count) out->table = (const void *)layer->table.data;
	LAYOUT_TABLES(BORROW)
#undef BORROW
	out->strings_n = layer->strings_n;
	out->slots_n = layer->slots_n;
	out->numbers_n = builder_count(&layer->numbers, sizeof(*out->numbers));
	out->classes_n = builder_count(&layer->classes, sizeof(*out->classes));
	out->members_n = builder_count(&layer->members, sizeof(*out->members));
	out->modules_n = builder_count(&layer->modules, sizeof(*out->modules));
	out->exports_n = builder_count(&layer->exports, sizeof(*out->exports));
	out->artefacts_n = builder_count(&layer->artefacts, sizeof(*out->artefacts));
	return UNIVERSE_REASON_NONE;
}

/* Strings enter the slots in the order of their numbers, also when those grow, so no search passes a later string. */
static void layer_remove_last_string(struct universe_builder *layer)
{
	const uint32_t string = --layer->strings_n;
	uint32_t *slots = builder_numbers(&layer->slots), at = builder_numbers(&layer->hashes)[string];

	while (slots[at & (layer->slots_n - 1)] != string)
		at++;
	slots[at & (layer->slots_n - 1)] = 0;
}

static void table_restore(struct keel_buffer *table, const struct keel_buffer *base, size_t from)
{
	table->len = base->len;
	if (from < base->len)
		memcpy(table->data + from, base->data + from, base->len - from);
}

void universe_layer_clear(const struct universe_builder *base, struct universe_builder *layer)
{
	keel_assert(!layer->failed);
	keel_assert(layer->modules.len == base->modules.len);
	while (layer->strings_n > base->strings_n)
		layer_remove_last_string(layer);
	layer->ends.len = base->ends.len;
	layer->octets.len = base->octets.len;
	layer->hashes.len = base->hashes.len;
	layer->packages.len = base->packages.len;
	layer->members.len = base->members.len;
	layer->numbers.len = base->numbers.len;
	table_restore(&layer->class_of, &base->class_of, 0);
	table_restore(&layer->classes, &base->classes, layer->settled * sizeof(struct universe_class));
}
