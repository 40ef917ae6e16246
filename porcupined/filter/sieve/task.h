/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The memory, the step budget and the first failure of one compilation or run. After a failure, functions return empty
 * results and loops end, so callers test the status only where they would otherwise continue to work.
 */
#ifndef PORCUPINED_FILTER_SIEVE_TASK_H
#define PORCUPINED_FILTER_SIEVE_TASK_H

#include <errno.h>

#include "porcupined/message/field.h"
#include "porcupined/filter/sieve/sieve.h"
#include "tools/lib/keel/arena.h"

#define SIEVE_SCAN_BYTES 8 /* that a linear scan covers in one step */

struct sieve_task {
	struct keel_arena arena;
	size_t memory_max;
	uint64_t steps, steps_max;
	int status;
	bool limited; /* a run can go on after the failure */
	bool compiling;
	unsigned line;
	struct sieve_error *error;
	struct sieve_error *warning; /* the first one, or empty */
};

/* The arguments may point into *error. */
void sieve_error_set(struct sieve_error *error, unsigned line, const char *format, ...)
	__attribute__((format(printf, 3, 4), cold));

/* These return false. */
bool sieve_fail(struct sieve_task *task, const char *format, ...) __attribute__((format(printf, 2, 3), cold));
bool sieve_limit(struct sieve_task *task, const char *format, ...) __attribute__((format(printf, 2, 3), cold));
/* For a command that is valid but cannot be carried out: the compiler warns, and a run skips it. */
bool sieve_skip(struct sieve_task *task, const char *format, ...) __attribute__((format(printf, 2, 3), cold));
/* The task goes on. */
bool sieve_warn(struct sieve_task *task, const char *format, ...) __attribute__((format(printf, 2, 3), cold));
bool sieve_steps_exceed(struct sieve_task *task) __attribute__((cold));

/* After sieve_fail(): a run skips only the command. The compiler still refuses the script. */
static inline void sieve_failure_confine(struct sieve_task *task)
{
	task->limited |= task->status == -EINVAL && !task->compiling;
}

/* Records a negative result of a library or callback. Returns whether the task goes on. */
static inline bool sieve_status(struct sieve_task *task, int result)
{
	if (result < 0 && !task->status)
		task->status = result;
	return !task->status;
}

/* Returns whether the task goes on. */
static inline bool sieve_charge(struct sieve_task *task, uint64_t steps)
{
	task->steps += steps;
	return task->steps > task->steps_max ? sieve_steps_exceed(task) : !task->status;
}

static inline bool sieve_charge_scan(struct sieve_task *task, size_t bytes)
{
	return sieve_charge(task, 1 + bytes / SIEVE_SCAN_BYTES);
}

/* Returns zeroed memory that lasts as long as the task, or NULL. */
void *sieve_alloc(struct sieve_task *task, size_t size);

#define SIEVE_EMPTY ((struct message_text){ (const uint8_t *)"", 0 })
/* The arguments of "%.*s" that show a text in an error. */
#define SIEVE_SHOWN(text) (int)((text).len < 80 ? (text).len : 80), (const char *)(text).at

static inline struct message_text sieve_text(const char *string)
{
	return (struct message_text){ (const uint8_t *)string, strlen(string) };
}

static inline struct message_text sieve_text_of(const struct keel_buffer *buffer)
{
	return buffer->len ? (struct message_text){ buffer->data, buffer->len } : SIEVE_EMPTY;
}

static inline struct message_text sieve_text_slice(struct message_text text, size_t start, size_t end)
{
	return (struct message_text){ text.at + start, end - start };
}

static inline uint8_t sieve_lower(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? c | 0x20 : c;
}

static inline uint8_t sieve_upper(uint8_t c)
{
	return c >= 'a' && c <= 'z' ? c & ~0x20 : c;
}

static inline bool sieve_is_digit(uint8_t c)
{
	return c >= '0' && c <= '9';
}

static inline bool sieve_is_alnum(uint8_t c)
{
	return sieve_is_digit(c) || sieve_lower(c) != sieve_upper(c);
}

static inline bool sieve_is_control(uint8_t c)
{
	return c < ' ' || c == 0x7f;
}

static inline bool sieve_is_among(uint8_t c, const char *set)
{
	return c && strchr(set, c);
}

/* Returns a copy with a NUL after it. */
struct message_text sieve_text_copy(struct sieve_task *task, struct message_text text);
/* Returns a copy of the buffer's content and clears the buffer; records the buffer's failure. */
struct message_text sieve_text_take(struct sieve_task *task, struct keel_buffer *buffer);
/* Returns a copy as a valid UTF-8 string: U+FFFD replaces NUL and invalid bytes. */
const char *sieve_text_export(struct sieve_task *task, struct message_text text);
/* Compares without regard to the case of ASCII letters. */
bool sieve_text_equal(struct message_text a, struct message_text b);
bool sieve_text_begins(struct message_text text, const char *prefix);
struct message_text sieve_text_trim(struct message_text text);
/* Shortens a text to at most max bytes, between characters. */
struct message_text sieve_text_limit(struct message_text text, size_t max);
/* Removes and returns what precedes the first separator. Without one, returns all and sets rest->at to NULL. */
struct message_text sieve_text_split(struct message_text *rest, char separator);

#endif
