// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/extension.h"

#include <linux/filter.h>
#include <linux/jiffies.h>
#include <linux/slab.h>

#include "kmod/compat/timer.h"
#include "kmod/include/uapi/linux/osnc_access.h"
#include "kmod/spine/core/contract.h"
#include "kmod/spine/cpu.h"
#include "kmod/spine/freplace.h"
#include "kmod/spine/inspect.h"
#include "kmod/spine/run.h"
#include "kmod/spine/unbounded.h"

/* The timer is not pending. Bottom halves are off, so the CPU cannot go offline meanwhile. */
static void spine_tick_arm(struct spine_extension *extension, u32 milliseconds)
{
	const int cpu = spine_cpu_get(extension->device);

	extension->tick.expires = jiffies + msecs_to_jiffies(milliseconds);
	if (cpu >= 0)
		add_timer_on(&extension->tick, cpu);
	else
		add_timer(&extension->tick);
}

static void tick(struct timer_list *timer)
{
	struct spine_extension *extension = timer_container_of(extension, timer, tick);
	const struct spine_handler *handler = spine_extension_handler(extension, OSNC_SPINE_ON_TICK, 0);

	/* the device got its CPU after the timer was armed */
	if (spine_cpu_is_elsewhere(extension->device)) {
		spine_tick_arm(extension, 0);
		return;
	}
	rcu_read_lock();
	spine_run_event(extension, OSNC_SPINE_ON_TICK, 0);
	rcu_read_unlock();
	spine_tick_arm(extension, handler->interval);
}

struct spine_extension *spine_extension_make(const struct spine_wish *wish)
{
	struct spine_extension *extension = kzalloc(sizeof(*extension), GFP_KERNEL);
	int cpu;

	if (!extension)
		return NULL;
	extension->cpu = alloc_percpu(struct spine_extension_cpu);
	if (!extension->cpu) {
		kfree(extension);
		return NULL;
	}
	strscpy(extension->name, wish->name, sizeof(extension->name));
	extension->sid = OSNC_SID_EXTENSION;
	extension->owner = wish->owner;
	extension->priority = wish->priority;
	extension->rate = wish->rate;
	extension->flags = wish->flags;
	extension->exempt = wish->exempt;
	/* no CPU executes the highest rate, but runs that are charged their longest path could exhaust it */
	extension->budget.rate = wish->rate == OSNC_SPINE_RATE_MAX ? U32_MAX : wish->rate * (MSEC_PER_SEC / HZ);
	extension->budget.burst = min(wish->burst, SPINE_COST_BARRED - 1);
	spin_lock_init(&extension->conduct_lock);
	timer_setup(&extension->tick, tick, 0);
	for_each_possible_cpu(cpu)
		spine_bucket_begin(&per_cpu_ptr(extension->cpu, cpu)->bucket, &extension->budget, (u32)jiffies);
	return extension;
}

static int check_place(const struct spine_extension *extension, const struct spine_handler *handler,
		       struct netlink_ext_ack *extack)
{
	u32 i;

	for (i = 0; i < extension->handlers; i++)
		if (extension->handler[i].event == handler->event && extension->handler[i].number == handler->number) {
			NL_SET_ERR_MSG(extack, "handlers: duplicate handler for an event");
			return -EINVAL;
		}
	if (extension->handlers == OSNC_SPINE_HANDLERS_MAX) {
		NL_SET_ERR_MSG(extack, "handlers: too many for one extension");
		return -E2BIG;
	}
	return 0;
}

static int add_maps(struct spine_extension *extension, struct bpf_prog *prog)
{
	struct spine_map *grown;
	int ret = 0;
	u32 i, at;

	mutex_lock(&prog->aux->used_maps_mutex);
	grown = krealloc_array(extension->map, extension->maps + prog->aux->used_map_cnt, sizeof(*grown), GFP_KERNEL);
	if (grown)
		extension->map = grown;
	else if (prog->aux->used_map_cnt)
		ret = -ENOMEM;
	for (i = 0; !ret && i < prog->aux->used_map_cnt; i++) {
		struct bpf_map *map = prog->aux->used_maps[i];

		for (at = 0; at < extension->maps && grown[at].map < map;)
			at++;
		if (at < extension->maps && grown[at].map == map)
			continue;
		memmove(&grown[at + 1], &grown[at], (extension->maps++ - at) * sizeof(*grown));
		grown[at] = (struct spine_map){
			.map = map,
			.sid = map->map_type < OSNC_SID_REGION_MEMORY - OSNC_SID_MAP ? OSNC_SID_MAP + map->map_type : 0,
		};
	}
	mutex_unlock(&prog->aux->used_maps_mutex);
	return ret;
}

/* Only the packet handler: tenants can make the others run, by a call or a message. */
static bool spine_handler_is_exempt(const struct spine_handler *handler)
{
	return handler->extension->exempt && handler->event == OSNC_SPINE_ON_PACKET;
}

int spine_extension_add(struct spine_extension *extension, const struct spine_handler *handler,
			struct spine_finding *finding, struct netlink_ext_ack *extack)
{
	struct spine_handler *added = &extension->handler[extension->handlers];
	int ret = check_place(extension, handler, extack);

	if (ret) {
		bpf_prog_put(handler->prog);
		return ret;
	}
	*added = *handler;
	added->extension = extension;
	added->place = extension->handlers++;
	/* before the inspection, which finds the earlier replacements */
	if (!spine_handler_is_exempt(added))
		spine_freplace_forbid(added->prog);
	ret = spine_unbounded_check(added->prog, extack);
	if (!ret)
		ret = spine_inspect_program(added->prog, OSNC_SPINE_COST_MAX, finding);
	if (ret)
		return ret;
	if (finding->refusal && spine_handler_is_exempt(added)) {
		added->unbounded = finding->refusal;
		*finding = (struct spine_finding){ .cost = SPINE_UNBOUNDED_COST };
	}
	if (finding->refusal) {
		spine_inspect_explain(finding->refusal, extack);
		return -EACCES;
	}
	if (finding->cost > extension->budget.burst) {
		NL_SET_ERR_MSG(extack, "burst: less than the cost of one run");
		return -EINVAL;
	}
	added->cost = finding->cost;
	/* the target of a tail call or a function that is replaced, also later, may call this module too */
	added->reaches = spine_handler_is_exempt(added) || spine_inspect_reaches(added->prog);
	added->scrubs = extension->owner && spine_inspect_calls(added->prog, "bpf_xdp_adjust_head");
	added->guarded = added->scrubs || extension->match || rcu_access_pointer(extension->confine);
	return add_maps(extension, added->prog);
}

const struct spine_handler *spine_extension_handler(const struct spine_extension *extension,
						    enum osnc_spine_event event, u32 number)
{
	u32 i;

	for (i = 0; i < extension->handlers; i++)
		if (extension->handler[i].event == event && extension->handler[i].number == number)
			return &extension->handler[i];
	return NULL;
}

/* ---- coming and going ------------------------------------------------------------------------------------------ */

struct spine_event_work {
	struct spine_extension *extension;
	enum osnc_spine_event event;
};

/* As in a timer, where the others run. */
static long spine_event_work_run(void *data)
{
	const struct spine_event_work *work = data;
	bool fine;

	local_bh_disable();
	rcu_read_lock();
	fine = spine_run_event(work->extension, work->event, 0);
	rcu_read_unlock();
	local_bh_enable();
	return fine;
}

static bool run_once(struct spine_extension *extension, enum osnc_spine_event event)
{
	struct spine_event_work work = { extension, event };
	const int cpu = spine_cpu_get(extension->device);

	return cpu >= 0 ? work_on_cpu(cpu, spine_event_work_run, &work) : spine_event_work_run(&work);
}

bool spine_extension_begin(struct spine_extension *extension)
{
	return run_once(extension, OSNC_SPINE_ON_INIT);
}

void spine_extension_start(struct spine_extension *extension)
{
	const struct spine_handler *handler = spine_extension_handler(extension, OSNC_SPINE_ON_TICK, 0);

	if (!handler)
		return;
	local_bh_disable();
	spine_tick_arm(extension, handler->interval);
	local_bh_enable();
}

void spine_extension_end(struct spine_extension *extension)
{
	const struct spine_handler *listener = spine_extension_handler(extension, OSNC_SPINE_ON_PACKET, 0);
	const bool exits = spine_extension_handler(extension, OSNC_SPINE_ON_EXIT, 0);
	/* Its loader can attach an freplace program from spine_extension_free() on, which no packet may still reach. */
	const bool is_users_program = extension->stock && !extension->exempt;

	timer_delete_sync(&extension->tick);
	/* The installer releases an unbounded handler's program arrays next, which empties them. */
	if (exits || is_users_program || (listener && listener->unbounded))
		synchronize_net();
	if (exits)
		run_once(extension, OSNC_SPINE_ON_EXIT);
	spine_extension_free(extension);
}

static void free_now(struct rcu_head *head)
{
	struct spine_extension *extension = container_of(head, struct spine_extension, rcu);
	u32 i;

	for (i = 0; i < extension->handlers; i++)
		bpf_prog_put(extension->handler[i].prog);
	kfree(extension->note);
	kfree(extension->match);
	kfree(rcu_dereference_protected(extension->confine, true));
	kfree(extension->map);
	kfree(extension->handle);
	free_percpu(extension->uses);
	free_percpu(extension->cpu);
	kfree(extension);
}

void spine_extension_free(struct spine_extension *extension)
{
	u32 i;

	for (i = 0; i < extension->handlers; i++)
		if (!spine_handler_is_exempt(&extension->handler[i]))
			spine_freplace_allow(extension->handler[i].prog);
	call_rcu(&extension->rcu, free_now);
}

void spine_extension_fault(struct spine_extension *extension, enum spine_fault fault)
{
	bool quarantined;
	int cpu;

	spine_extension_count(extension, FAULTED, 1);
	spin_lock_bh(&extension->conduct_lock);
	quarantined = spine_conduct_fault(&extension->conduct, fault);
	if (quarantined)
		for_each_possible_cpu(cpu) WRITE_ONCE(per_cpu_ptr(extension->cpu, cpu)->bucket.tokens, 0);
	spin_unlock_bh(&extension->conduct_lock);
	if (quarantined && net_ratelimit())
		netdev_notice(extension->device->dev,
			      "extension %s of user %u quarantined, last fault: %s; packets %s\n", extension->name,
			      extension->owner, spine_fault_word(fault),
			      extension->flags & OSNC_SPINE_FLAG_FAIL_CLOSED ? "are dropped" : "bypass it");
}

void spine_extension_sum(const struct spine_extension *extension, u64 counter[OSNC_SPINE_COUNTER_MAX + 1])
{
	u32 which;
	int cpu;

	memset(counter, 0, (OSNC_SPINE_COUNTER_MAX + 1) * sizeof(*counter));
	for_each_possible_cpu(cpu)
	{
		const struct spine_extension_cpu *here = per_cpu_ptr(extension->cpu, cpu);

		for (which = 1; which <= OSNC_SPINE_COUNTER_MAX; which++)
			counter[which] += READ_ONCE(here->counter[which]);
		for (which = 0; which < extension->handlers; which++) {
			const bool listens = extension->handler[which].event == OSNC_SPINE_ON_PACKET;
			const u64 ran = READ_ONCE(here->ran[which]) + (listens ? READ_ONCE(here->shown) : 0);

			counter[OSNC_SPINE_COUNTER_RUNS] += ran;
			counter[OSNC_SPINE_COUNTER_PASSED] += ran;
			counter[OSNC_SPINE_COUNTER_CHARGED] += ran * extension->handler[which].cost;
		}
	}
}

u64 spine_extension_runs(const struct spine_extension *extension, int cpu)
{
	const struct spine_extension_cpu *here = per_cpu_ptr(extension->cpu, cpu);
	u64 runs = READ_ONCE(here->shown);
	u32 i;

	for (i = 0; i < extension->handlers; i++)
		runs += READ_ONCE(here->ran[i]);
	return runs;
}

/* ---- sets ------------------------------------------------------------------------------------------------------ */

static u32 cost_of(const struct spine_handler *handler)
{
	return handler->extension->barred || handler->guarded ? SPINE_COST_BARRED : handler->cost;
}

void spine_set_bar(const struct spine_set *set)
{
	u32 i;

	for (i = 0; i < set->listeners; i++)
		WRITE_ONCE(set->listener[i].cost, cost_of(set->listener[i].handler));
}

static bool spine_set_has_unbounded(const struct spine_set *set)
{
	u32 i;

	for (i = 0; i < set->listeners; i++)
		if (set->listener[i].handler->unbounded)
			return true;
	return false;
}

static void append(struct spine_set *set, struct spine_extension *extension)
{
	const struct spine_handler *handler = spine_extension_handler(extension, OSNC_SPINE_ON_PACKET, 0);

	/* The guard hides the metadata that an earlier handler may have written. */
	if (handler && extension->owner && spine_set_has_unbounded(set))
		WRITE_ONCE(extension->handler[handler->place].guarded, true);
	set->extension[set->count++] = extension;
	if (handler)
		set->listener[set->listeners++] = (struct spine_listener){
			.cpu = extension->cpu,
			.prog = handler->prog,
			.handler = handler,
			.cost = cost_of(handler),
			.reaches = handler->reaches,
		};
}

struct spine_set *spine_set_change(const struct spine_set *old, const struct spine_extension *gone,
				   struct spine_extension *come)
{
	const u32 before = old ? old->count : 0;
	struct spine_set *set;
	u32 i;

	set = kzalloc(struct_size(set, extension, before + 1) + (before + 1) * sizeof(*set->listener), GFP_KERNEL);
	if (!set)
		return NULL;
	set->listener = (struct spine_listener *)(set->extension + before + 1);
	for (i = 0; i < before; i++) {
		if (come && come->priority < old->extension[i]->priority) {
			append(set, come);
			come = NULL;
		}
		if (old->extension[i] != gone)
			append(set, old->extension[i]);
	}
	if (come)
		append(set, come);
	return set;
}
