// SPDX-License-Identifier: GPL-2.0-or-later
/* The cluster map and its commands, each preceded by its length. Whatever they do, the map must stay readable. */
#include <stdlib.h>

#include "porcupined/cluster/placement/report.h"
#include "tools/lib/keel/cursor.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct cluster_node founder = {
		.id = CLUSTER_FOUNDER_ID, .name = "a", .host = "a", .address = "a:1"
	};
	struct cluster_report report = { 0 };
	struct cluster_map map, again;
	struct keel_buffer encoded = { 0 };
	struct cluster_command command;
	struct keel_cursor in;

	if (cluster_map_found(&map, 2, &founder))
		abort();
	/* Half of the inputs start from encoding 1. */
	map.placed = size % 2;
	cluster_map_decode(&again, data, size);
	cluster_map_free(&again);
	cluster_report_decode(&report, data, size);
	cluster_report_free(&report);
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
		cluster_map_free(&again);
	}
	cluster_map_free(&map);
	keel_buffer_free(&encoded);
	return 0;
}
