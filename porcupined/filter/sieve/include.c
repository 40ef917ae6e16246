// SPDX-License-Identifier: GPL-2.0-or-later
/* The include extension (RFC 6609). A run compiles each script that it includes once. */
#include "porcupined/filter/sieve/run.h"
#include "tools/lib/keel/cleanup.h"

#define DEPTH_MAX 10
#define INCLUDED_MEMORY_MAX (16u << 20) /* bytes of the compiled scripts */
#define COMPILE_STEPS 4                 /* for each byte of a source */

struct sieve_included {
	struct sieve_included *next;
	struct message_text name;
	bool global, running, finished;
	struct sieve_script *script; /* NULL: not found */
};

struct sieve_shared {
	struct sieve_shared *next;
	struct message_text name;
	struct sieve_variable value;
};

static struct sieve_shared *shared_get(struct sieve_run *run, struct message_text name)
{
	struct sieve_shared *shared;

	for (shared = run->shared; shared; shared = shared->next) {
		run->task.steps++;
		if (sieve_text_equal(shared->name, name))
			return shared;
	}
	shared = sieve_alloc(&run->task, sizeof(*shared));
	if (!shared)
		return NULL;
	*shared = (struct sieve_shared){ run->shared, name };
	run->shared = shared;
	return shared;
}

/* The running script has its own copy of the flags and of its global variables. This moves them out or in. */
static void variables_exchange(struct sieve_run *run, bool leaving)
{
	if (!run->variables && !leaving && (run->script->globals || run->flags.len))
		run->variables = sieve_alloc(&run->task, run->script->variables * sizeof(*run->variables));
	if (!run->variables)
		return;
	if (leaving)
		run->flags = run->variables[SIEVE_FLAGS_VARIABLE];
	else
		run->variables[SIEVE_FLAGS_VARIABLE] = run->flags;
	for (const struct sieve_global *global = run->script->globals; global; global = global->next) {
		struct sieve_shared *shared = shared_get(run, global->name);

		if (!shared)
			return;
		if (leaving)
			shared->value = run->variables[global->variable];
		else
			run->variables[global->variable] = shared->value;
	}
}

static void script_switch(struct sieve_run *run, const struct sieve_script *script, struct sieve_variable *variables)
{
	variables_exchange(run, true);
	run->script = script;
	run->variables = variables;
	variables_exchange(run, false);
}

/* The user's script must not steer the site's, so they share neither global variables nor the record for :once. */
void sieve_script_start(struct sieve_run *run, const struct sieve_script *script)
{
	if (run->script)
		variables_exchange(run, true);
	run->shared = NULL;
	for (struct sieve_included *included = run->included; included; included = included->next)
		included->finished = false;
	run->script = script;
	run->variables = NULL;
	variables_exchange(run, false);
}

static bool included_compile(struct sieve_run *run, struct sieve_included *included, const struct keel_buffer *source)
{
	struct sieve_error error;
	int ret;

	if (!sieve_charge(&run->task, COMPILE_STEPS * source->len))
		return false;
	ret = sieve_compile(sieve_text_of(source).at, source->len, &error, &included->script);
	if (ret == -EINVAL)
		return sieve_fail(&run->task, "include \"%.*s\": line %u: %s", SIEVE_SHOWN(included->name), error.line,
				  error.text);
	if (!sieve_status(&run->task, ret))
		return false;
	if (run->included_memory + sieve_script_memory(included->script) > INCLUDED_MEMORY_MAX) {
		sieve_script_free(&included->script);
		return sieve_limit(&run->task, "the included scripts exceed the limit of %u MiB of memory",
				   INCLUDED_MEMORY_MAX >> 20);
	}
	run->included_memory += sieve_script_memory(included->script);
	return true;
}

static struct sieve_included *included_get(struct sieve_run *run, struct message_text name, bool global)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer source = { 0 };
	struct sieve_included *included;
	int found = 0;

	for (included = run->included; included; included = included->next) {
		run->task.steps++;
		if (included->global == global && !strcmp((const char *)included->name.at, (const char *)name.at))
			return included;
	}
	included = sieve_alloc(&run->task, sizeof(*included));
	if (!included || !sieve_charge(&run->task, SIEVE_LOOKUP_STEPS))
		return NULL;
	*included = (struct sieve_included){ run->included, name, global };
	if (run->input->script_read)
		found = run->input->script_read(run->input->arg, global, (const char *)name.at, &source);
	if (!sieve_status(&run->task, found))
		return NULL;
	if (found && !included_compile(run, included, &source))
		return NULL;
	run->included = included;
	return included;
}

/* Gives a problem of the included script the line of the command that includes it. Its text names the innermost one. */
static void problem_enclose(struct sieve_error *problem, const struct sieve_node *node)
{
	if (sieve_text_begins(sieve_text(problem->text), "include \""))
		problem->line = node->line;
	else if (*problem->text)
		sieve_error_set(problem, node->line, "include \"%.*s\": line %u: %s", SIEVE_SHOWN(node->keys->text),
				problem->line, problem->text);
}

static void included_run(struct sieve_run *run, const struct sieve_node *node, struct sieve_included *included)
{
	const struct sieve_script *script = run->script;
	struct sieve_variable *variables = run->variables;
	struct sieve_error *note = sieve_run_note(run), *warning = run->task.warning;
	const bool noted = *note->text, warned = *warning->text;

	included->running = true;
	if (!run->depth)
		run->include_line = node->line;
	run->depth++;
	run->personal += !included->global;
	script_switch(run, included->script, NULL);
	sieve_block_run(run, included->script->commands);
	script_switch(run, script, variables);
	run->personal -= !included->global;
	run->depth--;
	run->returned = included->running = false;
	included->finished = true;
	if (!noted)
		problem_enclose(note, node);
	if (!warned && warning != note)
		problem_enclose(warning, node);
	if (run->task.status == -EINVAL && !run->task.limited)
		problem_enclose(run->task.error, node);
}

void sieve_include_run(struct sieve_run *run, const struct sieve_node *node)
{
	const struct message_text name = node->keys->text;
	struct sieve_included *included = included_get(run, name, node->tags & TAG(GLOBAL));

	if (!included)
		return;
	if (!included->script) {
		if (!(node->tags & TAG(OPTIONAL)))
			sieve_fail(&run->task, "include: %s script \"%.*s\" not found",
				   included->global ? "global" : "personal", SIEVE_SHOWN(name));
		return;
	}
	if (node->tags & TAG(ONCE) && (included->running || included->finished))
		return;
	if (included->running)
		sieve_fail(&run->task, "include: \"%.*s\" includes itself", SIEVE_SHOWN(name));
	else if (run->depth == DEPTH_MAX)
		sieve_limit(&run->task, "includes are nested more than %d deep", DEPTH_MAX);
	else
		included_run(run, node, included);
}

void sieve_included_free(struct sieve_included *included)
{
	for (; included; included = included->next)
		sieve_script_free(&included->script);
}
