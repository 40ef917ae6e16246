// SPDX-License-Identifier: GPL-2.0-or-later
/* Variables (RFC 5229), and the lists of IMAP flags that they hold (RFC 5232). */
#include <stdio.h>

#include "porcupined/filter/sieve/run.h"
#include "tools/lib/keel/cleanup.h"

#define KEYWORD_MAX 63 /* bytes, as in the store */

/* In the order of enum store_flag. */
static const char *const system_flags[] = { "\\Seen", "\\Answered", "\\Flagged", "\\Deleted", "\\Draft" };

struct message_text sieve_variable_get(const struct sieve_run *run, unsigned variable)
{
	if (!run->variables || !run->variables[variable].len)
		return SIEVE_EMPTY;
	return (struct message_text){ run->variables[variable].at, run->variables[variable].len };
}

void sieve_variable_set(struct sieve_run *run, unsigned variable, struct message_text value)
{
	struct sieve_variable *slot;

	value = sieve_text_limit(value, SIEVE_VALUE_MAX);
	if (!run->variables)
		run->variables = sieve_alloc(&run->task, run->script->variables * sizeof(*slot));
	if (!run->variables || !sieve_charge_scan(&run->task, value.len))
		return;
	slot = &run->variables[variable];
	if (value.len > slot->capacity) {
		const size_t capacity = value.len + slot->capacity;
		uint8_t *at = sieve_alloc(&run->task, capacity);

		if (!at)
			return;
		*slot = (struct sieve_variable){ at, 0, (uint32_t)capacity };
	}
	if (value.len)
		memmove(slot->at, value.at, value.len);
	slot->len = (uint32_t)value.len;
}

struct message_text sieve_string_expand(struct sieve_run *run, const struct sieve_string *string)
{
	size_t len = string->text.len, from = 0;
	uint8_t *text, *to;

	if (!string->references)
		return string->text;
	for (const struct sieve_reference *r = string->references; r; r = r->next)
		len = len - (r->end - r->start) + sieve_variable_get(run, r->variable).len;
	to = text = sieve_charge_scan(&run->task, len + string->text.len) ? sieve_alloc(&run->task, len + 1) : NULL;
	if (!text)
		return SIEVE_EMPTY;
	for (const struct sieve_reference *r = string->references; r; from = r->end, r = r->next) {
		const struct message_text value = sieve_variable_get(run, r->variable);

		to = mempcpy(to, string->text.at + from, r->start - from);
		to = mempcpy(to, value.at, value.len);
	}
	memcpy(to, string->text.at + from, string->text.len - from);
	return (struct message_text){ text, len };
}

struct message_text sieve_option_expand(struct sieve_run *run, const struct sieve_node *node, enum sieve_tag tag)
{
	const struct sieve_string *string = sieve_option_strings(node, tag);

	return string ? sieve_string_expand(run, string) : (struct message_text){ 0 };
}

static void url_append(struct keel_buffer *out, uint8_t c, uint64_t tags)
{
	static const char digits[] = "0123456789ABCDEF";

	if (tags & TAG(ENCODEURL) && !sieve_is_alnum(c) && !sieve_is_among(c, "-._~"))
		keel_buffer_append(out, (char[]){ '%', digits[c >> 4], digits[c & 15] }, 3);
	else
		keel_buffer_putc(out, c);
}

/* Applies the modifiers in the order of their precedence (RFC 5229 4.1). */
static struct message_text modifiers_apply(struct keel_buffer *out, struct message_text value, uint64_t tags)
{
	const char *quoted = tags & TAG(QUOTEWILDCARD) ? "*?\\" : tags & TAG(QUOTEREGEX) ? "\\^$.[]|()*+?{}" : "";
	size_t characters = 0;

	keel_buffer_clear(out);
	for (size_t i = 0; i < value.len; i++) {
		uint8_t c = value.at[i];

		c = tags & TAG(LOWER) ? sieve_lower(c) : tags & TAG(UPPER) ? sieve_upper(c) : c;
		if (!i)
			c = tags & TAG(LOWERFIRST) ? sieve_lower(c) : tags & TAG(UPPERFIRST) ? sieve_upper(c) : c;
		if (sieve_is_among(c, quoted))
			url_append(out, '\\', tags);
		url_append(out, c, tags);
	}
	if (tags & TAG(LENGTH)) {
		for (size_t i = 0; i < out->len; i++)
			characters += (out->data[i] & 0xc0) != 0x80;
		out->len = 0;
		keel_buffer_decimal(out, characters);
	}
	return sieve_text_of(out);
}

void sieve_set_run(struct sieve_run *run, const struct sieve_node *node)
{
	struct message_text value = sieve_text_limit(sieve_string_expand(run, node->keys), SIEVE_VALUE_MAX);

	if (node->tags && sieve_charge(&run->task, value.len)) {
		value = modifiers_apply(&run->scratch, value, node->tags);
		sieve_status(&run->task, run->scratch.failed);
	}
	sieve_variable_set(run, node->arguments[0]->variable, value);
}

struct message_text sieve_flag_next(struct message_text *list)
{
	struct message_text flag = SIEVE_EMPTY;

	while (!flag.len && list->len)
		flag = sieve_text_split(list, ' ');
	return flag;
}

static uint32_t flag_bit(struct message_text flag)
{
	for (size_t i = 0; *flag.at == '\\' && i < KEEL_COUNT(system_flags); i++)
		if (message_text_is(flag, system_flags[i]))
			return 1u << i;
	return 0;
}

/* A keyword is an atom of IMAP. */
static bool flag_is_valid(struct message_text flag)
{
	if (flag_bit(flag))
		return true;
	for (size_t i = 0; i < flag.len; i++)
		if (flag.at[i] <= ' ' || flag.at[i] >= 0x7f || sieve_is_among(flag.at[i], "(){%*\"\\]"))
			return false;
	return flag.len <= KEYWORD_MAX;
}

static bool flags_contain(struct sieve_run *run, struct message_text list, struct message_text flag)
{
	struct message_text member;

	if (!sieve_charge(&run->task, 1 + list.len))
		return true;
	while ((member = sieve_flag_next(&list)).len)
		if (sieve_text_equal(member, flag))
			return true;
	return false;
}

/* Adds the flags of a list to those in run->scratch. Invalid flags are ignored (RFC 5232 2). */
static void flags_add(struct sieve_run *run, struct message_text list, struct message_text excluded)
{
	struct keel_buffer *out = &run->scratch;
	struct message_text flag;

	sieve_charge(&run->task, list.len);
	while ((flag = sieve_flag_next(&list)).len && sieve_status(&run->task, out->failed)) {
		if (!flag_is_valid(flag) || out->len + flag.len >= SIEVE_VALUE_MAX ||
		    flags_contain(run, sieve_text_of(out), flag) || flags_contain(run, excluded, flag))
			continue;
		if (out->len)
			keel_buffer_putc(out, ' ');
		keel_buffer_append(out, flag.at, flag.len);
	}
	sieve_status(&run->task, out->failed);
}

struct message_text sieve_flags_normalize(struct sieve_run *run, struct message_text list)
{
	keel_buffer_clear(&run->scratch);
	flags_add(run, list, SIEVE_EMPTY);
	return sieve_text_of(&run->scratch);
}

static struct message_text flags_merge(struct sieve_run *run, struct message_text old, const struct sieve_string *list)
{
	sieve_flags_normalize(run, old);
	for (; list; list = list->next)
		flags_add(run, sieve_string_expand(run, list), SIEVE_EMPTY);
	return sieve_text_of(&run->scratch);
}

void sieve_flags_run(struct sieve_run *run, const struct sieve_node *node)
{
	const unsigned variable = node->arguments[0] ? node->arguments[0]->variable : SIEVE_FLAGS_VARIABLE;
	const struct message_text old = sieve_variable_get(run, variable);

	flags_merge(run, node->word == SIEVE_WORD_ADDFLAG ? old : SIEVE_EMPTY, node->keys);
	if (node->word == SIEVE_WORD_REMOVEFLAG)
		flags_add(run, old, sieve_text_take(&run->task, &run->scratch));
	sieve_variable_set(run, variable, sieve_text_of(&run->scratch));
}

void sieve_flags_apply(struct sieve_run *run, const struct sieve_string *list, struct sieve_action *action)
{
	struct message_text flags = list ? flags_merge(run, SIEVE_EMPTY, list)
					 : sieve_variable_get(run, SIEVE_FLAGS_VARIABLE);
	char *to = flags.len ? sieve_alloc(&run->task, flags.len + 1) : NULL;
	struct message_text flag;

	action->flags = 0;
	action->keywords = NULL;
	while (to && (flag = sieve_flag_next(&flags)).len) {
		action->flags |= flag_bit(flag);
		if (flag_bit(flag))
			continue;
		if (action->keywords)
			*to++ = ' ';
		else
			action->keywords = to;
		to = mempcpy(to, flag.at, flag.len);
	}
}

void sieve_flags_restore(struct sieve_run *run, const struct sieve_action *action)
{
	sieve_flags_normalize(run, sieve_text(action->keywords ? action->keywords : ""));
	for (size_t i = 0; i < KEEL_COUNT(system_flags); i++)
		if (action->flags >> i & 1)
			flags_add(run, sieve_text(system_flags[i]), SIEVE_EMPTY);
	sieve_variable_set(run, SIEVE_FLAGS_VARIABLE, sieve_text_of(&run->scratch));
}
