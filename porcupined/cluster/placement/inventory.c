// SPDX-License-Identifier: GPL-2.0-or-later
/* The encoding of a node's inventory. Documentation/abi/cluster.md has the layout. */
#include <stdlib.h>

#include "porcupined/cluster/placement/recovery.h"
#include "tools/lib/keel/cursor.h"

#define INVENTORY_MAGIC "PORCINV1"

enum { INVENTORY_FULL = 1, INVENTORY_FAILED = 2 };

static void holding_encode(const struct cluster_holding *holding, struct keel_buffer *out)
{
	keel_buffer_le64(out, holding->group);
	keel_buffer_le64(out, holding->replica);
	keel_buffer_putc(out, (uint8_t)holding->flags);
	keel_buffer_le16(out, holding->first);
	keel_buffer_le16(out, holding->last);
	keel_buffer_le64(out, holding->last_term);
	keel_buffer_le64(out, holding->last_index);
	keel_buffer_putc(out, (uint8_t)holding->voter_count);
	for (unsigned i = 0; i < holding->voter_count; i++)
		keel_buffer_le64(out, holding->voters[i]);
}

static bool holding_decode(struct cluster_holding *holding, struct keel_cursor *in)
{
	holding->group = keel_cursor_le64(in);
	holding->replica = keel_cursor_le64(in);
	holding->flags = keel_cursor_u8(in);
	holding->first = keel_cursor_le16(in);
	holding->last = keel_cursor_le16(in);
	holding->last_term = keel_cursor_le64(in);
	holding->last_index = keel_cursor_le64(in);
	holding->voter_count = keel_cursor_u8(in);
	if (holding->voter_count > CLUSTER_REPLICAS_MAX)
		return false;
	for (unsigned i = 0; i < holding->voter_count; i++)
		holding->voters[i] = keel_cursor_le64(in);
	return keel_cursor_ok(in);
}

int cluster_inventory_encode(const struct cluster_inventory *inventory, struct keel_buffer *out)
{
	keel_buffer_puts(out, INVENTORY_MAGIC);
	keel_buffer_le64(out, inventory->map_index);
	keel_buffer_putc(out, (inventory->full ? INVENTORY_FULL : 0) | (inventory->failed ? INVENTORY_FAILED : 0));
	keel_buffer_append(out, inventory->uuid, sizeof(inventory->uuid));
	keel_buffer_le16(out, (uint16_t)inventory->peer_count);
	keel_buffer_le16(out, (uint16_t)inventory->holding_count);
	for (unsigned i = 0; i < inventory->peer_count; i++)
		keel_buffer_le64(out, inventory->peers[i]);
	for (unsigned i = 0; i < inventory->holding_count; i++)
		holding_encode(&inventory->holdings[i], out);
	return out->failed;
}

static bool inventory_decode(struct cluster_inventory *inventory, struct keel_cursor *in)
{
	char magic[sizeof(INVENTORY_MAGIC) - 1];
	unsigned flags;

	if (!keel_cursor_copy(in, magic, sizeof(magic)) || memcmp(magic, INVENTORY_MAGIC, sizeof(magic)) != 0)
		return false;
	inventory->map_index = keel_cursor_le64(in);
	flags = keel_cursor_u8(in);
	inventory->full = flags & INVENTORY_FULL;
	inventory->failed = flags & INVENTORY_FAILED;
	keel_cursor_copy(in, inventory->uuid, sizeof(inventory->uuid));
	inventory->peer_count = keel_cursor_le16(in);
	inventory->holding_count = keel_cursor_le16(in);
	inventory->peers = calloc(inventory->peer_count + 1, sizeof(*inventory->peers));
	inventory->holdings = calloc(inventory->holding_count + 1, sizeof(*inventory->holdings));
	if (!inventory->peers || !inventory->holdings)
		return false;
	for (unsigned i = 0; i < inventory->peer_count; i++)
		inventory->peers[i] = keel_cursor_le64(in);
	for (unsigned i = 0; i < inventory->holding_count; i++)
		if (!holding_decode(&inventory->holdings[i], in))
			return false;
	return inventory->map_index && keel_cursor_ok(in) && !keel_cursor_left(in);
}

bool cluster_inventory_decode(struct cluster_inventory *inventory, const void *data, size_t len)
{
	struct keel_cursor in;

	*inventory = (struct cluster_inventory){ 0 };
	keel_cursor_init(&in, data, len);
	if (inventory_decode(inventory, &in))
		return true;
	cluster_inventory_free(inventory);
	return false;
}

void cluster_inventory_free(struct cluster_inventory *inventory)
{
	free(inventory->peers);
	free(inventory->holdings);
	*inventory = (struct cluster_inventory){ 0 };
}
