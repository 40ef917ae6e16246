// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/access.h"

#include <linux/bpf.h>
#include <linux/bitops.h>

#include "kmod/spine/record.h"

struct spine_matrix spine_matrix __read_mostly;
static struct bpf_map *state_map, *vectors_map;
static u32 generation; /* of spine_matrix.copy */

static bool judge(const struct osnc_access_vector *vector, u32 source, u32 target, u32 operation, const char *symbol)
{
	struct osnc_access_record record = {
		.event = OSNC_ACCESS_DECISION,
		.source = source,
		.target = target,
		.operation = operation,
		.verdict = OSNC_ACCESS_REFUSED,
		.generation = READ_ONCE(vector->sequence),
	};

	if (READ_ONCE(vector->allow) & 1u << operation)
		record.verdict = OSNC_ACCESS_ALLOWED;
	else if (READ_ONCE(vector->audit) & 1u << operation || spine_matrix.state->permissive)
		record.verdict = OSNC_ACCESS_PERMITTED;
	spine_record(&record, symbol);
	return record.verdict != OSNC_ACCESS_REFUSED;
}

bool spine_access_judge(const struct osnc_access_vector *vector, u32 source, u32 target, u32 operation)
{
	return judge(vector, source, target, operation, NULL);
}

bool spine_access_named(const struct osnc_access_vector *vector, u32 source, u32 target, u32 operation,
			const char *name)
{
	if (spine_access_simply(vector, operation))
		return true;
	return judge(vector, source, target, operation, name);
}

bool spine_access_function(u32 source, u32 target, const char *symbol)
{
	return spine_access_named(spine_access_vector(source, target), source, target, OSNC_OP_USE_FUNCTION, symbol);
}

u32 spine_access_function_marks(u32 source, u32 target)
{
	const struct osnc_access_vector *vector = spine_access_vector(source, target);
	const u32 use = 1u << OSNC_OP_USE_FUNCTION;
	u32 marks;

	if (!vector)
		return use;
	marks = READ_ONCE(vector->audit) | (READ_ONCE(vector->allow) & use);
	if (spine_matrix.state->permissive)
		marks |= use;
	if (target == OSNC_SID_FUNCTION)
		marks |= OSNC_FUNCTION_ORDINARY | OSNC_FUNCTION_UNLISTED;
	return marks;
}

bool spine_access_runs(u32 extension, u32 device)
{
	const struct osnc_access_vector *vector = spine_access_vector(extension, device);

	return !vector || (READ_ONCE(vector->allow) | READ_ONCE(vector->audit)) & 1u << OSNC_OP_INSTALL ||
	       spine_matrix.state->permissive;
}

u32 spine_access_transfer(u32 caller, u32 callee)
{
	const struct osnc_access_vector *vector = spine_access_vector(caller, callee);
	const u32 transfer = vector ? READ_ONCE(vector->transfer) : 0;

	if (!transfer)
		return callee;
	return transfer < spine_matrix.sids ? transfer : OSNC_SID_UNLABELLED;
}

/* ---- the daemon's maps ----------------------------------------------------------------------------------------- */

/* The one value, or the first, of an array that user space can map: it does not move. */
static const void *values(struct bpf_map *map, u32 size)
{
	if (map->map_type != BPF_MAP_TYPE_ARRAY || !(map->map_flags & BPF_F_MMAPABLE) || map->value_size != size)
		return NULL;
	return container_of(map, struct bpf_array, map)->value;
}

int spine_access_connect(struct bpf_map *state, struct bpf_map *vectors)
{
	const struct osnc_access_state *said = values(state, sizeof(*said));
	const struct osnc_access_vector *matrix = values(vectors, sizeof(*matrix));

	if (state_map) {
		if (state != state_map || vectors != vectors_map)
			return -EBUSY;
		bpf_map_put(state);
		bpf_map_put(vectors);
		return 0;
	}
	if (!said || !matrix || said->abi != OSNC_ACCESS_ABI || said->sids < OSNC_SID_FIRST_FREE ||
	    said->sids > U16_MAX || 2ull * said->sids * said->sids > vectors->max_entries)
		return -EINVAL;
	state_map = state;
	vectors_map = vectors;
	spine_matrix.vectors = matrix;
	spine_matrix.sids = said->sids;
	spine_matrix.state = said;
	return 0;
}

bool spine_access_turn(void)
{
	const struct osnc_access_state *state = spine_matrix.state;
	const u32 now = state ? smp_load_acquire(&state->generation) : 0;

	if (now == generation)
		return false;
	generation = now;
	smp_store_release(&spine_matrix.copy,
			  spine_matrix.vectors + (READ_ONCE(state->copy) & 1) * spine_matrix.sids * spine_matrix.sids);
	return true;
}

int spine_access_try(u32 source)
{
	if (source >= spine_matrix.sids)
		return -EINVAL;
	if (generation != READ_ONCE(spine_matrix.state->generation))
		return -ESTALE;
	return spine_access_simply(spine_access_vector(source, OSNC_SID_DEVICE), OSNC_OP_INSTALL) ? 0 : -EACCES;
}

bool spine_access_is_state(const struct bpf_map *map)
{
	return map == READ_ONCE(state_map);
}

void spine_access_end(void)
{
	if (!state_map)
		return;
	bpf_map_put(state_map);
	bpf_map_put(vectors_map);
}
