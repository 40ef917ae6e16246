// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/admin/stuck.h"

#include <stdlib.h>
#include <time.h>

#include "porcupined/cluster/handover/handover.h"
#include "porcupined/cluster/member/member.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"

#define QUESTION "\1stuck" /* no key of a trace begins with a control character */

static json_t *row_describe(const struct node *node, const struct handover_stuck *row)
{
	const json_int_t age = (json_int_t)time(NULL) - (json_int_t)row->date;
	json_t *recipient = json_string(row->recipient);
	struct mail_route route;

	member_route(node->member, row->bucket, &route);
	return json_pack("{s:s, s:o, s:I, s:I, s:I, s:I, s:s}", "node", node->member_options->name, "recipient",
			 recipient ? recipient : json_string("?"), "shard", (json_int_t)route.group, "bytes",
			 (json_int_t)row->size, "age_seconds", age > 0 ? age : 0, "count", (json_int_t)row->count,
			 "cause", handover_strerror(row->error));
}

static json_t *local_describe(struct node *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer buffer = { 0 };
	const struct handover_stuck *rows;
	json_t *list = json_array();

	handover_stuck_list(node->mail, &buffer);
	rows = (const void *)buffer.data;
	for (size_t i = 0; i < buffer.len / sizeof(*rows); i++)
		json_array_append_new(list, row_describe(node, &rows[i]));
	return list;
}

static json_t *peer_describe(struct node *node, uint64_t peer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };

	if (member_query_node(node->member, peer, QUESTION, &answer) || !answer.len)
		return NULL;
	return json_loadb((const char *)answer.data, answer.len, 0, NULL);
}

void stuck_describe(struct node *node, json_t *status)
{
	json_t *all = json_array(), *row;
	size_t i;

	json_array_foreach(json_object_get(status, "nodes"), i, row) {
		json_t *list;

		if (!json_is_true(json_object_get(row, "up")) || !json_is_true(json_object_get(row, "stuck")))
			continue;
		if (json_is_true(json_object_get(row, "self")))
			list = local_describe(node);
		else
			list = peer_describe(node, (uint64_t)json_integer_value(json_object_get(row, "id")));
		json_array_extend(all, list);
		json_decref(list);
	}
	json_object_set_new(status, "stuck_handovers", all);
}

bool stuck_answer(struct node *node, const char *question, struct keel_buffer *answer)
{
	KEEL_AUTO_FREE char *text = NULL;
	json_t *list;

	if (strcmp(question, QUESTION) != 0)
		return false;
	list = local_describe(node);
	text = json_dumps(list, JSON_COMPACT);
	json_decref(list);
	if (text)
		keel_buffer_puts(answer, text);
	return true;
}
