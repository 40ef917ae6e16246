// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/admin/queue.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/cluster/admin/settings.h"
#include "porcupined/cluster/member/membership/roster.h"
#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/mail/queue/domains.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

/* Followed by a JSON array of entry numbers. */
#define QUESTION "\1queue "
#define QUESTION_ENTRIES_MAX 250
/* Followed by the question of an outbound thread, in hexadecimal. */
#define THREAD_QUESTION "\1outbound "
#define HELD_DOMAINS "queue.held_domains"
#define EDIT_TRIES 200
#define EDIT_PAUSE_US 50000

static pthread_mutex_t published_lock = PTHREAD_MUTEX_INITIALIZER;
static struct admin_queue published;

/* ---- the outbound threads ---- */

static bool transport_list(struct node *node, struct keel_buffer *peers)
{
	return member_roster(node->member, peers);
}

static void transport_ask(struct node *node, uint64_t peer, const struct keel_buffer *question,
			  struct keel_buffer *answer)
{
	char *text = malloc(sizeof(THREAD_QUESTION) + 2 * question->len);

	if (!text)
		return;
	keel_hex_encode(question->data, question->len, stpcpy(text, THREAD_QUESTION));
	member_query_node(node->member, peer, text, answer);
	free(text);
}

static void transport_answer(const char *text, struct keel_buffer *answer)
{
	const size_t len = strlen(text) / 2;
	uint8_t *question = malloc(len + 1);

	if (question && !keel_hex_decode(text, len, question)) {
		pthread_mutex_lock(&published_lock);
		if (published.answer)
			published.answer(published.arg, question, len, answer);
		pthread_mutex_unlock(&published_lock);
	}
	free(question);
}

void queue_peers_publish(struct admin_queue queue)
{
	static const struct queue_transport transport = { transport_list, transport_ask };

	if (queue.connect)
		queue.connect(queue.arg, &transport);
	pthread_mutex_lock(&published_lock);
	published = queue;
	pthread_mutex_unlock(&published_lock);
}

/* ---- attempts ---- */

static json_t *attempt_encode(const struct admin_attempt *row)
{
	json_t *known = NULL;

	if (row->known)
		known = json_pack("[bbIIs]", row->busy, row->held, (json_int_t)row->attempts, (json_int_t)row->pause,
				  row->said);
	return known ? known : json_null();
}

static void attempt_decode(json_t *value, const char *node, struct admin_attempt *row)
{
	json_int_t attempts, pause;
	const char *said;
	int busy, held;

	if (json_unpack(value, "[bbIIs]", &busy, &held, &attempts, &pause, &said))
		return;
	*row = (struct admin_attempt){ .entry = row->entry,
				       .known = true,
				       .busy = busy,
				       .held = held,
				       .attempts = (unsigned)attempts,
				       .pause = (uint64_t)pause };
	snprintf(row->said, sizeof(row->said), "%s", said);
	snprintf(row->node, sizeof(row->node), "%s", node);
}

bool queue_peers_answer(const char *question, struct keel_buffer *answer)
{
	struct admin_attempt *rows = NULL;
	char *text;
	json_auto_t *entries = NULL;
	json_auto_t *list = NULL;
	size_t n;

	if (!strncmp(question, THREAD_QUESTION, strlen(THREAD_QUESTION))) {
		transport_answer(question + strlen(THREAD_QUESTION), answer);
		return true;
	}
	if (strncmp(question, QUESTION, strlen(QUESTION)) != 0)
		return false;
	entries = json_loads(question + strlen(QUESTION), 0, NULL);
	n = json_array_size(entries);
	if (n && n <= QUESTION_ENTRIES_MAX)
		rows = calloc(n, sizeof(*rows));
	if (!rows)
		return true;
	for (size_t i = 0; i < n; i++)
		rows[i].entry = (uint64_t)json_integer_value(json_array_get(entries, i));
	pthread_mutex_lock(&published_lock);
	if (published.ask)
		published.ask(published.arg, rows, n);
	pthread_mutex_unlock(&published_lock);
	list = json_array();
	for (size_t i = 0; i < n; i++)
		json_array_append_new(list, attempt_encode(&rows[i]));
	free(rows);
	text = json_dumps(list, JSON_COMPACT);
	if (text)
		keel_buffer_puts(answer, text);
	free(text);
	return true;
}

static void batch_ask(struct member *member, struct admin_attempt *rows, size_t n)
{
	KEEL_CLEANUP(member_answers_free) struct member_answers answers = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer question = { 0 };
	bool complete = true;

	for (size_t i = 0; i < n; i++) {
		keel_buffer_printf(&question, "%s%lld", i ? "," : QUESTION "[", (long long)rows[i].entry);
		complete &= rows[i].known;
	}
	keel_buffer_putc(&question, ']');
	if (complete || !keel_buffer_text(&question) || member_query(member, keel_buffer_text(&question), &answers))
		return;
	for (unsigned peer = 0; peer < answers.n; peer++) {
		const struct member_answer *answer = &answers.of[peer];
		json_auto_t *list = json_loadb((const char *)answer->text.data, answer->text.len, 0, NULL);

		for (size_t i = 0; i < n && json_array_size(list) == n; i++)
			if (!rows[i].known)
				attempt_decode(json_array_get(list, i), answer->name, &rows[i]);
	}
}

void queue_peers_ask(const struct admin *admin, struct admin_attempt *rows, size_t n)
{
	struct member *member = admin->node->member;

	if (!member)
		return;
	for (size_t i = 0; i < n; i++)
		if (rows[i].known)
			snprintf(rows[i].node, sizeof(rows[i].node), "%s", cluster_options_get(admin->node).name);
	for (size_t at = 0; at < n; at += QUESTION_ENTRIES_MAX)
		batch_ask(member, rows + at, n - at < QUESTION_ENTRIES_MAX ? n - at : QUESTION_ENTRIES_MAX);
}

/* ---- held domains ---- */

/* Returns 1 after a change, 0, or -errno. */
static int held_domains_edit(struct node *node, const char *domain, bool held, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	json_auto_t *report = settings_report_get();
	json_auto_t *outcome = json_object();
	uint64_t index = 0;
	json_auto_t *stored = node->member ? member_settings_get_indexed(node->member, &index) : NULL;
	const char *list = json_string_value(json_object_get(stored, HELD_DOMAINS));

	if (node->member && !stored)
		return -ENOMEM;
	if (!list)
		list = json_string_value(json_object_get(json_object_get(report, "active"), HELD_DOMAINS));
	if (!list)
		list = "";
	if (domain ? queue_domains_contain(list, domain) == held : !*list)
		return 0;
	if (domain)
		queue_domains_remove(list, domain, &value);
	if (held)
		keel_buffer_printf(&value, "%s%s", value.len ? " " : "", domain);
	if (!keel_buffer_text(&value))
		return -ENOMEM;
	return settings_store_at(node, HELD_DOMAINS, keel_buffer_text(&value), index, outcome, error) ?: 1;
}

int queue_domain_hold(const struct admin *admin, const char *domain, bool held, struct keel_buffer *error)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	int ret;

	pthread_mutex_lock(&lock);
	ret = held_domains_edit(admin->node, domain, held, error);
	/* Another node has changed the map, perhaps this very list. */
	for (unsigned tries = 1; ret == -ESTALE && tries < EDIT_TRIES; tries++) {
		usleep(EDIT_PAUSE_US);
		ret = held_domains_edit(admin->node, domain, held, error);
	}
	pthread_mutex_unlock(&lock);
	if (ret == -ESTALE)
		keel_buffer_puts(error, "the cluster's map keeps changing: repeat the command");
	return ret;
}
