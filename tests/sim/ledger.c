// SPDX-License-Identifier: GPL-2.0-or-later
/* A group's ledger lists its commands in the order in which the first member to reach each has applied them. */
#include "tests/sim/shard.h"

#define PATTERN_PERIOD 4093 /* a prime, so that no two parts of a command are alike */

enum ledger_outcome { LEDGER_OPEN, LEDGER_DONE, LEDGER_NO_EFFECT, LEDGER_UNKNOWN };

/* A command is the request's number, then the pattern. */
struct ledger_request {
	struct shard_request request;
	uint64_t number;
	uint64_t member;
	uint64_t preceding; /* the ledger's length at the submission */
	uint64_t index;     /* at which it was applied, or 0 */
	size_t len;
	enum ledger_outcome outcome;
};

static uint8_t pattern[PATTERN_PERIOD];

static struct ledger_request *list_get(const struct keel_buffer *list, uint64_t at)
{
	return at < list->len / sizeof(void *) ? ((struct ledger_request **)list->data)[at] : NULL;
}

static void list_add(struct keel_buffer *list, struct ledger_request *request)
{
	if (keel_buffer_append(list, &request, sizeof(void *)))
		abort();
}

uint64_t ledger_length(const struct sim_group *group)
{
	return group->ledger.len / sizeof(void *);
}

uint64_t ledger_progress(const struct sim_group *group, uint64_t commands)
{
	return commands ? list_get(&group->ledger, commands - 1)->index : 0;
}

static size_t piece_length(size_t len, size_t at)
{
	return len - at < PATTERN_PERIOD ? len - at : PATTERN_PERIOD;
}

static void *command_create(uint64_t number, size_t len)
{
	uint8_t *command = malloc(len);

	if (!command)
		abort();
	for (uint64_t random = 1, i = pattern[0] ? PATTERN_PERIOD : 0; i < PATTERN_PERIOD; i++)
		pattern[i] = (uint8_t)random_range(&random, 1, 255);
	memcpy(command, &number, sizeof(number));
	for (size_t at = sizeof(number); at < len; at += PATTERN_PERIOD)
		memcpy(command + at, pattern, piece_length(len, at));
	return command;
}

/* The request whose command this is, or NULL. */
static struct ledger_request *command_identify(struct sim *sim, const uint8_t *command, size_t len)
{
	struct ledger_request *request;
	uint64_t number;

	if (len < sizeof(number))
		return NULL;
	memcpy(&number, command, sizeof(number));
	request = list_get(&sim->requests, number);
	if (!request || request->len != len)
		return NULL;
	for (size_t at = sizeof(number); at < len; at += PATTERN_PERIOD)
		if (memcmp(command + at, pattern, piece_length(len, at)) != 0)
			return NULL;
	return request;
}

static void request_submit(struct sim_replica *member, size_t len, bool read)
{
	struct ledger_request *request = malloc(sizeof(*request));
	struct sim *sim = member->node->sim;

	if (!request)
		abort();
	*request = (struct ledger_request){
		.request = { .len = len, .read = read, .deadline = node_now(member->node) + sim->settings.request_ms },
		.number = sim->requests.len / sizeof(void *),
		.member = member->id,
		.preceding = ledger_length(member->group),
		.len = len,
	};
	if (len)
		request->request.command = command_create(request->number, len);
	request->request.announce = request->number % 3 == 0;
	list_add(&sim->requests, request);
	sim->open_requests++;
	sim_trace(sim, "group %u member %" PRIu64 " submits request %" PRIu64 " of %zu bytes", member->group->number,
		  member->id, request->number, len);
	shard_submit(member->shard, &request->request);
	node_settle(member, 0);
}

void ledger_submit(struct sim_replica *member, size_t len)
{
	request_submit(member, len, false);
}

void ledger_read(struct sim_replica *member)
{
	request_submit(member, 0, true);
}

/* The command is freed, so that the sanitizer sees any later use. */
static void request_close(struct sim_replica *member, struct ledger_request *request, enum ledger_outcome outcome)
{
	static const char *const names[] = { "open", "done", "without effect", "unknown" };
	struct sim *sim = member->node->sim;

	sim_trace(sim, "request %" PRIu64 " is %s", request->number, names[outcome]);
	if (request->outcome != LEDGER_OPEN || request->member != member->id) {
		sim_violate(sim, "request %" PRIu64 " ends twice, or on another member", request->number);
		return;
	}
	if (outcome == LEDGER_DONE && member->commands < request->preceding)
		sim_violate(sim, "stale read: request %" PRIu64 " ends after %" PRIu64 " commands, not %" PRIu64,
			    request->number, member->commands, request->preceding);
	if (outcome == LEDGER_NO_EFFECT && request->index)
		sim_violate(sim, "request %" PRIu64 " is reported as without effect, but was applied", request->number);
	request->outcome = outcome;
	sim->counters.reads += outcome == LEDGER_DONE && request->request.read;
	free((void *)request->request.command);
	memset(&request->request, 0xa5, sizeof(request->request));
	sim->open_requests--;
	sim->counters.commands += outcome == LEDGER_DONE && request->len;
	sim->counters.barriers += outcome == LEDGER_DONE && !request->len;
	sim->counters.large_commands += outcome == LEDGER_DONE && request->len > SHARD_DATA_MAX;
	sim->counters.without_effect += outcome == LEDGER_NO_EFFECT;
	sim->counters.unknown += outcome == LEDGER_UNKNOWN;
}

static void ledger_extend(struct sim_replica *member, struct ledger_request *request, uint64_t index)
{
	struct sim *sim = member->node->sim;

	if (request->index)
		sim_violate(sim, "request %" PRIu64 " is applied twice, at %" PRIu64 " and %" PRIu64, request->number,
			    request->index, index);
	if (request->outcome == LEDGER_NO_EFFECT)
		sim_violate(sim, "request %" PRIu64 " is applied, but was reported as without effect", request->number);
	request->index = index;
	list_add(&member->group->ledger, request);
}

void ledger_apply(struct sim_replica *member, uint64_t index, const void *command, size_t len,
		  struct shard_request *own)
{
	struct sim *sim = member->node->sim;
	struct ledger_request *request = command_identify(sim, command, len);

	if (!request || (own && own != &request->request)) {
		sim_violate(sim, "the command at %" PRIu64 " is not the one that was submitted", index);
		return;
	}
	/* The machine is ahead. The result of such a command is lost, so no request may wait for it. */
	if (index <= ledger_progress(member->group, member->commands)) {
		if (request->index != index || own)
			sim_violate(sim, "member %" PRIu64 " skips request %" PRIu64, member->id, request->number);
		sim->counters.skipped_commands++;
		return;
	}
	if (member->commands == ledger_length(member->group))
		ledger_extend(member, request, index);
	if (list_get(&member->group->ledger, member->commands++) != request || request->index != index)
		sim_violate(sim, "member %" PRIu64 " diverged at the command at %" PRIu64, member->id, index);
	if (own)
		request_close(member, request, LEDGER_DONE);
	else if (request->member == member->id && request->outcome == LEDGER_OPEN)
		sim_violate(sim, "member %" PRIu64 " does not recognize request %" PRIu64, member->id, request->number);
}

void ledger_end(struct sim_replica *member, struct shard_request *ended, int error)
{
	struct ledger_request *request = (struct ledger_request *)ended;

	if (error != -EAGAIN && error != (request->len ? -ETIMEDOUT : 0))
		sim_violate(member->node->sim, "request %" PRIu64 " ends with %d", request->number, error);
	request_close(member, request, !error ? LEDGER_DONE : error == -EAGAIN ? LEDGER_NO_EFFECT : LEDGER_UNKNOWN);
}

void ledger_exit(struct sim *sim)
{
	struct ledger_request *request;

	if (sim->open_requests)
		sim_violate(sim, "%" PRIu64 " requests have not ended with their shards", sim->open_requests);
	for (uint64_t number = 0; (request = list_get(&sim->requests, number)); number++)
		free(request);
	keel_buffer_free(&sim->requests);
	for (unsigned g = 0; g < SIM_GROUPS; g++)
		keel_buffer_free(&sim->groups[g].ledger);
}
