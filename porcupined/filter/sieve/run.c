// SPDX-License-Identifier: GPL-2.0-or-later
/* The control commands (RFC 5228 3). */
#include "porcupined/filter/sieve/run.h"
#include "tools/lib/keel/cleanup.h"

#define MEMORY_MAX (4u << 20)
#define ENDING_STEPS 100000        /* for the implicit keep */
#define ENDING_MEMORY (256u << 10) /* likewise */
#define RESERVE_STEPS (SIEVE_STEPS_MAX / 4)
#define RESERVES_MAX 4

static void command_run(struct sieve_run *run, const struct sieve_node *node)
{
	switch (node->word) {
	case SIEVE_WORD_STOP:
		run->stopped = true;
		break;
	case SIEVE_WORD_DISCARD:
		run->keep_cancelled = true;
		break;
	case SIEVE_WORD_KEEP:
	case SIEVE_WORD_FILEINTO:
		sieve_store_run(run, node);
		break;
	case SIEVE_WORD_REDIRECT:
		sieve_redirect_run(run, node);
		break;
	case SIEVE_WORD_REJECT:
	case SIEVE_WORD_EREJECT:
		sieve_reject_run(run, node);
		break;
	case SIEVE_WORD_VACATION:
		sieve_vacation_run(run, node);
		break;
	case SIEVE_WORD_NOTIFY:
		sieve_notify_run(run, node);
		break;
	case SIEVE_WORD_SET:
		sieve_set_run(run, node);
		break;
	case SIEVE_WORD_INCLUDE:
		sieve_include_run(run, node);
		break;
	case SIEVE_WORD_RETURN:
		run->returned = true;
		break;
	case SIEVE_WORD_GLOBAL:
		break;
	case SIEVE_WORD_ADDHEADER:
		sieve_addheader_run(run, node);
		break;
	case SIEVE_WORD_DELETEHEADER:
		sieve_deleteheader_run(run, node);
		break;
	default:
		sieve_flags_run(run, node);
	}
}

struct sieve_error *sieve_run_note(const struct sieve_run *run)
{
	return run->site ? &run->plan->site_error : &run->plan->skipped;
}

/* Turns the task's failure into a note of the plan. */
static void failure_note(struct sieve_run *run)
{
	struct sieve_error *note = sieve_run_note(run);

	if (!*note->text)
		*note = *run->task.error;
	run->incomplete = true;
	run->task.status = 0;
	run->task.limited = false;
	/* The failure may have left these half built. */
	run->indexed = false;
	sieve_body_free(run->body);
	run->body = NULL;
}

/* If a limit has failed a command, removes its actions and lets the script go on. Returns whether that happened. */
static bool limit_recover(struct sieve_run *run, size_t actions)
{
	if (run->task.status != -EINVAL || !run->task.limited)
		return false;
	failure_note(run);
	run->actions.len = actions;
	if (run->task.steps <= run->task.steps_max)
		return true;
	if (run->reserves++ >= RESERVES_MAX)
		run->stopped = true;
	run->task.steps_max = run->task.steps + RESERVE_STEPS + (run->body_granted ? run->input->size : 0);
	return true;
}

void sieve_block_run(struct sieve_run *run, const struct sieve_node *node)
{
	bool taken = false;

	for (; node && !run->stopped && !run->returned && !run->task.status; node = node->next) {
		const size_t actions = run->actions.len;
		bool enter = false;

		run->task.line = node->line;
		sieve_charge(&run->task, 1);
		if (node->word != SIEVE_WORD_IF && node->word != SIEVE_WORD_ELSIF && node->word != SIEVE_WORD_ELSE) {
			command_run(run, node);
		} else if (node->word == SIEVE_WORD_IF || !taken) {
			enter = !node->tests || sieve_test_run(run, node->tests);
			taken = enter;
		}
		/* A test without a result selects no branch, not even the else. */
		if (limit_recover(run, actions))
			taken = true;
		else if (enter)
			sieve_block_run(run, node->block);
	}
}

/* With the site's scripts or presets, one script's failure undoes only its own actions. */
static void script_run(struct sieve_run *run, const struct sieve_script *script, const char *site)
{
	const size_t actions = run->actions.len;
	const struct message_text header = run->header;
	const bool has_others = run->input->before || run->input->after || sieve_input_has_presets(run->input);

	run->site = site;
	run->task.warning = site ? &run->plan->site_error : &run->plan->warning;
	run->stopped = run->returned = run->keep_cancelled = false;
	run->delivery = run->rejection = run->vacation = NULL;
	run->knows_verdict = false;
	sieve_script_start(run, script);
	sieve_block_run(run, script->commands);
	if (run->task.status != -EINVAL || !has_others)
		return;
	failure_note(run);
	run->actions.len = actions;
	run->header = header;
	run->keep_cancelled = false;
}

/* Each script hands the message to the next by keeping it. */
static void scripts_run(struct sieve_run *run, const struct sieve_script *user)
{
	const struct sieve_script *const scripts[] = { run->input->before, user, run->input->after };
	static const char *const sites[] = { "before", NULL, "after" };
	struct sieve_error *site_error = &run->plan->site_error;

	for (size_t i = 0; i < KEEL_COUNT(scripts) && !run->task.status; i++) {
		const bool noted = *site_error->text;

		if (!scripts[i])
			continue;
		if (run->script && !sieve_keep_defer(run))
			return;
		limit_recover(run, run->actions.len);
		script_run(run, scripts[i], sites[i]);
		if (sites[i] && !noted && *site_error->text)
			sieve_error_set(site_error, site_error->line, "script %s: %s", sites[i], site_error->text);
	}
}

static void preset_run(struct sieve_run *run, void (*preset)(struct sieve_run *run))
{
	const size_t actions = run->actions.len;

	if (run->task.status)
		return;
	run->site = NULL;
	run->task.line = 0;
	preset(run);
	limit_recover(run, actions);
}

static void run_end(struct sieve_run *run)
{
	run->ending = true;
	run->task.steps_max = run->task.steps + ENDING_STEPS;
	run->task.memory_max += ENDING_MEMORY;
	if (run->incomplete)
		sieve_plan_secure(run);
	if (!run->keep_cancelled)
		sieve_store_run(run, NULL);
	if (!run->task.status)
		sieve_plan_export(run, run->plan);
}

int sieve_run(const struct sieve_script *script, const struct sieve_input *input, struct sieve_plan *plan,
	      struct sieve_error *error)
{
	const bool budgeted = input->steps && input->steps < SIEVE_STEPS_MAX;
	struct sieve_run run = {
		.task = { .memory_max = MEMORY_MAX,
			  .steps_max = budgeted ? input->steps : SIEVE_STEPS_MAX,
			  .line = 1,
			  .error = error,
			  .warning = &plan->warning },
		.input = input,
		.header = { input->header, input->header_len },
		.plan = plan,
	};

	sieve_plan_free(plan);
	scripts_run(&run, script);
	plan->site = run.site;
	if (sieve_presets_apply(&run)) {
		preset_run(&run, sieve_preset_vacation_run);
		preset_run(&run, sieve_preset_forward_run);
	}
	plan->steps = run.task.steps < run.task.steps_max ? run.task.steps : run.task.steps_max;
	if (!run.task.status)
		run_end(&run);
	sieve_included_free(run.included);
	sieve_body_free(run.body);
	keel_buffer_free(&run.scratch);
	keel_buffer_free(&run.folded);
	keel_buffer_free(&run.fields);
	keel_buffer_free(&run.actions);
	keel_arena_free(&run.task.arena);
	return run.task.status;
}
