// SPDX-License-Identifier: GPL-2.0-or-later
/* "sieve test": runs a script on a message in a file and shows the plan. It needs no node and performs nothing. */
#include <errno.h>
#include <time.h>

#include "porcupined/message/address.h"
#include "porcupined/message/message.h"
#include "porcupined/filter/sieve/sieve.h"
#include "porcupined/node/command/refusal.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/text.h"
#include "tools/lib/keel/utf8.h"
#include "tools/porcupinectl/command.h"

#define MESSAGE_FILE_MAX (256u << 20)
#define DAY 86400

struct sample {
	struct keel_buffer file, sender, recipient;
	struct keel_buffer message; /* as a delivery would store it */
	size_t header_len;
	struct message_text text; /* the message in file */
};

static void sample_free(struct sample *sample)
{
	keel_buffer_free(&sample->file);
	keel_buffer_free(&sample->sender);
	keel_buffer_free(&sample->recipient);
	keel_buffer_free(&sample->message);
}

static int address_take(const struct message_address *address, void *out)
{
	if (!address->domain.at)
		return 0;
	keel_buffer_append(out, address->local.at, address->local.len);
	if (address->domain.len)
		keel_buffer_putc(out, '@');
	keel_buffer_append(out, address->domain.at, address->domain.len);
	return 1;
}

/* Sets out to the option's address, or else to that of the first of two fields that the header has. */
static void address_choose(struct message_text header, const char *option, const char *const names[2],
			   struct keel_buffer *out)
{
	struct message_field field = { .value = { (const uint8_t *)option, option ? strlen(option) : 0 } };
	struct keel_cursor cursor;
	bool found = option;

	for (int i = 0; i < 2 && !found; i++)
		for (keel_cursor_init(&cursor, header.at, header.len); !found && message_field_next(&cursor, &field);)
			found = message_text_is(field.name, names[i]);
	if (found)
		message_addresses_each(field.value, address_take, out);
}

/* Skips blank lines and the separator of an mbox. Returns false if no header follows. */
static bool header_find(struct sample *sample)
{
	struct keel_cursor cursor;
	struct message_field field;

	keel_cursor_init(&cursor, keel_buffer_text(&sample->file), sample->file.len);
	keel_cursor_skip(&cursor, strspn((const char *)cursor.at, " \t\n"));
	if (!strncmp((const char *)cursor.at, "From ", 5) && cursor.at[5] != ':')
		keel_cursor_skip(&cursor, strcspn((const char *)cursor.at, "\n") + 1);
	sample->text = (struct message_text){ cursor.at, keel_cursor_left(&cursor) };
	while (message_field_next(&cursor, &field))
		if (field.name.len)
			return true;
	return false;
}

static void lines_append(struct keel_buffer *out, const uint8_t *at, const uint8_t *end)
{
	while (at < end) {
		const uint8_t *lf = memchr(at, '\n', (size_t)(end - at));

		keel_buffer_append(out, at, (size_t)((lf ? lf : end) - at));
		keel_buffer_puts(out, "\r\n");
		at = lf ? lf + 1 : end;
	}
}

/* A saved message begins with the fields of its own delivery, which would look like a loop: they are replaced. */
static void message_build(struct sample *sample)
{
	struct keel_buffer *out = &sample->message;
	bool front = true, delivered = false;
	struct message_field field;
	struct keel_cursor cursor;

	message_return_path_append(out, keel_buffer_text(&sample->sender));
	message_delivered_to_append(out, keel_buffer_text(&sample->recipient));
	keel_cursor_init(&cursor, sample->text.at, sample->text.len);
	while (message_field_next(&cursor, &field)) {
		front &= !message_text_is(field.name, "Received");
		if (front && !delivered && message_text_is(field.name, "Delivered-To"))
			delivered = true;
		else if (!front || !message_text_is(field.name, "Return-Path"))
			lines_append(out, field.lines.at, field.lines.at + field.lines.len);
	}
	sample->header_len = out->len;
	lines_append(out, cursor.at, cursor.end);
}

static int sample_file_read(struct sample *sample, const char *path, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const int ret = input_read(path, MESSAGE_FILE_MAX, &sample->file);

	if (ret) {
		keel_buffer_printf(error, "cannot read %s: %s", path, strerror(-ret));
		return ret;
	}
	/* A message names the charsets of its parts itself, so its bytes need not be UTF-8. */
	if (keel_text_normalize(&sample->file, NULL, &cause))
		return usage_fail(error, "%s: %s", path, keel_buffer_text(&cause));
	if (!header_find(sample))
		return usage_fail(error,
				  "%s: the file does not begin with a mail header: save the message's source (.eml)",
				  path);
	return 0;
}

int message_file_load(const char *path, struct keel_buffer *out, struct keel_buffer *error)
{
	KEEL_CLEANUP(sample_free) struct sample sample = { 0 };
	const int ret = sample_file_read(&sample, path, error);

	if (ret)
		return ret;
	lines_append(out, sample.text.at, sample.text.at + sample.text.len);
	return out->failed;
}

static int sample_load(struct sample *sample, const json_t *local, const char *path, struct keel_buffer *error)
{
	const int ret = sample_file_read(sample, path, error);

	if (ret)
		return ret;
	address_choose(sample->text, member_text(local, "sender"), (const char *[]){ "Return-Path", "From" },
		       &sample->sender);
	address_choose(sample->text, member_text(local, "recipient"), (const char *[]){ "Delivered-To", "To" },
		       &sample->recipient);
	if (!sample->recipient.len)
		keel_buffer_puts(&sample->recipient, "user@example.org");
	if (sample->sender.failed || sample->recipient.failed)
		return -ENOMEM;
	message_build(sample);
	return sample->message.failed;
}

static int sample_read(void *arg, uint64_t offset, void *out, size_t n)
{
	memcpy(out, ((struct sample *)arg)->message.data + offset, n);
	return 0;
}

/* JSON needs UTF-8, which neither a file name nor a header need be. */
static json_t *text_pack(const char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ascii = { 0 };

	if (!text || keel_is_utf8((const uint8_t *)text, strlen(text)))
		return text ? json_string(text) : NULL;
	for (; *text; text++)
		keel_buffer_putc(&ascii, (uint8_t)*text < 0x80 ? (uint8_t)*text : '?');
	return json_string(keel_buffer_text(&ascii));
}

static json_t *flags_pack(const struct sieve_action *action)
{
	static const char *const names[] = { "\\Seen", "\\Answered", "\\Flagged", "\\Deleted", "\\Draft" };
	json_t *flags = json_array();

	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (action->flags >> i & 1)
			json_array_append_new(flags, json_string(names[i]));
	for (const char *at = action->keywords; at && *at; at += *at == ' ') {
		json_array_append_new(flags, json_stringn(at, strcspn(at, " ")));
		at += strcspn(at, " ");
	}
	return flags;
}

static json_t *action_pack(const struct sieve_action *action, const struct sieve_input *input)
{
	static const char *const names[] = {
		[SIEVE_STORE] = "store",       [SIEVE_REDIRECT] = "redirect", [SIEVE_REJECT] = "reject",
		[SIEVE_EREJECT] = "ereject",   [SIEVE_VACATION] = "vacation", [SIEVE_NOTIFY] = "notify",
		[SIEVE_REMEMBER] = "remember",
	};
	static const struct sieve_origin origin = { "example.org", "postmaster@example.org", "test" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message = { 0 };
	json_t *out = json_pack("{s:s, s:i, s:s*, s:s*, s:s*, s:s*}", "action", names[action->kind], "line",
				(int)action->line, "address", action->address, "from", action->from, "subject",
				action->subject, "text", action->text);

	if (action->kind == SIEVE_STORE) {
		json_object_set_new(out, "mailbox", json_string(action->mailbox ? action->mailbox : "INBOX"));
		json_object_set_new(out, "create", json_boolean(action->create));
		json_object_set_new(out, "flags", flags_pack(action));
	}
	if (action->header) {
		keel_buffer_append(&message, action->header, action->header_len);
		json_object_set_new(out, "header", text_pack(keel_buffer_text(&message)));
	}
	if (action->kind == SIEVE_VACATION || action->kind == SIEVE_REMEMBER)
		json_object_set_new(out, "seconds", json_integer((json_int_t)action->seconds));
	if (action->text && action->address && !sieve_message_append(&message, action, input, &origin))
		json_object_set_new(out, "message", text_pack(keel_buffer_text(&message)));
	return out;
}

static void problem_add(json_t *answer, const char *key, const struct sieve_error *problem)
{
	if (*problem->text)
		json_object_set_new(answer, key,
				    json_pack("{s:i, s:s}", "line", (int)problem->line, "error", problem->text));
}

static int script_run(const struct sieve_script *script, struct sample *sample, json_t *answer,
		      struct sieve_error *error)
{
	KEEL_CLEANUP(sieve_plan_free) struct sieve_plan plan = { 0 };
	const time_t now = time(NULL);
	struct tm local;
	const struct sieve_input input = {
		.header = sample->message.data,
		.header_len = sample->header_len,
		.size = sample->message.len,
		.sender = keel_buffer_text(&sample->sender),
		.recipient = keel_buffer_text(&sample->recipient),
		.account = keel_buffer_text(&sample->recipient),
		.now = (uint64_t)now,
		.zone = localtime_r(&now, &local) ? (int)(local.tm_gmtoff / 60) : 0,
		.read = sample_read,
		.arg = sample,
	};
	const int ret = sieve_run(script, &input, &plan, error);
	json_t *actions = json_array();

	for (size_t i = 0; i < plan.n; i++)
		json_array_append_new(actions, action_pack(&plan.actions[i], &input));
	json_object_set_new(answer, "sender", text_pack(input.sender));
	json_object_set_new(answer, "recipient", text_pack(input.recipient));
	problem_add(answer, "skipped", &plan.skipped);
	problem_add(answer, "warning", &plan.warning);
	json_object_set_new(answer, "steps", json_integer((json_int_t)plan.steps));
	return json_object_set_new(answer, "actions", actions) ? -ENOMEM : ret;
}

int sieve_test_prepare(json_t *answer, json_t *local, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer source = { 0 };
	KEEL_CLEANUP(sieve_script_free) struct sieve_script *script = NULL;
	KEEL_CLEANUP(sample_free) struct sample sample = { 0 };
	struct sieve_error failure;
	int ret = script_file_read(text_of(local, "script"), local, &source, error);

	if (!ret)
		ret = sample_load(&sample, local, text_of(local, "message"), error);
	if (ret)
		return ret;
	json_object_clear(answer);
	ret = sieve_compile(source.data, source.len, &failure, &script);
	if (!ret) {
		problem_add(answer, "warning", &failure);
		ret = script_run(script, &sample, answer, &failure);
	}
	json_object_set_new(answer, "ok", json_boolean(!ret));
	if (ret != -EINVAL)
		return ret;
	keel_buffer_printf(error, "%s: line %u: %s%s", text_of(local, "script"), failure.line, failure.text,
			   script ? " (a delivery would keep the message in INBOX)" : "");
	json_object_set_new(answer, "error", text_pack(keel_buffer_text(error)));
	refusal_set_code(answer, ret);
	json_object_set_new(answer, "line", json_integer(failure.line));
	return json_object_set_new(answer, "phase", json_string(script ? "run" : "compile")) ? -ENOMEM : 0;
}

/* A subject comes from a stranger, and must not reach the terminal with its control characters. */
static void text_show(FILE *out, const char *label, json_t *value)
{
	KEEL_AUTO_FREE char *quoted = value ? json_dumps(value, JSON_ENCODE_ANY) : NULL;

	if (!quoted)
		return;
	fputs(label, out);
	for (const uint8_t *at = (const uint8_t *)quoted; *at; at++) {
		if (*at == 0x7f || (at[0] == 0xc2 && at[1] < 0xa0))
			fprintf(out, "\\u%04X", *at == 0x7f ? *at : *++at);
		else
			fputc(*at, out);
	}
}

static void action_show(json_t *action, FILE *out)
{
	const json_int_t line = json_integer_value(json_object_get(action, "line"));
	const json_int_t seconds = json_integer_value(json_object_get(action, "seconds"));
	json_t *flag;
	size_t i;

	if (line)
		fprintf(out, "line %lld: %s", line, text_of(action, "action"));
	else
		fprintf(out, "implicit keep: %s", text_of(action, "action"));
	text_show(out, " in ", json_object_get(action, "mailbox"));
	text_show(out, " to ", json_object_get(action, "address"));
	if (json_is_true(json_object_get(action, "create")))
		fputs(", created if missing", out);
	if (json_object_get(action, "header"))
		fputs(", with an edited header", out);
	json_array_foreach(json_object_get(action, "flags"), i, flag)
		fprintf(out, "%s %s", i ? "" : ", flags", json_string_value(flag));
	if (seconds)
		fprintf(out, ", not again for %lld %s%s", seconds % DAY ? seconds : seconds / DAY,
			seconds % DAY ? "second" : "day", seconds == 1 || seconds == DAY ? "" : "s");
	text_show(out, "\n  from    ", json_object_get(action, "from"));
	text_show(out, "\n  subject ", json_object_get(action, "subject"));
	text_show(out, "\n  text    ", json_object_get(action, "text"));
	fputc('\n', out);
}

int sieve_test_show(json_t *answer, FILE *out)
{
	json_t *skipped = json_object_get(answer, "skipped"), *warning = json_object_get(answer, "warning");
	bool discarded = true;
	json_t *action;
	size_t i;

	json_array_foreach(json_object_get(answer, "actions"), i, action) {
		action_show(action, out);
		discarded &= !json_object_get(action, "mailbox") && !strstr(text_of(action, "action"), "reject");
	}
	if (skipped)
		fprintf(out, "line %lld: skipped: %s\n", json_integer_value(json_object_get(skipped, "line")),
			text_of(skipped, "error"));
	if (warning && !json_equal(warning, skipped))
		fprintf(out, "line %lld: warning: %s\n", json_integer_value(json_object_get(warning, "line")),
			text_of(warning, "error"));
	if (discarded)
		fputs("the message is not stored\n", out);
	return 0;
}
