// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A script, a form feed, and a message. An error is one line of UTF-8, a plan keeps its limits, and a message that an action
 * sends has only the expected fields and legal lines. The survey finds the target of each action.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/message/field.h"
#include "porcupined/filter/sieve/sieve.h"
#include "porcupined/filter/sieve/survey.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/utf8.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool holds, const char *claim)
{
	if (holds)
		return;
	fprintf(stderr, "fuzz sieve: untrue: %s\n", claim);
	abort();
}

static void text_check(const char *text, bool line)
{
	require(!text || keel_is_utf8((const uint8_t *)text, strlen(text)), "a text is UTF-8");
	require(!text || !line || (*text && !strpbrk(text, "\r\n")), "a name or an error is one line");
}

static void header_check(const struct keel_buffer *message)
{
	static const char *const names[] = {
		"Date",        "Message-ID",   "From",           "To",
		"Subject",     "MIME-Version", "Auto-Submitted", "X-Auto-Response-Suppress",
		"In-Reply-To", "References",   "Importance"
	};
	struct message_field field;
	struct keel_cursor cursor;
	unsigned seen = 0;

	keel_cursor_init(&cursor, message->data, message->len);
	while (message_field_next(&cursor, &field)) {
		size_t i = 0;

		if (field.name.len >= 8 && !strncasecmp((const char *)field.name.at, "Content-", 8))
			continue;
		while (i < KEEL_COUNT(names) && !message_text_is(field.name, names[i]))
			i++;
		require(i < KEEL_COUNT(names) && !(seen >> i & 1), "a field is expected, and only once");
		seen |= 1u << i;
	}
	require((seen & 0xff) == 0xff && keel_cursor_left(&cursor), "the header is complete");
}

static void message_check(const struct sieve_action *action, const struct sieve_input *input)
{
	static const struct sieve_origin origin = { "mail.example.org", "postmaster@example.org", "id" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message = { 0 };

	require(!sieve_message_append(&message, action, input, &origin), "a message can be written");
	require(strlen(keel_buffer_text(&message)) == message.len, "a message has no NUL");
	for (const char *line = keel_buffer_text(&message); *line; line += 2) {
		const size_t len = strcspn(line, "\r\n");

		line += len;
		require(len <= 998 && line[0] == '\r' && line[1] == '\n', "a line is short and ends in CRLF");
	}
	header_check(&message);
}

static int message_read(void *arg, uint64_t offset, void *out, size_t n)
{
	const struct sieve_input *input = arg;

	require(offset + n <= input->size, "reads stay inside the message");
	memcpy(out, input->header + offset, n);
	return 0;
}

static int key_exists(void *arg, const uint8_t key[SIEVE_KEY_SIZE])
{
	return key[0] & 1;
}

static int mailbox_exists(void *arg, const char *name)
{
	text_check(name, true);
	return *name & 1;
}

static int finding_match(enum sieve_finding finding, const char *text, void *arg)
{
	const struct sieve_action *action = arg;

	text_check(finding <= SIEVE_FOUND_NOTIFY ? text : NULL, true);
	if (finding == SIEVE_FOUND_UNKNOWN)
		return -EEXIST;
	if (!action || finding != (action->kind == SIEVE_REDIRECT ? SIEVE_FOUND_REDIRECT : SIEVE_FOUND_NOTIFY))
		return 0;
	return strcmp(text, action->address) ? 0 : -EEXIST;
}

static void script_run(const struct sieve_script *script, struct message_text source, const uint8_t *message,
		       size_t size)
{
	static const struct sieve_vacation vacation = { "1", "", "Away." };
	static const struct sieve_forward forward = { false, 2, { "a@example.com", "b@example.com" } };
	KEEL_CLEANUP(sieve_plan_free) struct sieve_plan plan = { 0 };
	struct sieve_input input = { message,
				     size,
				     size,
				     "a b@client.example",
				     "me+x@example.org",
				     "me@example.org",
				     .now = 1767225599,
				     .vacation = size & 1 ? &vacation : NULL,
				     .forward = size & 2 ? &forward : NULL,
				     .steps = 200000,
				     .read = message_read,
				     .key_exists = key_exists,
				     .mailbox_exists = mailbox_exists,
				     .arg = &input };
	struct sieve_error error;
	const int ret = sieve_run(script, &input, &plan, &error);

	require(!ret || ((ret == -EINVAL || ret == -ETIME) && !plan.n), "a failed run has no plan");
	require(plan.n <= SIEVE_ACTIONS_MAX + 1 && plan.steps <= input.steps, "a plan is within the limits");
	if (ret)
		text_check(error.text, true);
	text_check(plan.skipped.text, *plan.skipped.text);
	text_check(plan.warning.text, *plan.warning.text);
	for (size_t i = 0; i < plan.n; i++) {
		const struct sieve_action *action = &plan.actions[i];

		text_check(action->mailbox, true);
		text_check(action->keywords, true);
		text_check(action->address, true);
		text_check(action->from, true);
		text_check(action->subject, false);
		text_check(action->text, false);
		if (action->text)
			message_check(action, &input);
		if (action->kind == SIEVE_NOTIFY || (action->kind == SIEVE_REDIRECT && !action->preset))
			require(sieve_survey(source.at, source.len, finding_match, (void *)action) == -EEXIST,
				"the survey finds a target");
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	KEEL_CLEANUP(sieve_script_free) struct sieve_script *script = NULL;
	const uint8_t *separator = memchr(data, '\f', size);
	const size_t len = separator ? (size_t)(separator - data) : size, skip = len + !!separator;
	struct sieve_error error;
	const int ret = sieve_compile(data, len, &error, &script);

	sieve_survey(data, len, finding_match, NULL);
	if (!ret) {
		text_check(error.text, *error.text);
		script_run(script, (struct message_text){ data, len }, data + skip, size - skip);
		return 0;
	}
	require(ret == -EINVAL && !script && error.line >= 1 && error.line <= len + 1, "an error has a line");
	text_check(error.text, true);
	return 0;
}
