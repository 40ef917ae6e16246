// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/admin/trace.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/verb.h"
#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/cluster/admin/trace_person.h"
#include "porcupined/node/node.h"
#include "porcupined/node/trace/record.h"
#include "porcupined/node/trace/trace.h"
#include "tools/lib/keel/cleanup.h"

#define EVENTS_DEFAULT 100
#define RESULT_MAX (384u << 10) /* bytes; escaping may double them, and a line of the control socket holds a MiB */
#define EVENT_OVERHEAD 160      /* bytes of an event's JSON keys */
#define TRACE_OFF "tracing is off: set trace.path and restart the node"

struct found {
	json_t *event;
	size_t size;
};

struct merge {
	struct keel_buffer found; /* struct found */
	json_t *missing;
	bool more;
	struct trace_person *person;
	int error;
};

void trace_verb_answer(void *arg, const char *text, struct keel_buffer *answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer records = { 0 };
	struct trace *trace = ((const struct node *)arg)->trace;
	bool more = false;
	const int ret = trace ? trace_search(trace, text, &records, &more) : 0;

	keel_buffer_printf(answer, "%s\n", !trace ? TRACE_OFF : ret ? strerror(-ret) : more ? "partial" : "complete");
	keel_buffer_append(answer, records.data, records.len);
}

static void merge_record(struct merge *merge, const char *node, const char *line, size_t len)
{
	const struct found found = { trace_record_json(line, len), len + strlen(node) + EVENT_OVERHEAD };
	const int is_wanted = merge->error ? 1 : trace_person_has_event(merge->person, found.event);

	if (is_wanted < 0)
		merge->error = is_wanted;
	if (!is_wanted || json_object_set_new(found.event, "node", json_string(node)) ||
	    keel_buffer_append(&merge->found, &found, sizeof(found)))
		json_decref(found.event);
}

static void merge_answer(struct merge *merge, const char *node, struct keel_buffer *answer)
{
	const char *status = answer->len ? keel_buffer_text(answer) : NULL;
	char *end = status ? memchr(answer->data, '\n', answer->len) : NULL;

	if (end)
		*end = '\0';
	else
		status = "no answer";
	if (!strcmp(status, "partial"))
		merge->more = true;
	else if (strcmp(status, "complete") != 0)
		json_array_append_new(merge->missing, json_pack("{s:s, s:s}", "node", node, "why", status));
	while (end) {
		char *line = end + 1;

		end = memchr(line, '\n', answer->len - (size_t)(line - (char *)answer->data));
		if (end)
			merge_record(merge, node, line, (size_t)(end - line));
	}
}

static int found_compare(const void *a, const void *b)
{
	const double x = json_real_value(json_object_get(((const struct found *)a)->event, "time"));
	const double y = json_real_value(json_object_get(((const struct found *)b)->event, "time"));

	return (x > y) - (x < y);
}

/* Returns the newest events, oldest first, and frees the merge. */
static json_t *merge_finish(struct merge *merge, size_t limit)
{
	struct found *found = (struct found *)(void *)merge->found.data;
	size_t n = merge->found.len / sizeof(*found), size = 0;
	json_t *events = json_array();

	if (n)
		qsort(found, n, sizeof(*found), found_compare);
	while (n--) {
		size += found[n].size;
		if (size > RESULT_MAX || json_array_size(events) == limit)
			merge->more = true;
		else
			json_array_insert(events, 0, found[n].event);
		json_decref(found[n].event);
	}
	keel_buffer_free(&merge->found);
	return json_pack("{s:o, s:b, s:o}", "events", events, "more", merge->more, "missing", merge->missing);
}

int trace_events_find(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	KEEL_CLEANUP(member_answers_free) struct member_answers others = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer own = { 0 }, question = { 0 };
	KEEL_CLEANUP(trace_person_exit) struct trace_person person = { .refs = NULL };
	const char *text = json_string_value(json_object_get(request, "key"));
	const json_int_t limit = json_integer_value(json_object_get(request, "limit"));
	struct node *node = admin->node;
	struct merge merge = { .person = &person };
	const char *problem = NULL;
	bool is_by_address = false;

	if (!text || !*text || strlen(text) > TRACE_RECORD_MAX)
		problem = "the key must be an address, @DOMAIN, a Message-ID, a queue id or a client's IP address";
	else if (!node->trace && !node->member)
		problem = TRACE_OFF;
	if (problem) {
		keel_buffer_puts(error, problem);
		return -EINVAL;
	}
	/* The trace is needed most while a shard is down. */
	if (trace_person_init(&person, admin->mail, text, &question)) {
		is_by_address = true;
		person.since = 0;
		keel_buffer_clear(&question);
		keel_buffer_append(&question, text, strcspn(text, "\t"));
	}
	text = keel_buffer_text(&question);
	if (!text || (node->member && member_query(node->member, text, &others)))
		return text ? admin_say(error, -EINVAL, "the node is stopping") : -ENOMEM;
	merge.missing = json_array();
	trace_verb_answer(node, text, &own);
	merge_answer(&merge, cluster_options_get(node).name, &own);
	for (unsigned i = 0; i < others.n; i++)
		merge_answer(&merge, others.of[i].name, &others.of[i].text);
	*result = merge_finish(&merge, limit > 0 ? (size_t)limit : EVENTS_DEFAULT);
	if (*result && (is_by_address || merge.error))
		admin_warn(*result,
			   "the accounts cannot be read now, so the events are those of the address, whoever had it");
	return *result ? 0 : -ENOMEM;
}

int trace_verb_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	const int ret = trace_events_find(admin, request, result, error);
	json_t *event;
	size_t i;

	if (ret)
		return ret;
	json_array_foreach(json_object_get(*result, "events"), i, event) {
		json_object_del(event, "account_ref");
		json_object_del(event, "mailbox_ref");
	}
	return 0;
}
