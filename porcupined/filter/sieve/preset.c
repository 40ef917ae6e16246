// SPDX-License-Identifier: GPL-2.0-or-later
/* An account's vacation reply and forwarding, which add to the plan of its scripts. */
#include "porcupined/filter/sieve/run.h"
#include "tools/lib/keel/cleanup.h"

bool sieve_mailbox_is_unwanted(const char *name)
{
	static const char *const names[] = { "Junk", "Spam", "Trash" };

	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (message_text_is(sieve_text(name), names[i]))
			return true;
	return false;
}

bool sieve_action_rescues(const struct sieve_action *action)
{
	if (action->kind != SIEVE_STORE || !action->mailbox)
		return false;
	/* A copy for the site's archive does not show that the user wants the message. */
	if (action->site && !strcmp(action->site, "before"))
		return false;
	return !sieve_mailbox_is_unwanted(action->mailbox);
}

static bool action_reaches_user(const struct sieve_run *run, const struct sieve_action *action)
{
	if (sieve_action_rescues(action))
		return true;
	if (run->input->keeps_junk)
		return false;
	if (action->kind == SIEVE_REDIRECT)
		return !action->site;
	return action->kind == SIEVE_STORE && !action->mailbox;
}

bool sieve_presets_apply(const struct sieve_run *run)
{
	const struct sieve_action *actions = (const void *)run->actions.data;

	if (!sieve_input_has_presets(run->input) || run->input->spam)
		return false;
	for (size_t i = 0; i < run->actions.len / sizeof(*actions); i++)
		if (action_reaches_user(run, &actions[i]))
			return true;
	return !run->keep_cancelled && !run->input->keeps_junk;
}

static bool fields_have_address(struct sieve_run *run, const char *name, struct message_text target)
{
	struct sieve_address address;

	for (struct sieve_field *field = NULL; (field = sieve_field_next(run, sieve_text(name), field));)
		for (struct message_text list = sieve_field_addresses(run, field); sieve_address_next(&list, &address);)
			if (sieve_text_equal(address.all, target))
				return true;
	return false;
}

/*
 * Otherwise the members of a group who forward to that group would multiply each of its messages. A list, which names
 * itself in X-Loop, would discard the message.
 */
static bool target_has_message(struct sieve_run *run, struct message_text target)
{
	if (sieve_text_equal(sieve_text(run->input->recipient), target))
		return true;
	return fields_have_address(run, "Delivered-To", target) || fields_have_address(run, "X-Loop", target);
}

void sieve_preset_forward_run(struct sieve_run *run)
{
	const struct sieve_forward *forward = run->input->forward;

	if (!forward)
		return;
	/* The message stays here, even if no copy is wanted: every other account in the loop may have passed it on. */
	run->plan->looped = sieve_loop_find(run, &(struct sieve_address){ 0 });
	if (run->plan->looped)
		return;
	for (size_t i = 0; i < forward->n; i++) {
		struct sieve_action *action;

		if (sieve_action_find(run, SIEVE_REDIRECT, forward->targets[i]))
			continue;
		if (target_has_message(run, sieve_text(forward->targets[i]))) {
			run->plan->looped = true;
			continue;
		}
		action = sieve_action_add(run, SIEVE_REDIRECT);
		if (!action)
			return;
		action->address = forward->targets[i];
		action->preset = true;
	}
	if (forward->keep || run->plan->looped || run->task.status)
		return;
	sieve_keep_remove(run);
	run->keep_cancelled = true;
}
