// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The automaton that maps the name of a network device to a SID. The hooks for attach and detach cannot wait for the
 * daemon, and a host can have more devices than SIDs. So the patterns are compiled by subset construction, and names
 * that the policy treats alike share the SID of the shortest one.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>

#include "daemons/policyd/access/access.h"
#include "tools/lib/keel/assert.h"

#define STATES_MAX 4096
#define TOKENS_MAX 16384
#define BITS 64

/* A token is one of these, or a byte. */
enum { TOKEN_END = UCHAR_MAX + 1, TOKEN_END_REVOKED, TOKEN_END_ALL, TOKEN_ANY, TOKEN_STAR };

struct state {
	uint64_t *positions; /* the set of tokens that can be next */
	char example[OSNC_DEVICE_NAME_SIZE];
};

struct compiler {
	struct access_engine *engine;
	struct keel_arena *arena;
	struct access_module_table table;
	uint16_t *tokens; /* of all patterns, one after another */
	unsigned n_tokens, words;
	struct state *states;
	unsigned n_states;
	struct access_classes classes;
	uint64_t *next; /* scratch */
};

typedef bool (*name_visitor)(const struct policy_value *value, bool is_revoked, void *arg);

/* Policies that were learned when no device had a name use name!="*" for all of them. */
static bool value_names_devices(const struct policy_test *test, const struct policy_value *value)
{
	return !value->range && !(test->differs && !strcmp(value->text, "*"));
}

static bool matcher_visit(const struct policy_matcher *matcher, name_visitor visit, void *arg)
{
	for (const struct policy_test *test = matcher->tests; test; test = test->next)
		for (const struct policy_value *value = test->values; value; value = value->next)
			if (value_names_devices(test, value) && visit(value, false, arg))
				return true;
	return false;
}

/* Visits the policy's patterns and the revocations' literal names until @visit returns true. */
static bool names_visit(const struct access_engine *engine, name_visitor visit, void *arg)
{
	for (const struct policy_group *group = engine->policy->groups; group; group = group->next)
		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next)
			if (matcher->class == ACCESS_DEVICE && matcher_visit(matcher, visit, arg))
				return true;
	for (const struct access_revocation *r = engine->revocations; r; r = access_revocation_next(r)) {
		const struct policy_object *object = access_revocation_object(r);
		const char *name = object && object->class == ACCESS_DEVICE ? object->facts[0] : NULL;

		if (name && visit(&(struct policy_value){ .text = name, .len = strlen(name) }, true, arg))
			return true;
	}
	return false;
}

static bool name_matches(const struct policy_value *value, bool is_revoked, void *arg)
{
	const char *const *name = arg;

	return is_revoked ? !strcmp(value->text, *name) : policy_value_matches(value, *name);
}

bool access_device_is_named(const struct access_engine *engine, const char *name)
{
	return name && names_visit(engine, name_matches, &name);
}

/* The pattern "*" is another spelling of all devices, so it singles out no lower device. */
static bool value_is_all(const struct policy_value *value, bool is_revoked)
{
	return !is_revoked && !strcmp(value->text, "*");
}

static bool name_matches_lower(const struct policy_value *value, bool is_revoked, void *arg)
{
	return !value_is_all(value, is_revoked) && name_matches(value, is_revoked, arg);
}

bool access_lower_is_named(const struct access_engine *engine, const char *name)
{
	return names_visit(engine, name_matches_lower, &name);
}

static bool name_exists(const struct policy_value *value, bool is_revoked, void *arg)
{
	return true;
}

/* Returns true if there is no room. */
static bool compiler_add_pattern(const struct policy_value *value, bool is_revoked, void *arg)
{
	struct compiler *compiler = arg;

	if (value->len >= TOKENS_MAX - compiler->n_tokens)
		return true;
	for (size_t i = 0; i < value->len; i++) {
		uint16_t token = (unsigned char)value->text[i];

		if (!is_revoked && token == '*')
			token = TOKEN_STAR;
		else if (!is_revoked && token == '?')
			token = TOKEN_ANY;
		else if (!is_revoked && token == '\\' && i + 1 < value->len)
			token = (unsigned char)value->text[++i];
		compiler->tokens[compiler->n_tokens++] = token;
	}
	if (value_is_all(value, is_revoked))
		compiler->tokens[compiler->n_tokens++] = TOKEN_END_ALL;
	else
		compiler->tokens[compiler->n_tokens++] = is_revoked ? TOKEN_END_REVOKED : TOKEN_END;
	return false;
}

static bool token_is_end(unsigned token)
{
	return token == TOKEN_END || token == TOKEN_END_REVOKED || token == TOKEN_END_ALL;
}

/* Adds a position to the scratch set, with those behind stars that match nothing. */
static void compiler_reach(struct compiler *compiler, unsigned at)
{
	do {
		keel_assert(at < compiler->n_tokens);
		compiler->next[at / BITS] |= 1ull << at % BITS;
	} while (compiler->tokens[at++] == TOKEN_STAR);
}

/* The state's first position from @at on; n_tokens if there is none. */
static unsigned state_next_position(const struct compiler *compiler, const struct state *state, unsigned at)
{
	while (at < compiler->n_tokens) {
		const uint64_t rest = state->positions[at / BITS] >> at % BITS;

		if (rest)
			return at + (unsigned)__builtin_ctzll(rest);
		at += BITS - at % BITS;
	}
	return compiler->n_tokens;
}

#define state_for_each_position(at, compiler, state) \
	for (unsigned at = state_next_position(compiler, state, 0); at < (compiler)->n_tokens; \
	     at = state_next_position(compiler, state, at + 1))

static int compiler_add_entry(struct compiler *compiler, unsigned kind, struct osnc_device_step step, uint32_t value)
{
	struct access_module_entry *entry;

	if (compiler->table.count == OSNC_DEVICE_ENTRIES_MAX)
		return -ENOSPC;
	entry = &compiler->table.entries[compiler->table.count++];
	entry->key.kind = kind;
	entry->key.step = step;
	entry->value = value;
	return 0;
}

/* Returns the number of the state that has the scratch set, or -errno. State 0 has no name, so it is never reused. */
static int compiler_intern(struct compiler *compiler, const char *example)
{
	const size_t size = compiler->words * sizeof(uint64_t);
	struct state *state;

	for (unsigned i = 1; i < compiler->n_states; i++)
		if (!memcmp(compiler->states[i].positions, compiler->next, size))
			return (int)i;
	if (compiler->n_states == STATES_MAX)
		return -ENOSPC;
	state = &compiler->states[compiler->n_states];
	state->positions = keel_arena_take(compiler->arena, size);
	if (!state->positions)
		return -ENOMEM;
	memcpy(state->positions, compiler->next, size);
	memcpy(state->example, example, strlen(example) + 1);
	return (int)compiler->n_states++;
}

/* Adds the transition for @step, by following @byte. */
static int compiler_add_step(struct compiler *compiler, struct osnc_device_step step, unsigned byte)
{
	const struct state *state = &compiler->states[step.state];
	char example[OSNC_DEVICE_NAME_SIZE];
	bool is_alive = false;
	int next;

	memset(compiler->next, 0, compiler->words * sizeof(uint64_t));
	state_for_each_position(at, compiler, state)
	{
		const unsigned token = compiler->tokens[at];

		if (token != TOKEN_STAR && token != TOKEN_ANY && token != byte)
			continue;
		compiler_reach(compiler, token == TOKEN_STAR ? at : at + 1);
		is_alive = true;
	}
	if (!is_alive)
		return 0;
	memcpy(example, state->example, sizeof(example));
	example[strlen(example)] = (char)byte;
	next = compiler_intern(compiler, example);
	return next < 0 ? next : compiler_add_entry(compiler, OSNC_DEVICE_KEY_STEP, step, (uint32_t)next);
}

static int compiler_add_steps(struct compiler *compiler, unsigned number)
{
	const struct state *state = &compiler->states[number];
	bool is_expected[TOKEN_STAR + 1] = { false };
	unsigned other = 'x';
	int ret = 0;

	/* States are found breadth first, so no shorter name leads here. */
	if (strlen(state->example) == OSNC_DEVICE_NAME_SIZE - 1)
		return 0;
	state_for_each_position(at, compiler, state) is_expected[compiler->tokens[at]] = true;
	for (unsigned byte = 1; !ret && byte <= UCHAR_MAX; byte++)
		if (is_expected[byte])
			ret = compiler_add_step(compiler, (struct osnc_device_step){ number, byte }, byte);
	while (other && is_expected[other])
		other--;
	return ret ? ret : compiler_add_step(compiler, (struct osnc_device_step){ number, 0 }, other);
}

static int compiler_find_sid(struct compiler *compiler, const char *name, bool may_share, unsigned *sid)
{
	const struct policy_object object = { ACCESS_DEVICE, { name } };
	const int ret = access_classes_label(&compiler->classes, &object, may_share, sid);
	uint32_t *classes = &compiler->table.entries[0].value;

	if (ret <= 0)
		return ret;
	return compiler_add_entry(compiler, OSNC_DEVICE_KEY_CLASS, (struct osnc_device_step){ (*classes)++, 0 }, *sid);
}

static int compiler_add_named(struct compiler *compiler, unsigned sid)
{
	const struct osnc_device_step step = { sid, 0 };

	for (unsigned i = 0; i < compiler->table.count; i++)
		if (compiler->table.entries[i].key.kind == OSNC_DEVICE_KEY_NAMED &&
		    compiler->table.entries[i].value == sid)
			return 0;
	return compiler_add_entry(compiler, OSNC_DEVICE_KEY_NAMED, step, sid);
}

static int compiler_add_label(struct compiler *compiler, unsigned number)
{
	const struct state *state = &compiler->states[number];
	const struct osnc_device_step step = { number, 0 };
	bool has_label = false, is_named = false, is_revoked = false;
	unsigned sid;
	int ret;

	state_for_each_position(at, compiler, state)
	{
		has_label |= token_is_end(compiler->tokens[at]);
		is_named |= compiler->tokens[at] == TOKEN_END;
		is_revoked |= compiler->tokens[at] == TOKEN_END_REVOKED;
	}
	if (!has_label || !number)
		return 0;
	ret = compiler_find_sid(compiler, state->example, !is_revoked, &sid);
	if (ret)
		return ret;
	if (is_named || is_revoked)
		ret = compiler_add_named(compiler, sid);
	else
		ret = compiler_add_entry(compiler, OSNC_DEVICE_KEY_UNNAMED, step, 0);
	if (ret)
		return ret;
	return compiler_add_entry(compiler, OSNC_DEVICE_KEY_LABEL, step, sid);
}

static int compiler_init(struct compiler *compiler)
{
	struct keel_arena *arena = compiler->arena;

	compiler->table.entries = keel_arena_zeroed(arena, OSNC_DEVICE_ENTRIES_MAX, sizeof(*compiler->table.entries));
	compiler->tokens = keel_arena_zeroed(arena, TOKENS_MAX, sizeof(*compiler->tokens));
	compiler->states = keel_arena_zeroed(arena, STATES_MAX, sizeof(*compiler->states));
	compiler->next = keel_arena_zeroed(arena, TOKENS_MAX / BITS + 1, sizeof(*compiler->next));
	if (!compiler->table.entries || !compiler->tokens || !compiler->states)
		return -ENOMEM;
	if (!compiler->next || access_classes_init(&compiler->classes, compiler->engine, STATES_MAX, arena))
		return -ENOMEM;
	if (names_visit(compiler->engine, compiler_add_pattern, compiler))
		return -ENOSPC;
	compiler->words = compiler->n_tokens / BITS + 1;
	for (unsigned at = 0; at < compiler->n_tokens; at++)
		if (!at || token_is_end(compiler->tokens[at - 1]))
			compiler_reach(compiler, at);
	compiler_add_entry(compiler, OSNC_MODULE_KEY_POLICY, (struct osnc_device_step){ 0 }, 0);
	return compiler_intern(compiler, "");
}

int access_devices_compile(struct access_engine *engine, struct keel_arena *arena, struct access_module_table *out)
{
	struct compiler compiler = { .engine = engine, .arena = arena };
	int ret = 0;

	if (names_visit(engine, name_exists, NULL))
		ret = compiler_init(&compiler);
	for (unsigned number = 0; !ret && number < compiler.n_states; number++) {
		ret = compiler_add_label(&compiler, number);
		if (!ret)
			ret = compiler_add_steps(&compiler, number);
	}
	if (!ret)
		*out = compiler.table;
	return ret;
}
