// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvmctl/state.h"

#include <inttypes.h>
#include <string.h>

#include "tools/dvmctl/text.h"

#define LONGEST 65536 /* octets of a list of types; a longer one is not told */
#define NOTHING "(empty)"

static void init(struct verify_state *state)
{
	state->bci = -1;
	keel_buffer_init(&state->locals, LONGEST);
	keel_buffer_init(&state->stack, LONGEST);
}

/* An obligation that arose without frames has no place to know it by. */
static bool has_state(const struct discharge_failure *e)
{
	return e->phase == VERIFY_LINK && e->method != VERIFY_NOWHERE && (e->bci >= 0 || !e->culprit.len);
}

struct verify_watch *state_look(const struct classfile *c, const struct verify_options *options,
				const struct discharge_result *r, struct keel_arena *arena)
{
	struct verify_watch *states = keel_arena_zeroed(arena, r->n + 1u, sizeof(*states));
	struct verify_watch **watches = keel_arena_zeroed(arena, c->methods_n + 1u, sizeof(*watches));
	struct verify_options again = *options;
	struct verify_verdict ignored;

	if (!states || !watches)
		return NULL;
	for (uint32_t i = 0; i < r->n; i++) {
		init(&states[i].before);
		init(&states[i].frame);
		states[i].axiom = r->failures[i].axiom;
		states[i].bci = r->failures[i].bci;
		if (has_state(&r->failures[i]))
			watches[r->failures[i].method] = &states[i];
	}
	again.watches = watches;
	/* no verdict is none that was not there before: what was seen until then is told */
	verify_class(c, &again, arena, &ignored);
	return states;
}

void state_free(struct verify_watch *states, uint32_t n)
{
	for (uint32_t i = 0; states && i < n; i++) {
		keel_buffer_free(&states[i].before.locals);
		keel_buffer_free(&states[i].before.stack);
		keel_buffer_free(&states[i].frame.locals);
		keel_buffer_free(&states[i].frame.stack);
	}
}

static void put_types(struct keel_buffer *out, const struct keel_buffer *types)
{
	if (types->failed)
		keel_buffer_puts(out, "(too long to print)");
	else if (!types->len)
		keel_buffer_puts(out, NOTHING);
	else
		text_escaped(out, (struct classfile_text){ types->data, (uint32_t)types->len });
	keel_buffer_putc(out, '\n');
}

void state_text(struct keel_buffer *out, const struct verify_watch *state)
{
	if (state->before.bci >= 0) {
		keel_buffer_printf(out, "  Locals before %" PRId32 ": ", state->before.bci);
		put_types(out, &state->before.locals);
		keel_buffer_puts(out, "  Stack: ");
		put_types(out, &state->before.stack);
	}
	if (state->frame.bci >= 0) {
		keel_buffer_printf(out, "  Locals of the frame at %" PRId32 ": ", state->frame.bci);
		put_types(out, &state->frame.locals);
		keel_buffer_puts(out, "  Stack of the frame: ");
		put_types(out, &state->frame.stack);
	}
}

/* No name of a class holds a semicolon. */
static void list_json(struct keel_buffer *out, const struct keel_buffer *types)
{
	const uint8_t *at = types->data, *end = at + types->len;

	if (types->failed) {
		keel_buffer_puts(out, "null");
		return;
	}
	keel_buffer_putc(out, '[');
	while (at < end) {
		const uint8_t *semicolon = memchr(at, ';', (size_t)(end - at)) ?: end;

		text_quoted(out, (struct classfile_text){ at, (uint32_t)(semicolon - at) });
		at = semicolon == end ? end : semicolon + 2;
		keel_buffer_puts(out, at < end ? "," : "");
	}
	keel_buffer_putc(out, ']');
}

static void one_json(struct keel_buffer *out, const char *name, const struct verify_state *state)
{
	if (state->bci < 0)
		return;
	keel_buffer_printf(out, ",\"%s\":{\"bci\":%" PRId32 ",\"locals\":", name, state->bci);
	list_json(out, &state->locals);
	keel_buffer_puts(out, ",\"stack\":");
	list_json(out, &state->stack);
	keel_buffer_putc(out, '}');
}

void state_json(struct keel_buffer *out, const struct verify_watch *state)
{
	one_json(out, "state", &state->before);
	one_json(out, "frame", &state->frame);
}
