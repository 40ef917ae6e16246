// SPDX-License-Identifier: GPL-2.0-or-later
/* The cluster map and its commands, each preceded by its length. Whatever they do, the map must stay readable. */
#include <stdlib.h>

#include "porcupined/cluster/map.h"
#include "tools/lib/keel/cursor.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cluster_map map = { .index = 2, .node_count = 1 }, again;
	struct keel_buffer encoded = { 0 };
	struct cluster_command command;
	struct keel_cursor in;

	map.nodes[0] = (struct cluster_node){ .id = CLUSTER_FOUNDER_ID, .name = "a", .host = "a", .address = "a:1" };
	cluster_map_decode(&again, data, size);
	keel_cursor_init(&in, data, size);
	while (keel_cursor_left(&in)) {
		const size_t len = keel_cursor_u8(&in);
		const uint8_t *bytes = keel_cursor_take(&in, len);

		if (!bytes || !cluster_command_decode(&command, bytes, len))
			continue;
		keel_buffer_clear(&encoded);
		if (cluster_command_encode(&command, &encoded) || encoded.len != len ||
		    memcmp(encoded.data, bytes, len) != 0)
			abort();
		cluster_map_apply(&map, map.index + 1, &command);
		keel_buffer_clear(&encoded);
		if (cluster_map_encode(&map, &encoded) || !cluster_map_decode(&again, encoded.data, encoded.len))
			abort();
	}
	keel_buffer_free(&encoded);
	return 0;
}
