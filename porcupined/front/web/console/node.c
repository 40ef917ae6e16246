// SPDX-License-Identifier: GPL-2.0-or-later
/* The members of the cluster. */
#include "porcupined/front/web/console/page.h"

static void token_report(struct visit *visit, const json_t *answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer command = { 0 };

	page_secret_show(visit, view_expand(&command, visit, "porcupinectl cluster join {address} {token}", answer));
	view_append(visit, "<p>Run it on the new node before %t UTC.</p>", view_integer(answer, "expires"));
}

static const char *cancel_prepare(struct visit *visit, json_t *request)
{
	return json_object_set_new(request, "cancel", json_true()) ? "out of memory" : NULL;
}

static void removal_report(struct visit *visit, const json_t *answer)
{
	static const struct view_column columns[] = { { "Secret", "secret" },
						      { "Command", "command", VIEW_CELL_CODE },
						      { 0 } };
	static const struct view_table table = { "rotate", columns, "None." };

	view_append(visit, "<h2>Secrets to replace if the node's disk is in other hands</h2>");
	view_table(visit, &table, answer);
}

static const struct view_field by_name[] = { { "name", .input = VIEW_INPUT_HIDDEN }, { 0 } };

static const struct view_form forms[] = {
	{ "add", "Add node", "cluster.token", "New node",
	  "This creates a token with which one empty node can join. That node gets access to all mail.",
	  .done = "Created the token.", .report = token_report },
	{ "drain", "Drain", "cluster.drain", "Drain {name}?",
	  "Its shards move to the other nodes. It keeps serving clients.", by_name, .done = "Draining {name}.",
	  .when = "state=active", .per_row = true },
	{ "undrain", "Stop draining", "cluster.drain", "Stop draining {name}?",
	  "It gets its share of the shards again.", by_name, .prepare = cancel_prepare,
	  .done = "Stopped draining {name}.", .when = "state=draining", .per_row = true },
	{ "remove", "Remove", "cluster.remove", "Remove {name} from the cluster?",
	  "Its shards move to the other nodes, and its membership ends. It can return only as a new, empty node.",
	  by_name, .report = removal_report, .done = "Removing {name}. The overview shows the progress.",
	  .when = "!self", .per_row = true, .danger = true },
	{ 0 },
};

static void node_derive(json_t *node)
{
	json_object_set_new(node, "link", json_string(view_holds(node, "up") ? "up" : "down"));
	if (!view_holds(node, "up"))
		json_object_del(node, "free_bytes");
}

static void nodes_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = {
		{ "Node", "name" },
		{ "Link", "link", VIEW_CELL_STATE },
		{ "Membership", "state", VIEW_CELL_STATE },
		{ "Address", "address" },
		{ "Zone", "zone" },
		{ "Release", "release" },
		{ "Replicas", "replicas", VIEW_CELL_NUMBER },
		{ "Free", "free_bytes", VIEW_CELL_SIZE },
		{ 0 },
	};
	static const struct view_table table = { "nodes", columns,
						 "To start a cluster, run \"porcupinectl cluster init\" on this node.",
						 node_derive, forms };
	json_auto_t *status = view_query(visit, request);

	if (!status)
		return;
	view_notice(visit, view_holds(status, "healthy") ? VIEW_INFO : VIEW_WARNING, view_text(status, "summary"));
	view_table(visit, &table, status);
	if (view_holds(status, "nodes"))
		view_buttons(visit, forms, status, false);
}

const struct page nodes_page = { "Nodes", "cluster.status", .forms = forms, .show = nodes_show };
