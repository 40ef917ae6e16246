// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/origin/answers.h"
#include "porcupined/front/inbound/verification/dns_round.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/node/dns/resolver.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

/* A question to the resolver cannot be withdrawn, so this lives until its answer. */
struct dns_round_query {
	LIST_ENTRY(dns_round_query) link;
	struct dns_round *round; /* NULL: it has ended */
	const char *key;         /* of its table */
	bool asks_for_name;
};

static void round_end(struct dns_round *round, bool cancelled)
{
	struct dns_round_query *query;

	LIST_FOREACH(query, &round->queries, link)
	query->round = NULL;
	LIST_INIT(&round->queries);
	event_del(&round->timer);
	loop_wait_end(&round->wait);
	round->done(round, cancelled);
}

static void round_expire(evutil_socket_t fd, short what, void *round)
{
	round_end(round, false);
}

static void round_cancel(struct loop_wait *wait)
{
	round_end(KEEL_CONTAINER_OF(wait, struct dns_round, wait), true);
}

/* Returns NULL for a failure. */
static json_t *answer_build(const struct dns_round_query *query, int result, const struct keel_buffer *records)
{
	json_t *answer;

	if (result && result != -ENODATA && result != -ENOENT)
		return NULL;
	if (query->asks_for_name)
		return result == -ENOENT ? json_array() : json_pack("[s]", "");
	answer = json_array();
	for (size_t at = 0; answer && !result && at < records->len; at += strlen((const char *)records->data + at) + 1)
		if (json_array_append_new(answer, json_string((const char *)records->data + at)))
			json_decref(keel_take(answer));
	return answer;
}

static void query_end(void *arg, int result, const struct keel_buffer *records)
{
	KEEL_AUTO_FREE struct dns_round_query *query = arg;
	struct dns_round *round = query->round;
	json_t *answer;

	if (!round)
		return;
	answer = !result && records->len > round->bytes_left ? NULL : answer_build(query, result, records);
	round->bytes_left -= answer && !result ? records->len : 0;
	if (answer)
		json_object_set_new(round->answers, query->key, answer);
	LIST_REMOVE(query, link);
	if (LIST_EMPTY(&round->queries))
		event_active(&round->timer, EV_TIMEOUT, 0);
}

static void query_start(struct dns_round *round, const char *key)
{
	const char *name = strchr(key, ' ') + 1;
	struct dns_round_query *query = malloc(sizeof(*query));
	char type[8];

	if (!query)
		return;
	snprintf(type, sizeof(type), "%.*s", (int)(name - 1 - key), key);
	*query = (struct dns_round_query){ .round = round, .key = key, .asks_for_name = !strcmp(type, ZONE_NAME) };
	LIST_INSERT_HEAD(&round->queries, query, link);
	round->queries_left--;
	resolver_records(round->loop->resolver, query->asks_for_name ? "A" : type, name, query_end, query);
}

void dns_round_start(struct dns_round *round)
{
	const uint64_t now = loop_monotonic_ms(), left = now < round->deadline_ms ? round->deadline_ms - now : 0;
	struct dns_round_query starting = { .round = round };
	const char *key;
	json_t *answer;

	event_assign(&round->timer, round->loop->base, -1, 0, round_expire, round);
	loop_wait_begin(round->loop, &round->wait, round_cancel);
	/* An answer may come before its question has returned, and must not end the round. */
	LIST_INSERT_HEAD(&round->queries, &starting, link);
	json_object_foreach(round->answers, key, answer) {
		if (!json_is_null(answer))
			continue;
		json_object_set_new(round->answers, key, json_false());
		if (left && round->queries_left)
			query_start(round, key);
	}
	LIST_REMOVE(&starting, link);
	if (LIST_EMPTY(&round->queries))
		event_active(&round->timer, EV_TIMEOUT, 0);
	else
		event_add(&round->timer, &(struct timeval){ (time_t)(left / 1000), (suseconds_t)(left % 1000 * 1000) });
}
