// SPDX-License-Identifier: GPL-2.0-or-later
/* Why a node that has joined copies no mail. */
#include "tools/porcupinectl/command.h"

static json_t *self_find(json_t *status)
{
	json_t *node;
	size_t i;

	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (json_is_true(json_object_get(node, "self")))
			return node;
	return NULL;
}

bool join_lacks_space(json_t *status)
{
	json_t *self = self_find(status), *shards = json_object_get(status, "shards");
	const json_int_t available = json_integer_value(json_object_get(self, "free_bytes"));
	const json_int_t bytes = json_integer_value(json_object_get(json_array_get(shards, 0), "bytes"));
	const json_int_t needed = bytes + bytes / 4; /* as the planner requires */
	/* A node that has not reported yet has 0 bytes free. */
	const bool awaits_only_shard = json_array_size(shards) == 1 && available &&
				       !json_integer_value(json_object_get(self, "replicas"));
	char sizes[2][24];

	if (json_is_true(json_object_get(self, "full")))
		fputs("porcupinectl: this node has joined, but its disk is full (see store.reserve)", stderr);
	else if (awaits_only_shard && available < needed && !json_is_true(json_object_get(self, "tiebreaker")))
		fprintf(stderr, "porcupinectl: this node has joined, but has %s free above store.reserve and needs %s",
			size_show((uint64_t)available, sizes[0]), size_show((uint64_t)needed, sizes[1]));
	else
		return false;
	fputs("; it copies the mail once it has the space\n", stderr);
	return true;
}
