// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/generic.h"

#include <linux/cred.h>
#include <linux/rtnetlink.h>
#include <linux/sched/user.h>

#include "kmod/spine/entry.h"
#include "kmod/spine/fallback.h"
#include "kmod/spine/freplace.h"
#include "kmod/spine/install.h"

/* Of a replacement or a detachment, the kernel notifies nothing if the device is down or the loader has a BPF link. */
#define POLL_JIFFIES (HZ / 50)

static u32 program_id(const struct bpf_prog *prog)
{
	return prog ? prog->aux->id : 0;
}

static u32 program_loader(const struct bpf_prog *prog)
{
	return prog->aux->user ? from_kuid(&init_user_ns, prog->aux->user->uid) : 0;
}

/* Returns the handler that a stock loader has installed, or NULL. The caller is an RCU reader. */
static const struct spine_handler *generic_handler(const struct spine_device *device)
{
	const struct spine_set *set = rcu_dereference_check(device->set, rcu_read_lock_bh_held());
	u32 i;

	for (i = 0; set && i < set->count; i++)
		if (set->extension[i]->stock)
			return &set->extension[i]->handler[0];
	return NULL;
}

bool spine_generic_is_running(const struct spine_device *device)
{
	const struct spine_handler *handler;
	bool is_running;

	rcu_read_lock();
	handler = generic_handler(device);
	is_running = handler && program_id(handler->prog) == READ_ONCE(device->generic.id);
	rcu_read_unlock();
	return is_running;
}

/*
 * A loader dismantles the program that it has replaced: libxdp unlinks a dispatcher's members, and the kernel empties
 * a program array that is closed. That program would pass what they filtered.
 */
static bool generic_must_drop(const struct spine_device *device)
{
	const struct bpf_prog *prog = rcu_dereference_check(device->dev->xdp_prog, rcu_read_lock_bh_held());
	const u32 attached = program_id(prog);
	const struct spine_handler *handler = generic_handler(device);

	if (!attached)
		return false;
	if (handler && attached == program_id(handler->prog))
		return false;
	/* The replacement awaits the poll. */
	if (handler && attached != READ_ONCE(device->generic.id))
		return true;
	/* It was refused. Only a predecessor that keeps the contract has neither members nor tail calls to lose. */
	if (handler && handler->unbounded)
		return true;
	/*
	 * Its loader was told of a success, and relies on a filter. The policy's verdict names a user, so it does not
	 * carry over to another user's replacement that awaits the poll.
	 */
	return READ_ONCE(device->generic.is_refused) && program_loader(prog) != READ_ONCE(device->generic.forbidden);
}

u32 spine_generic_guard(const struct spine_device *device)
{
	if (!generic_must_drop(device))
		return OSNC_SPINE_PASS;
	dev_core_stats_rx_dropped_inc(device->dev);
	return OSNC_SPINE_CONSUME;
}

/* Has its own rate limit, because the refusal's messages may have used up net_ratelimit(). */
static void generic_report_drops(const struct spine_device *device)
{
	bool is_dropping;

	rcu_read_lock();
	is_dropping = generic_must_drop(device);
	rcu_read_unlock();
	if (is_dropping)
		dev_warn_ratelimited(&device->dev->dev,
				     "all packets of %s are dropped; replace or detach the refused XDP program\n",
				     device->lower->name);
}

static void generic_report(const struct spine_device *device, const struct bpf_prog *prog, const char *why)
{
	if (net_ratelimit())
		netdev_notice(device->dev, "XDP program %s gets no packets: %s\n", prog->aux->name, why);
}

static void generic_ask_policy(struct spine_device *device)
{
	const u32 owner = READ_ONCE(device->generic.owner);

	WRITE_ONCE(device->generic.forbidden, spine_install_is_forbidden(device, owner) ? owner : U32_MAX);
}

static void generic_renew_verdict(struct spine_device *device)
{
	const u32 previous = READ_ONCE(device->generic.forbidden);

	generic_ask_policy(device);
	if (READ_ONCE(device->generic.forbidden) != previous)
		generic_report_drops(device);
}

static void generic_mark_refused(struct spine_device *device, u32 owner)
{
	WRITE_ONCE(device->generic.owner, owner);
	generic_ask_policy(device);
	WRITE_ONCE(device->generic.is_refused, true);
}

static bool generic_shares_namespace(const struct spine_device *device)
{
	return net_eq(dev_net(device->dev), dev_net(device->lower));
}

static void generic_install(struct spine_device *device, struct bpf_prog *prog)
{
	struct netlink_ext_ack extack = {};

	bpf_prog_inc(prog);
	if (!spine_install_program(device, prog, &extack)) {
		WRITE_ONCE(device->generic.is_refused, false);
		return;
	}
	if (generic_shares_namespace(device) || capable(CAP_NET_ADMIN))
		generic_mark_refused(device, from_kuid(&init_user_ns, current_uid()));
	bpf_prog_put(prog);
	generic_report(device, prog, extack._msg ?: "out of memory");
}

static void generic_forget(struct spine_device *device)
{
	if (!device->generic.cred)
		return;
	spine_install_program(device, NULL, NULL);
	put_cred(device->generic.cred);
	device->generic.cred = NULL;
	WRITE_ONCE(device->generic.is_refused, false);
	WRITE_ONCE(device->generic.id, 0);
}

/*
 * The task that has replaced the program is unknown, so the first loader's credentials serve. They must give nothing to
 * another user, or to a namespace that has only the spine device. After a refusal the predecessor stays installed;
 * see generic_must_drop().
 */
static void generic_replace(struct spine_device *device, struct bpf_prog *prog)
{
	const struct cred *previous;

	if (!generic_shares_namespace(device)) {
		/* A namespace whose first program was accepted could have stopped the packets with that program. */
		if (spine_generic_is_running(device))
			generic_mark_refused(device, program_loader(prog));
		generic_report(device, prog, "a replacement outside the lower device's namespace needs native mode");
		return;
	}
	if (!prog->aux->user || !uid_eq(prog->aux->user->uid, device->generic.cred->uid)) {
		generic_mark_refused(device, program_loader(prog));
		generic_report(device, prog, "another user has attached its predecessor; detach that first");
		return;
	}
	/* loader.c finds a dispatcher's members only in the loader's task. */
	if (spine_freplace_detect(prog) && net_ratelimit())
		netdev_notice(device->dev, "a forwarder that joins a dispatcher in generic mode needs %s as a port\n",
			      device->lower->name);
	previous = override_creds(device->generic.cred);
	generic_install(device, prog);
	revert_creds(previous);
}

void spine_generic_update(struct spine_device *device)
{
	struct bpf_prog *prog = rtnl_dereference(device->dev->xdp_prog);

	if (!device->generic.cred)
		return;
	if (!prog) {
		spine_fallback_stop(device);
		generic_forget(device);
		spine_entry_update(device, false);
		return;
	}
	if (program_id(prog) == device->generic.id)
		return;
	generic_replace(device, prog);
	WRITE_ONCE(device->generic.id, program_id(prog));
	generic_report_drops(device);
}

void spine_generic_attach(struct spine_device *device)
{
	const struct bpf_xdp_entity *recorded = &device->dev->xdp_state[XDP_MODE_SKB];
	struct bpf_prog *prog = rtnl_dereference(device->dev->xdp_prog);

	/* The kernel records a program after it has installed it. Any other caller, such as ethtool, is not its loader. */
	if (!prog || recorded->prog || recorded->link)
		return;
	/* The same attachment calls again for hardware GRO. */
	if (program_id(prog) == device->generic.id && spine_generic_is_running(device))
		return;
	generic_forget(device);
	spine_entry_update(device, true);
	spine_fallback_start(device);
	generic_install(device, prog);
	device->generic.cred = get_current_cred();
	WRITE_ONCE(device->generic.id, program_id(prog));
	generic_report_drops(device);
	schedule_delayed_work(&device->generic.poll, POLL_JIFFIES);
}

static void generic_poll(struct work_struct *work)
{
	struct spine_device *device = container_of(to_delayed_work(work), struct spine_device, generic.poll);
	bool has_changed;

	rcu_read_lock();
	has_changed = program_id(rcu_dereference(device->dev->xdp_prog)) != READ_ONCE(device->generic.id);
	rcu_read_unlock();
	/* spine_generic_exit() waits for this work with RTNL held. */
	if (has_changed && rtnl_trylock()) {
		spine_generic_update(device);
		rtnl_unlock();
	}
	if (READ_ONCE(device->generic.is_refused))
		generic_renew_verdict(device);
	if (READ_ONCE(device->generic.id))
		schedule_delayed_work(&device->generic.poll, POLL_JIFFIES);
}

void spine_generic_init(struct spine_device *device)
{
	INIT_DELAYED_WORK(&device->generic.poll, generic_poll);
}

void spine_generic_exit(struct spine_device *device)
{
	cancel_delayed_work_sync(&device->generic.poll);
	spine_fallback_stop(device);
	generic_forget(device);
}
