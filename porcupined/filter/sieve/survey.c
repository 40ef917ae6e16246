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

	/* For sieve_survey_disable(). */
	struct keel_buffer *out;
	const uint8_t *copied; /* the source before this is in out */
	bool has_comments, is_selected, has_changed;
};

static void survey_report(struct survey *survey, enum sieve_finding finding, const char *text)
{
	int ret;

	if (survey->result || survey->compiler.task.status)
		return;
	ret = survey->each(finding, text, survey->arg);
	if (survey->out && ret > 0)
		survey->is_selected = true;
	else
		survey->result = ret;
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

/* The command reaches from start to the current token. "keep" stores the mail that a redirect would have taken. */
static void command_disable(struct survey *survey, const uint8_t *start)
{
	const uint8_t *end = survey->compiler.at;
	struct keel_buffer *out = survey->out;

	keel_buffer_append(out, survey->copied, (size_t)(start - survey->copied));
	keel_buffer_puts(out, "keep;");
	survey->copied = end;
	survey->is_selected = false;
	survey->has_changed = true;
	if (!survey->has_comments)
		return;
	keel_buffer_puts(out, " # turned off after a theft: ");
	for (const uint8_t *at = start; at < end; at++) {
		keel_buffer_putc(out, *at);
		if (*at == '\n')
			keel_buffer_putc(out, '#');
	}
	if (*end != '\n')
		keel_buffer_putc(out, '\n');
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
	const uint8_t *start = survey->compiler.text.at;
	size_t i = 0;

	while (i < KEEL_COUNT(commands) && !token_is(&survey->compiler, SIEVE_TOKEN_IDENTIFIER, commands[i].word))
		i++;
	sieve_token_next(&survey->compiler);
	if (i < KEEL_COUNT(commands))
		commands[i].survey(survey);
	if (survey->is_selected)
		command_disable(survey, start);
}

/* Sets survey->result. Returns the status of the lexer: 0, -ENOMEM, or -EINVAL for a text that cannot be read. */
static int survey_run(struct survey *survey, const void *source, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct sieve_error error, warning = { 0 };
	struct sieve_compiler *c = &survey->compiler;
	int status;

	*c = (struct sieve_compiler){
		.task = { .memory_max = MEMORY_MAX, .steps_max = SIEVE_STEPS_MAX, .error = &error, .warning = &warning },
		.script.variables = SIEVE_FLAGS_VARIABLE + 1,
		.extensions = 1u << SIEVE_EXTENSION_INCLUDE, /* for the namespace "global" */
	};
	if (sieve_source_load(c, &text, source, n)) {
		survey->copied = c->at;
		sieve_token_next(c);
		while (!survey->result && c->token != SIEVE_TOKEN_END)
			survey_step(survey);
	}
	if (survey->has_changed)
		keel_buffer_append(survey->out, survey->copied, (size_t)(c->end - survey->copied));
	status = c->task.status;
	keel_buffer_free(&c->buffer);
	keel_arena_free(&c->task.arena);
	c->task = (struct sieve_task){ 0 };
	return status;
}

int sieve_survey(const void *source, size_t n, sieve_finding_fn *each, void *arg)
{
	struct survey survey = { .each = each, .arg = arg };
	const int status = survey_run(&survey, source, n);

	if (survey.result)
		return survey.result;
	if (status == -EINVAL)
		return each(SIEVE_FOUND_UNKNOWN, "", arg);
	return status;
}

int sieve_survey_disable(const void *source, size_t n, sieve_finding_fn *each, void *arg, struct keel_buffer *out)
{
	struct survey survey = { .each = each, .arg = arg, .out = out, .has_comments = true };
	int status = survey_run(&survey, source, n);

	/* A thief may have padded the script. */
	if (out->len > SIEVE_SCRIPT_MAX) {
		keel_buffer_clear(out);
		survey = (struct survey){ .each = each, .arg = arg, .out = out };
		status = survey_run(&survey, source, n);
	}
	if (survey.result)
		return survey.result;
	/* A script that cannot be read does not run either. */
	if (status)
		return status == -EINVAL ? 0 : status;
	return out->failed ? out->failed : survey.has_changed;
}
