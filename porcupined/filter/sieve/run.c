// SPDX-License-Identifier: GPL-2.0-or-later
/* The control commands (RFC 5228 3). */
#include "porcupined/filter/sieve/run.h"

#define MEMORY_MAX (4u << 20)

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
	default:
		sieve_flags_run(run, node);
	}
}

static void block_run(struct sieve_run *run, const struct sieve_node *node)
{
	bool taken = false;

	for (; node && !run->stopped; node = node->next) {
		run->task.line = node->line;
		if (!sieve_charge(&run->task, 1))
			return;
		if (node->word != SIEVE_WORD_IF && node->word != SIEVE_WORD_ELSIF && node->word != SIEVE_WORD_ELSE) {
			command_run(run, node);
		} else if (node->word == SIEVE_WORD_IF || !taken) {
			taken = !node->tests || sieve_test_run(run, node->tests);
			if (taken)
				block_run(run, node->block);
		}
	}
}

int sieve_run(const struct sieve_script *script, const struct sieve_input *input, struct sieve_plan *plan,
	      struct sieve_error *error)
{
	const bool budgeted = input->steps && input->steps < SIEVE_STEPS_MAX;
	struct sieve_run run = {
		.task = { .memory_max = MEMORY_MAX,
			  .steps_max = budgeted ? input->steps : SIEVE_STEPS_MAX,
			  .line = 1,
			  .error = error },
		.script = script,
		.input = input,
	};

	sieve_plan_free(plan);
	block_run(&run, script->commands);
	if (!run.keep_cancelled && !run.task.status)
		sieve_store_run(&run, NULL);
	if (!run.task.status)
		sieve_plan_export(&run, plan);
	plan->steps = run.task.steps < run.task.steps_max ? run.task.steps : run.task.steps_max;
	sieve_body_free(run.body);
	keel_buffer_free(&run.scratch);
	keel_buffer_free(&run.folded);
	keel_buffer_free(&run.fields);
	keel_buffer_free(&run.actions);
	keel_arena_free(&run.task.arena);
	return run.task.status;
}
