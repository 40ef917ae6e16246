// SPDX-License-Identifier: GPL-2.0-or-later
/* Simulated time: the event queue and the replicas' timers. */
#include "tests/sim/shard.h"

void sim_init(struct sim *sim, uint64_t seed, bool tracing)
{
	*sim = (struct sim){ .random = seed, .tracing = tracing };
	sim->settings = (struct sim_settings){
		.nodes = SIM_NODES, .groups = 1, .segment_bytes = 4096, .network_ms = 1, .disk_ms = 1, .fetch_ms = 10
	};
	for (unsigned g = 0; g < SIM_GROUPS; g++)
		sim->groups[g].number = g;
	for (unsigned n = 0; n < SIM_NODES; n++) {
		struct sim_node *node = &sim->nodes[n];

		node->sim = sim;
		node->number = n;
		sim_disk_init(&node->disk, random_next(&sim->random));
		sim_disk_init(&node->old_disk, 0);
		for (unsigned g = 0; g < SIM_GROUPS; g++)
			node->replicas[g] = (struct sim_replica){ .node = node, .group = &sim->groups[g] };
	}
}

void sim_exit(struct sim *sim)
{
	struct sim_event *events = (struct sim_event *)sim->events.data;

	for (unsigned n = 0; n < SIM_NODES; n++) {
		struct sim_node *node = &sim->nodes[n];

		for (unsigned g = 0; g < SIM_GROUPS; g++)
			node_stop_replica(&node->replicas[g]);
		journal_close(node->journal);
		sim->counters.segments_removed += node->disk.removals;
		sim_disk_erase(&node->disk);
		remains_free(&node->remains);
		sim_disk_erase(&node->old_disk);
	}
	for (unsigned g = 0; g < SIM_GROUPS; g++) {
		keel_buffer_free(&sim->groups[g].log);
		keel_buffer_free(&sim->groups[g].leaders);
		keel_buffer_free(&sim->groups[g].proposals);
	}
	for (size_t i = 0; i < sim->events.len / sizeof(*events); i++)
		keel_buffer_free(&events[i].frame);
	ledger_exit(sim);
	keel_buffer_free(&sim->events);
	keel_buffer_free(&sim->captured);
}

void sim_trace(struct sim *sim, const char *format, ...)
{
	va_list arguments;

	if (!sim->tracing)
		return;
	printf("%6" PRIu64 " ", sim->now);
	va_start(arguments, format);
	vprintf(format, arguments);
	va_end(arguments);
	putchar('\n');
}

void sim_violate(struct sim *sim, const char *format, ...)
{
	va_list arguments;

	if (!sim_ok(sim))
		return;
	va_start(arguments, format);
	vsnprintf(sim->violation, sizeof(sim->violation), format, arguments);
	va_end(arguments);
	sim_trace(sim, "VIOLATION: %s", sim->violation);
}

bool sim_ok(const struct sim *sim)
{
	return !sim->violation[0];
}

static bool event_precedes(const struct sim_event *a, const struct sim_event *b)
{
	return a->time != b->time ? a->time < b->time : a->sequence < b->sequence;
}

static void queue_push(struct sim *sim, struct sim_event *event)
{
	size_t at = sim->events.len / sizeof(*event);
	struct sim_event *heap;

	event->sequence = sim->sequence++;
	if (keel_buffer_append(&sim->events, event, sizeof(*event)))
		abort();
	heap = (struct sim_event *)sim->events.data;
	for (; at && event_precedes(event, &heap[(at - 1) / 2]); at = (at - 1) / 2)
		heap[at] = heap[(at - 1) / 2];
	heap[at] = *event;
}

static struct sim_event queue_pop(struct sim *sim)
{
	struct sim_event *heap = (struct sim_event *)sim->events.data;
	struct sim_event first = heap[0];
	size_t count, at = 0;

	sim->events.len -= sizeof(first);
	count = sim->events.len / sizeof(first);
	for (size_t child = 1; child < count; child = 2 * at + 1) {
		if (child + 1 < count && event_precedes(&heap[child + 1], &heap[child]))
			child++;
		if (!event_precedes(&heap[child], &heap[count]))
			break;
		heap[at] = heap[child];
		at = child;
	}
	heap[at] = heap[count];
	return first;
}

void sim_schedule(struct sim *sim, unsigned delay, struct sim_event event)
{
	event.time = sim->now + delay;
	event.boot = event.node->boot;
	queue_push(sim, &event);
}

static void event_handle(struct sim *sim, struct sim_event *event)
{
	struct sim_node *node = event->node;

	if (node->paused_until > sim->now) {
		event->time = node->paused_until;
		queue_push(sim, event);
		return;
	}
	/* A frame may reach a later boot of its node, as when a peer reconnects and flushes its queue. */
	if (event->type == SIM_FRAME)
		network_deliver(node, &event->frame);
	else if (event->type == SIM_FORWARD)
		member_receive_forward(node, &event->frame);
	else if (event->boot == node->boot)
		node_handle(event);
	keel_buffer_free(&event->frame);
}

/* The replica whose timer expires first, and the time at which its node notices. */
static struct sim_replica *timer_next(struct sim *sim, uint64_t *time)
{
	struct sim_replica *next = NULL;

	*time = SIM_NEVER;
	for (unsigned n = 0; n < sim->settings.nodes; n++) {
		for (unsigned g = 0; g < sim->settings.groups; g++) {
			struct sim_replica *replica = &sim->nodes[n].replicas[g];
			uint64_t due = replica->deadline;

			if (due < sim->nodes[n].paused_until)
				due = sim->nodes[n].paused_until;
			if (replica->replica && due < *time) {
				*time = due;
				next = replica;
			}
		}
	}
	return next;
}

void sim_run(struct sim *sim, unsigned ms)
{
	uint64_t end = sim->now + ms;
	unsigned instant = 0;

	while (sim_ok(sim)) {
		uint64_t queued = sim->events.len ? ((struct sim_event *)sim->events.data)->time : SIM_NEVER;
		uint64_t time;
		struct sim_replica *replica = timer_next(sim, &time);

		if (queued < time) {
			time = queued;
			replica = NULL;
		}
		if (time > end)
			break;
		if (time > sim->now) {
			sim->now = time;
			instant = 0;
		}
		if (++instant > 1000000)
			sim_violate(sim, "time does not advance: a timer or a message repeats without delay");
		if (replica) {
			node_poll(replica);
		} else {
			struct sim_event event = queue_pop(sim);

			event_handle(sim, &event);
		}
	}
	sim->now = end;
}
