/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The scenario's orders, as syscall(SYS_control, NAME, A, B, VALUE). osnc.fault.world describes them. */
#include <string.h>

#include "tests/simulator/call.h"
#include "tests/simulator/schedule.h"

struct order {
	unsigned int host, other;
	uint64_t value;
};

static long order_enter(const struct order *order)
{
	const unsigned int previous = self->host;

	self->host = order->host;
	return previous;
}

static struct link *order_link(const struct order *order)
{
	thread_wake(INIT_THREAD, WAKE_EVENT);
	return &world->links[order->host][order->other];
}

static long order_drop(const struct order *order)
{
	order_link(order)->dropped = order->value;
	return 0;
}

static long order_delay(const struct order *order)
{
	order_link(order)->delay = order->value;
	return 0;
}

static long order_reset(const struct order *order)
{
	order_link(order)->reset_at = world->now;
	return 0;
}

static long order_crash(const struct order *order)
{
	world->sends_until_crash[order->host] = order->value;
	return 0;
}

/* A process would see its clocks jump, and its pending waits would keep the old rate. */
static long order_drift(const struct order *order)
{
	for (const struct process *each = world->processes; each < world->processes + PROCESSES_MAX; each++)
		if (each->state == PROCESS_ALIVE && each->host == order->host)
			world_fail("order drift: host %u already runs %s", order->host, each->name);
	world->clocks[order->host] = (struct host_clock){ world->now, (int64_t)order->value };
	return 0;
}

static long order_shift(const struct order *order)
{
	world->clocks[order->host].shift = order->value;
	return 0;
}

/* Returns the ID of the thread that it has chosen, or 0. */
static long order_starve(const struct order *order)
{
	struct thread *chosen = NULL;
	uint64_t candidates = 0;

	for (struct thread *each = world->threads; each < world->threads + world->thread_count; each++) {
		if (!each->process || each->process->host != order->host)
			continue;
		each->starvation = 0;
		if (!world_random_below(++candidates))
			chosen = each;
	}
	if (!chosen)
		return 0;
	chosen->starvation = order->value;
	return chosen->tid;
}

static long setting_replace(uint64_t *setting, uint64_t value)
{
	const uint64_t previous = *setting;

	*setting = value;
	return (long)previous;
}

long call_control(struct call *call)
{
	static const struct {
		const char *name;
		long (*function)(const struct order *order);
		uint64_t *setting;
	} orders[] = {
		{ "enter", order_enter },
		{ "drop", order_drop },
		{ "delay", order_delay },
		{ "reset", order_reset },
		{ "crash", order_crash },
		{ "drift", order_drift },
		{ "shift", order_shift },
		{ "starve", order_starve },
		{ "wake_latency", .setting = &world->tuning.wake_latency },
		{ "network_latency", .setting = &world->tuning.network_latency },
		{ "sync_latency", .setting = &world->tuning.sync_latency },
		{ "preempt_one_in", .setting = &world->tuning.preempt_one_in },
		{ "socket_buffer", .setting = &world->tuning.socket_buffer },
	};
	const struct order order = { INTEGER(1), INTEGER(2), VALUE(3) };
	const char *name = POINTER(0);

	if (order.host >= HOSTS_MAX || order.other >= HOSTS_MAX)
		world_fail("order %s: there are only %d hosts", name, HOSTS_MAX);
	for (size_t i = 0; i < COUNT(orders); i++) {
		if (strcmp(orders[i].name, name) != 0)
			continue;
		if (orders[i].function)
			return orders[i].function(&order);
		return setting_replace(orders[i].setting, order.value);
	}
	world_fail("unknown order %s", name);
}
