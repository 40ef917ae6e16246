// SPDX-License-Identifier: GPL-2.0-or-later
/* No test has the name of a command, so an identifier means the same wherever it stands. */
#include "porcupined/filter/sieve/survey.h"

#include "porcupined/filter/sieve/argument.h"
#include "porcupined/filter/sieve/script.h"
#include "tools/lib/keel/cleanup.h"

#define MEMORY_MAX (16u << 20) /* bytes, as for the compiler */

struct survey {
	struct sieve_compiler compiler;
	sieve_finding_fn *each;
	void *arg;
	int result; /* of each() */
};

static void survey_report(struct survey *survey, enum sieve_finding finding, const char *text)
{
	if (!survey->result && !survey->compiler.task.status)
		survey->result = survey->each(finding, text, survey->arg);
}

static bool token_is(const struct sieve_compiler *c, int token, const char *text)
{
	return c->token == token && message_text_is(c->text, text);
}

static bool command_continues(const struct sieve_compiler *c)
{
	return c->token != ';' && c->token != SIEVE_TOKEN_END;
}

/* Returns the command's last string, or NULL. */
static const struct sieve_string *operand_read(struct sieve_compiler *c)
{
	const struct sieve_string *last = NULL;

	for (; command_continues(c); sieve_token_next(c))
		if (c->token == SIEVE_TOKEN_STRING)
			last = sieve_string_compile(c);
	return last;
}

/* These two extensions change the meaning of a string. */
static void require_survey(struct survey *survey)
{
	static const enum sieve_extension extensions[] = { SIEVE_EXTENSION_ENCODED, SIEVE_EXTENSION_VARIABLES };
	struct sieve_compiler *c = &survey->compiler;
	uint32_t required = 0;

	while (command_continues(c)) {
		const struct sieve_string *name = NULL;

		if (c->token == SIEVE_TOKEN_STRING)
			name = sieve_string_compile(c);
		for (size_t i = 0; name && i < KEEL_COUNT(extensions); i++)
			if (message_text_is(name->text, sieve_extension_names[extensions[i]]))
				required |= 1u << extensions[i];
		sieve_token_next(c);
	}
	/* As in the compiler, they take effect after the command. */
	c->extensions |= required;
}

static void branch_survey(struct survey *survey)
{
	struct sieve_compiler *c = &survey->compiler;
	size_t depth = 0;

	if (!token_is(c, SIEVE_TOKEN_IDENTIFIER, "false"))
		return;
	do {
		sieve_token_next(c);
		depth += c->token == '{';
		depth -= depth && c->token == '}';
	} while (depth && c->token != SIEVE_TOKEN_END);
}

static void redirect_survey(struct survey *survey)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer address = { 0 };
	struct sieve_task *task = &survey->compiler.task;
	const struct sieve_string *target = operand_read(&survey->compiler);

	if (!target)
		return;
	if (target->references)
		survey_report(survey, SIEVE_FOUND_UNKNOWN, "");
	else if (sieve_address_read(target->text, &address, NULL))
		survey_report(survey, SIEVE_FOUND_REDIRECT, (const char *)sieve_text_take(task, &address).at);
}

static void notify_survey(struct survey *survey)
{
	const struct sieve_string *method = operand_read(&survey->compiler);
	struct sieve_mailto mailto;

	if (!method)
		return;
	/* Even a variable in the subject can add a recipient, as "&cc=". */
	if (method->references) {
		survey_report(survey, SIEVE_FOUND_UNKNOWN, "");
		return;
	}
	if (sieve_mailto_read(&survey->compiler.task, method->text, &mailto))
		return;
	for (size_t i = 0; i < mailto.n; i++)
		survey_report(survey, SIEVE_FOUND_NOTIFY, mailto.recipients[i]);
}

static void vacation_survey(struct survey *survey)
{
	survey_report(survey, SIEVE_FOUND_VACATION, "");
}

static void include_survey(struct survey *survey)
{
	struct sieve_compiler *c = &survey->compiler;
	enum sieve_finding finding = SIEVE_FOUND_PERSONAL;
	const struct sieve_string *name;

	for (; c->token == SIEVE_TOKEN_TAG; sieve_token_next(c))
		if (token_is(c, SIEVE_TOKEN_TAG, "global"))
			finding = SIEVE_FOUND_GLOBAL;
	name = operand_read(c);
	if (name)
		survey_report(survey, finding, (const char *)name->text.at);
}

/* Reads at least one token. */
static void survey_step(struct survey *survey)
{
	static const struct {
		const char *word;
		void (*survey)(struct survey *survey); /* begins at the token after the word */
	} commands[] = {
		{ "require", require_survey },   { "if", branch_survey },     { "elsif", branch_survey },
		{ "redirect", redirect_survey }, { "notify", notify_survey }, { "vacation", vacation_survey },
		{ "include", include_survey },
	};
	size_t i = 0;

	while (i < KEEL_COUNT(commands) && !token_is(&survey->compiler, SIEVE_TOKEN_IDENTIFIER, commands[i].word))
		i++;
	sieve_token_next(&survey->compiler);
	if (i < KEEL_COUNT(commands))
		commands[i].survey(survey);
}

int sieve_survey(const void *source, size_t n, sieve_finding_fn *each, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct sieve_error error, warning = { 0 };
	struct survey survey = {
		.compiler = {
			.task = { .memory_max = MEMORY_MAX, .steps_max = SIEVE_STEPS_MAX, .error = &error, .warning = &warning },
			.script.variables = SIEVE_FLAGS_VARIABLE + 1,
			.extensions = 1u << SIEVE_EXTENSION_INCLUDE, /* for the namespace "global" */
		},
		.each = each,
		.arg = arg,
	};
	struct sieve_compiler *c = &survey.compiler;

	if (sieve_source_load(c, &text, source, n)) {
		sieve_token_next(c);
		while (!survey.result && c->token != SIEVE_TOKEN_END)
			survey_step(&survey);
	}
	keel_buffer_free(&c->buffer);
	keel_arena_free(&c->task.arena);
	if (survey.result)
		return survey.result;
	if (c->task.status == -EINVAL)
		return each(SIEVE_FOUND_UNKNOWN, "", arg);
	return c->task.status;
}
