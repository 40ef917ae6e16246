// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/block_lists.h"

#include <errno.h>
#include <event2/event.h>
#include <event2/event_struct.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/node/dns/block_zone.h"
#include "porcupined/node/dns/dns_lookup.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/networks.h"

#define SEARCH_SECONDS 2
#define TEST_SECONDS 300
#define MISSES_MAX 10 /* searches in a row that a list has not answered in time */

struct block_list {
	/* Changed under the lock. */
	char zone[BLOCK_ZONE_LEN_MAX + 1]; /* empty: the slot is free */
	char fault[128];

	bool is_on, is_testing;
	unsigned misses;
	unsigned test_in, retry_pause; /* seconds */
};

/* A question to the resolver cannot be withdrawn, so a search lives until its last answer. */
struct search {
	resolver_texts_fn done; /* NULL: it has run */
	void *arg;
	struct event timer;
	unsigned references;
	struct search_part {
		struct search *search;
		struct block_list *list;
		bool is_open, is_late;
	} parts[BLOCK_ZONES_MAX];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct block_list lists[BLOCK_ZONES_MAX];
static struct event_base *event_base;
static struct resolver *resolver; /* their own, so that a dead list cannot use up the ports of the verification */

static void list_query(const struct block_list *list, const char *client, resolver_texts_fn done, void *arg)
{
	const struct in6_addr address = keel_networks_address_parse(client);
	char name[BLOCK_QUERY_SIZE];

	block_zone_query_format(list->zone, &address, name);
	resolver_records(resolver, "A", name, done, arg);
}

static void list_disable(struct block_list *list, const char *fault)
{
	if (!*list->fault)
		keel_log(KEEL_LOG_WARNING, "a block list is off", "list", block_zone_public_name(list->zone), "why",
			 fault, NULL);
	pthread_mutex_lock(&lock);
	snprintf(list->fault, sizeof(list->fault), "%s", fault);
	pthread_mutex_unlock(&lock);
	list->is_on = false;
	list->retry_pause = MIN(2 * list->retry_pause + 1, TEST_SECONDS);
	list->test_in = list->retry_pause;
}

static void list_disable_for_nonsense(struct block_list *list, const struct keel_buffer *records)
{
	char fault[sizeof(list->fault)];

	snprintf(fault, sizeof(fault), "it answers %.15s, which is not a listing", (const char *)records->data);
	list_disable(list, fault);
}

static void list_enable(struct block_list *list)
{
	/* A list that passes the tests but fails on mail stays off for longer each time. */
	if (list->is_on)
		list->retry_pause = 0;
	else
		keel_log(KEEL_LOG_NOTICE, "a block list is on", "list", block_zone_public_name(list->zone), NULL);
	pthread_mutex_lock(&lock);
	*list->fault = '\0';
	pthread_mutex_unlock(&lock);
	list->is_on = true;
	list->misses = 0;
	list->test_in = TEST_SECONDS;
}

/* ---- tests ---- */

/* Returns false if the test has ended with that answer. */
static bool test_expect(struct block_list *list, enum block_answer expected, int result,
			const struct keel_buffer *records)
{
	static const char *const faults[] = {
		[BLOCK_UNANSWERED] = "it fails or does not answer",
		[BLOCK_ABSENT] = "it lacks the test entry 127.0.0.2",
		[BLOCK_LISTED] = "it lists 127.0.0.1, and so perhaps every address",
	};
	const enum block_answer answer = block_zone_answer_read(result, records);

	if (answer == expected)
		return true;
	list->is_testing = false;
	if (answer == BLOCK_NONSENSE)
		list_disable_for_nonsense(list, records);
	else if (result != -ECANCELED)
		list_disable(list, faults[answer]);
	return false;
}

static void test_absent_answered(void *arg, int result, const struct keel_buffer *records, uint32_t ttl)
{
	struct block_list *list = arg;

	list->is_testing = false;
	if (test_expect(list, BLOCK_ABSENT, result, records))
		list_enable(list);
}

static void test_listed_answered(void *list, int result, const struct keel_buffer *records, uint32_t ttl)
{
	if (test_expect(list, BLOCK_LISTED, result, records))
		list_query(list, "127.0.0.1", test_absent_answered, list);
}

static void list_tick(struct block_list *list, const char *zone)
{
	if (strcmp(list->zone, zone) != 0) {
		/* An answer about the old zone must not count for the new one. */
		block_lists_cancel();
		pthread_mutex_lock(&lock);
		memset(list, 0, sizeof(*list));
		snprintf(list->zone, sizeof(list->zone), "%s", zone);
		pthread_mutex_unlock(&lock);
	}
	if (!*list->zone || list->is_testing)
		return;
	if (list->test_in) {
		list->test_in--;
		return;
	}
	list->is_testing = true;
	dns_lookups_forget(resolver_lookups(resolver));
	list_query(list, "127.0.0.2", test_listed_answered, list);
}

void block_lists_tick(char *const *zones)
{
	for (size_t i = 0; i < BLOCK_ZONES_MAX; i++) {
		const char *zone = "";

		if (zones && *zones)
			zone = *zones++;
		list_tick(&lists[i], zone);
	}
}

/* ---- searches ---- */

/* list: NULL if none has the address. The TTL is 0, since the answer also depends on the lists' state. */
static void search_report(struct search *search, const struct block_list *list)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer record = { 0 };
	const resolver_texts_fn done = search->done;

	if (!done)
		return;
	search->done = NULL;
	if (list) {
		const char *name = block_zone_public_name(list->zone);

		keel_buffer_append(&record, name, strlen(name) + 1);
	}
	done(search->arg, record.len ? 0 : -ENODATA, &record, 0);
}

static void search_put(struct search *search)
{
	keel_assert(search->references);
	if (--search->references)
		return;
	search_report(search, NULL);
	event_del(&search->timer);
	free(search);
}

static void list_note_miss(struct block_list *list)
{
	list->misses++;
	if (list->is_on && list->misses >= MISSES_MAX)
		list_disable(list, "it fails or answers too late");
}

static void search_expire(evutil_socket_t fd, short what, void *arg)
{
	struct search *search = arg;

	for (struct search_part *part = search->parts; part < search->parts + BLOCK_ZONES_MAX; part++) {
		part->is_late = part->is_open;
		if (part->is_late)
			list_note_miss(part->list);
	}
	search_report(search, NULL);
}

static void part_evaluate(const struct search_part *part, int result, const struct keel_buffer *records)
{
	const enum block_answer answer = block_zone_answer_read(result, records);

	if (answer == BLOCK_UNANSWERED) {
		list_note_miss(part->list);
		return;
	}
	part->list->misses = 0;
	if (answer == BLOCK_NONSENSE)
		list_disable_for_nonsense(part->list, records);
	if (answer == BLOCK_LISTED)
		search_report(part->search, part->list);
}

static void part_answered(void *arg, int result, const struct keel_buffer *records, uint32_t ttl)
{
	struct search_part *part = arg;

	part->is_open = false;
	if (result != -ECANCELED && !part->is_late && part->list->is_on)
		part_evaluate(part, result, records);
	search_put(part->search);
}

void block_lists_search(const char *address, resolver_texts_fn done, void *arg)
{
	struct search *search = resolver ? malloc(sizeof(*search)) : NULL;

	if (!search) {
		done(arg, -ENODATA, &(struct keel_buffer){ 0 }, 0);
		return;
	}
	*search = (struct search){ .done = done, .arg = arg, .references = 1 };
	evtimer_assign(&search->timer, event_base, search_expire, search);
	event_add(&search->timer, &(struct timeval){ .tv_sec = SEARCH_SECONDS });
	for (size_t i = 0; i < BLOCK_ZONES_MAX; i++) {
		if (!lists[i].is_on)
			continue;
		search->parts[i] = (struct search_part){ .search = search, .list = &lists[i], .is_open = true };
		search->references++;
		list_query(&lists[i], address, part_answered, &search->parts[i]);
	}
	search_put(search);
}

/* ---- the lists ---- */

int block_lists_init(struct event_base *base, char *const *servers)
{
	int ret;

	keel_assert(!resolver);
	event_base = base;
	ret = resolver_new(base, servers, &resolver);
	if (!ret)
		dns_lookups_watch(resolver_lookups(resolver));
	return ret;
}

void block_lists_cancel(void)
{
	if (resolver)
		resolver_cancel(resolver);
}

void block_lists_exit(void)
{
	resolver_free(&resolver);
}

json_t *block_lists_problems(void)
{
	json_t *problems = json_object();

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < BLOCK_ZONES_MAX; i++)
		if (*lists[i].fault)
			json_object_set_new(problems, block_zone_public_name(lists[i].zone),
					    json_string(lists[i].fault));
	pthread_mutex_unlock(&lock);
	return problems;
}
