// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Finds peers that are not at the address in the map, which cannot change without a majority. A node learns addresses
 * from the operator, from peers that dial it and from peers that it asks, and keeps them in a file. An address is only
 * a hint: the key decides which node has answered.
 */
#include <inttypes.h>

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/number.h"

#define LOCATE_INTERVAL_MS 2000

struct locate_task {
	struct member_task task;
	uint64_t informant; /* 0: the task only saves the file */
	struct keel_buffer question, answer;
	bool saves;
	struct keel_buffer file;
	int error;
};

static bool address_is_listed(const struct member_peer *peer, const char *address)
{
	const struct cluster_node *node = cluster_map_find(&peer->member->map, peer->id);

	return node && !strcmp(node->address, address);
}

void member_address_confirm(struct member_peer *peer, const char *address)
{
	const char *hint = address_is_listed(peer, address) ? "" : address;

	member_check_thread(peer->member);
	peer->member->search.addresses_changed |= strcmp(peer->search.hint, hint) != 0;
	snprintf(peer->search.hint, sizeof(peer->search.hint), "%s", hint);
	snprintf(peer->address, sizeof(peer->address), "%s", address);
}

void member_addresses_review(struct member *member, const struct cluster_map *previous)
{
	for (unsigned i = 0; i < member->peers.count; i++) {
		struct member_peer *peer = member->peers.all[i];
		const struct cluster_node *before = cluster_map_find(previous, peer->id);
		const struct cluster_node *node = cluster_map_find(&member->map, peer->id);

		if (!before || !node || !strcmp(before->address, node->address))
			continue;
		if (!strcmp(peer->address, before->address))
			member_address_confirm(peer, node->address);
	}
}

void member_address_rotate(struct member_peer *peer)
{
	member_check_thread(peer->member);
	if (*peer->address && !address_is_listed(peer, peer->address))
		*peer->address = '\0';
	else
		memcpy(peer->address, peer->search.hint, sizeof(peer->address));
}

/* The file and the answers have lines "ID HOST:PORT". Others are skipped. */
static void hints_take(struct member *member, const char *lines)
{
	for (const char *line = lines, *end; (end = strchr(line, '\n')); line = end + 1) {
		char address[PEER_ADDRESS_SIZE], host[PEER_ADDRESS_SIZE];
		struct member_peer *peer;
		unsigned port;
		uint64_t id;

		if (keel_number_read(&line, KEEL_DECIMAL, UINT32_MAX, &id) || *line++ != ' ')
			continue;
		snprintf(address, sizeof(address), "%.*s", (int)(end - line), line);
		peer = member_peer_find(member, id);
		if (!peer || peer->link || !peer_address_split(address, host, &port))
			continue;
		if (address_is_listed(peer, address) || !strcmp(peer->search.hint, address))
			continue;
		member_address_confirm(peer, address);
		peer->dial_time = 0;
	}
}

static void hints_format(const struct member *member, struct keel_buffer *lines)
{
	for (unsigned i = 0; i < member->peers.count; i++) {
		const struct member_peer *peer = member->peers.all[i];

		if (*peer->search.hint && !address_is_listed(peer, peer->search.hint))
			keel_buffer_printf(lines, "%" PRIu64 " %s\n", peer->id, peer->search.hint);
	}
}

void member_addresses_load(struct member *member)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file = { 0 };
	const int err = member_file_read(member->options.path, MEMBER_ADDRESSES, &file);

	if (!err)
		hints_take(member, keel_buffer_text(&file));
	else if (err != -ENOENT)
		keel_log(KEEL_LOG_WARNING, "cluster: cannot read the peers' addresses", "file", MEMBER_ADDRESSES,
			 "error", strerror(-err), NULL);
	member->search.addresses_changed = false;
}

/* ---- asking ---- */

static void locate_run(struct member_task *task)
{
	struct locate_task *work = KEEL_CONTAINER_OF(task, struct locate_task, task);

	if (work->saves)
		work->error = member_file_write(task->member->options.path, MEMBER_DIRECTORY, MEMBER_ADDRESSES,
						keel_buffer_text(&work->file), work->file.len);
	if (work->informant)
		member_query_node(task->member, work->informant, keel_buffer_text(&work->question), &work->answer);
}

static void locate_free(struct locate_task *work)
{
	keel_buffer_free(&work->question);
	keel_buffer_free(&work->answer);
	keel_buffer_free(&work->file);
	free(work);
}

static void locate_done(struct member_task *task)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	struct locate_task *work = KEEL_CONTAINER_OF(task, struct locate_task, task);
	struct member *member = task->member;

	keel_assert(member->search.locating);
	member->search.locating = false;
	if (work->error) {
		member->search.addresses_changed = true;
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cluster: cannot save the peers' addresses", "error",
				 strerror(-work->error), NULL);
	}
	hints_take(member, keel_buffer_text(&work->answer));
	locate_free(work);
}

static bool peer_is_missing(const struct member_peer *peer)
{
	return !peer->link && peer->search.dial_failed;
}

/* The peers take turns. An older one would take the question for a trace. */
static uint64_t informant_choose(struct member *member)
{
	bool missing = false;

	for (unsigned i = 0; i < member->peers.count; i++)
		missing |= peer_is_missing(member->peers.all[i]);
	for (unsigned i = 0; missing && i < member->peers.count; i++) {
		const struct member_peer *peer = member->peers.all[member->search.locate_turn++ % member->peers.count];

		if (member_peer_is_up(peer))
			return peer->id;
	}
	return 0;
}

void member_locate_tick(struct member *member)
{
	struct member_search *state = &member->search;
	struct locate_task *work;
	uint64_t informant;

	member_check_thread(member);
	if (state->locating || member->now < state->locate_time)
		return;
	informant = informant_choose(member);
	if (!informant && !state->addresses_changed)
		return;
	state->locate_time = member->now + LOCATE_INTERVAL_MS;
	work = malloc(sizeof(*work));
	if (!work)
		return;
	*work = (struct locate_task){ .task = { .run = locate_run, .done = locate_done },
				      .informant = informant,
				      .saves = state->addresses_changed };
	keel_buffer_puts(&work->question, QUESTION_LOCATE);
	for (unsigned i = 0; i < member->peers.count; i++)
		if (peer_is_missing(member->peers.all[i]))
			keel_buffer_printf(&work->question, " %" PRIu64, member->peers.all[i]->id);
	hints_format(member, &work->file);
	state->locating = !work->file.failed && member_task_start(member, &work->task, "peer-locate");
	if (state->locating)
		state->addresses_changed = false;
	else
		locate_free(work);
}

/* ---- answering ---- */

struct locate_answer {
	const char *ids;
	struct keel_buffer *lines;
};

static void locate_answer(struct member *member, void *arg)
{
	const struct locate_answer *answer = arg;
	uint64_t id;

	for (const char *at = answer->ids; *at++ == ' ' && !keel_number_read(&at, KEEL_DECIMAL, UINT32_MAX, &id);) {
		const struct member_peer *peer = member_peer_find(member, id);

		if (peer && member_peer_is_linked(peer))
			keel_buffer_printf(answer->lines, "%" PRIu64 " %s\n", id, member_peer_address(peer));
	}
}

void member_locate_answer(struct member *member, const char *ids, struct keel_buffer *answer)
{
	member_call(member, locate_answer, &(struct locate_answer){ ids, answer });
}
