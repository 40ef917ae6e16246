// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/sieve/task.h"

#include <inttypes.h>
#include <stdio.h>

#include "porcupined/message/utf8.h"
#include "tools/lib/keel/utf8.h"

#define BLOCK_MIN 4096

/* Writes text as valid UTF-8, at most three bytes for each. Returns the length. */
static size_t utf8_repair(uint8_t *out, struct message_text text)
{
	struct message_utf8 decoder = { 0 };
	size_t len = 0;

	for (size_t i = 0; i < text.len; i++) {
		uint32_t codes[2];
		const unsigned n = message_utf8_take(&decoder, text.at[i], codes);

		for (unsigned j = 0; j < n; j++)
			len += message_utf8_write(out + len, codes[j] ? codes[j] : MESSAGE_UTF8_BROKEN);
	}
	return len;
}

__attribute__((format(printf, 3, 0))) static void error_write(struct sieve_error *error, unsigned line,
							      const char *format, va_list arguments)
{
	char raw[sizeof(error->text)];
	uint8_t repaired[3 * sizeof(raw) + 1];
	struct message_text text = { repaired };

	vsnprintf(raw, sizeof(raw), format, arguments);
	text.len = utf8_repair(repaired, sieve_text(raw));
	text = sieve_text_limit(text, sizeof(raw) - 1);
	*error = (struct sieve_error){ .line = line };
	for (size_t i = 0; i < text.len; i++)
		error->text[i] = (char)(sieve_is_control(text.at[i]) ? '?' : text.at[i]);
}

void sieve_error_set(struct sieve_error *error, unsigned line, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	error_write(error, line, format, arguments);
	va_end(arguments);
}

__attribute__((format(printf, 3, 0))) static void task_fail(struct sieve_task *task, bool limited, const char *format,
							    va_list arguments)
{
	if (task->status)
		return;
	error_write(task->error, task->line, format, arguments);
	task->status = -EINVAL;
	task->limited = limited;
}

__attribute__((format(printf, 2, 0))) static void task_warn(struct sieve_task *task, const char *format,
							    va_list arguments)
{
	if (!task->status && !*task->warning->text)
		error_write(task->warning, task->line, format, arguments);
}

bool sieve_fail(struct sieve_task *task, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	task_fail(task, false, format, arguments);
	va_end(arguments);
	return false;
}

bool sieve_limit(struct sieve_task *task, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	task_fail(task, true, format, arguments);
	va_end(arguments);
	return false;
}

bool sieve_skip(struct sieve_task *task, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	if (task->compiling)
		task_warn(task, format, arguments);
	else
		task_fail(task, true, format, arguments);
	va_end(arguments);
	return false;
}

bool sieve_warn(struct sieve_task *task, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	task_warn(task, format, arguments);
	va_end(arguments);
	return false;
}

bool sieve_steps_exceed(struct sieve_task *task)
{
	if (task->status)
		return false;
	if (task->compiling)
		return sieve_limit(task, "the script's regular expressions are too large; lower their counts");
	sieve_limit(task, "the script exceeds the limit of %" PRIu64 " steps on this message", task->steps_max);
	if (task->steps_max < SIEVE_STEPS_MAX)
		task->status = -ETIME;
	return false;
}

void *sieve_alloc(struct sieve_task *task, size_t size)
{
	struct keel_arena *arena = &task->arena;
	void *memory;

	/* The arena's own first block is ten times an ordinary script, and nodes cache thousands of scripts. */
	if (size + KEEL_ARENA_ALIGNMENT > arena->left) {
		const size_t needed = size + 4 * KEEL_ARENA_ALIGNMENT, usual = BLOCK_MIN + arena->held / 4;

		if (arena->held + needed > task->memory_max) {
			sieve_limit(task, "the script exceeds the limit of %zu MiB of memory", task->memory_max >> 20);
			return NULL;
		}
		arena->limit = arena->held + (needed > usual ? needed : usual);
		if (arena->limit > task->memory_max)
			arena->limit = task->memory_max;
	}
	memory = keel_arena_take(arena, size);
	if (memory)
		return memset(memory, 0, size);
	sieve_status(task, -ENOMEM);
	return NULL;
}

struct message_text sieve_text_copy(struct sieve_task *task, struct message_text text)
{
	uint8_t *copy = text.len ? sieve_alloc(task, text.len + 1) : NULL;

	return copy ? (struct message_text){ memcpy(copy, text.at, text.len), text.len } : SIEVE_EMPTY;
}

struct message_text sieve_text_take(struct sieve_task *task, struct keel_buffer *buffer)
{
	struct message_text copy = SIEVE_EMPTY;

	if (sieve_status(task, buffer->failed))
		copy = sieve_text_copy(task, sieve_text_of(buffer));
	keel_buffer_clear(buffer);
	return copy;
}

const char *sieve_text_export(struct sieve_task *task, struct message_text text)
{
	uint8_t *out;

	if (!text.len || !sieve_charge_scan(task, text.len))
		return "";
	if (!memchr(text.at, 0, text.len) && keel_is_utf8(text.at, text.len))
		return (const char *)sieve_text_copy(task, text).at;
	out = sieve_alloc(task, 3 * text.len + 2);
	if (!out)
		return "";
	utf8_repair(out, text);
	return (const char *)out;
}

bool sieve_text_equal(struct message_text a, struct message_text b)
{
	if (a.len != b.len)
		return false;
	for (size_t i = 0; i < a.len; i++)
		if (a.at[i] != b.at[i] && sieve_lower(a.at[i]) != sieve_lower(b.at[i]))
			return false;
	return true;
}

bool sieve_text_begins(struct message_text text, const char *prefix)
{
	const struct message_text wanted = sieve_text(prefix);

	return text.len >= wanted.len && sieve_text_equal(sieve_text_slice(text, 0, wanted.len), wanted);
}

static bool byte_is_space(uint8_t c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

struct message_text sieve_text_trim(struct message_text text)
{
	while (text.len && byte_is_space(*text.at))
		text = sieve_text_slice(text, 1, text.len);
	while (text.len && byte_is_space(text.at[text.len - 1]))
		text.len--;
	return text;
}

struct message_text sieve_text_limit(struct message_text text, size_t max)
{
	if (text.len <= max)
		return text;
	for (text.len = max; text.len && max - text.len < 3 && (text.at[text.len] & 0xc0) == 0x80;)
		text.len--;
	return text;
}

struct message_text sieve_text_split(struct message_text *rest, char separator)
{
	const struct message_text all = *rest;
	const uint8_t *found = all.len ? memchr(all.at, separator, all.len) : NULL;

	*rest = found ? sieve_text_slice(all, (size_t)(found - all.at) + 1, all.len) : (struct message_text){ 0 };
	return found ? sieve_text_slice(all, 0, (size_t)(found - all.at)) : all;
}
