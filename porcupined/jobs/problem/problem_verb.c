// SPDX-License-Identifier: GPL-2.0-or-later
/* The list of problems, for commands and the metrics. */
#include <errno.h>

#include "commands/handlers.h"
#include "porcupined/jobs/problem/problem_watch.h"
#include "porcupined/node/command/refusal.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/problem/text.h"
#include "tools/lib/keel/cleanup.h"

void problem_gauges_update(const struct node *node)
{
	KEEL_CLEANUP(problem_list_exit) struct problem_list list = { 0 };
	int64_t counts[PROBLEM_KIND_COUNT] = { 0 };

	problem_watch_get_present(node, &list);
	problem_set_foreach(&list.problems, problem)
		counts[problem->kind] += !problem->ended;
	for (size_t i = 0; i < PROBLEM_KIND_COUNT; i++)
		keel_gauge_set(&node_metric.problems[i], counts[i]);
}

/* The critical ones come first. */
static json_t *rows_build(const struct problem_list *list, const struct problem_set *set)
{
	json_t *rows = json_array();

	for (int severity = PROBLEM_CRITICAL; severity >= PROBLEM_WARNING; severity--)
		problem_set_foreach(set, problem)
			if ((int)problem_types[problem->kind].severity == severity && problem_is_present(list, problem))
				json_array_append_new(rows, problem_describe(problem));
	return rows;
}

void problems_run(struct keel_control_call *call, json_t *request, struct node *node, const struct principal *principal)
{
	KEEL_CLEANUP(problem_list_exit) struct problem_list list = { 0 };

	if (!problem_watch_get_present(node, &list)) {
		refusal_send(call, -EAGAIN, "the node has just started, and has no list of problems yet: try again");
		return;
	}
	keel_control_ok(call,
			json_pack("{s:o, s:o, s:I}", "problems", rows_build(&list, &list.problems), "pending",
				  rows_build(&list, &list.pending), "checked", (json_int_t)(list.checked / 1000)));
}
