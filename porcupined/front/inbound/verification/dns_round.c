// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/origin/answers.h"
#include "porcupined/front/inbound/verification/dns_round.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/front/inbound/verification/dns_cache.h"
#include "porcupined/front/process/service.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

/* A question to the resolver cannot be withdrawn, so this lives until its answer. */
struct dns_round_query {
	LIST_ENTRY(dns_round_query) link;
	struct dns_round *round; /* NULL: it has ended */
	const char *key;         /* of its table */
	bool asks_for_name;
};

static struct dns_cache cache = { .lock = PTHREAD_MUTEX_INITIALIZER };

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

/* Leaves the query as it is after a failure. */
static void answer_enter(struct dns_round *round, const char *key, const struct keel_buffer *records)
{
	json_t *answer;

	if (records->len > round->bytes_left)
		return;
	round->bytes_left -= records->len;
	answer = json_array();
	for (size_t at = 0; answer && at < records->len; at += strlen((const char *)records->data + at) + 1)
		if (json_array_append_new(answer, json_string((const char *)records->data + at)))
			json_decref(keel_take(answer));
	if (answer)
		json_object_set_new(round->answers, key, answer);
}

static void query_answer(const struct dns_round_query *query, int result, const struct keel_buffer *records,
			 uint32_t ttl)
{
	uint8_t empty_record = '\0';
	struct keel_buffer texts = { .data = &empty_record };

	if (query->asks_for_name)
		texts.len = result == -ENOENT ? 0 : sizeof(empty_record);
	else if (!result)
		texts = *records;
	dns_cache_add(&cache, query->key, &texts, ttl, loop_monotonic_ms());
	answer_enter(query->round, query->key, &texts);
}

static void query_end(void *arg, int result, const struct keel_buffer *records, uint32_t ttl)
{
	KEEL_AUTO_FREE struct dns_round_query *query = arg;
	struct dns_round *round = query->round;

	if (!round)
		return;
	if (!result || result == -ENODATA || result == -ENOENT)
		query_answer(query, result, records, ttl);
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
	core_dns_records(round->loop->box, query->asks_for_name ? "A" : type, name, query_end, query);
}

/* A hit counts against the limits like any query, so that a verdict does not depend on earlier mail. */
static void query_recall(struct dns_round *round, const char *key)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer records = { 0 };

	if (!round->queries_left || !dns_cache_find(&cache, key, loop_monotonic_ms(), &records))
		return;
	round->queries_left--;
	json_object_set_new(round->answers, key, json_false());
	answer_enter(round, key, &records);
}

bool dns_round_recall(struct dns_round *round)
{
	const char *key;
	json_t *answer;

	if (!zone_has_queries(round->answers))
		return false;
	json_object_foreach(round->answers, key, answer)
		if (json_is_null(answer))
			query_recall(round, key);
	return !zone_has_queries(round->answers);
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
