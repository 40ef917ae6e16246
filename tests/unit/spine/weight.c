// SPDX-License-Identifier: GPL-2.0-or-later
#include "kmod/spine/core/weight.h"

#include "tests/unit/keel/suite.h"

/* clang-format off */
static const struct {
	struct spine_map_shape map;
	__u32 reserves;
	enum spine_work work;
	__u32 instructions;
} rows[] = {
	{ { BPF_MAP_TYPE_ARRAY, 4, 512, 1 },            0, SPINE_WORK_ARRAY_UPDATE, 0 },
	{ { BPF_MAP_TYPE_ARRAY, 4, 1312, 1 },           0, SPINE_WORK_ARRAY_UPDATE, 100 },
	{ { BPF_MAP_TYPE_ARRAY, 4, 1312, 1 },           0, SPINE_WORK_ANY_UPDATE,   100 },
	{ { BPF_MAP_TYPE_ARRAY, 4, 1312, 1 },           0, SPINE_WORK_OUTPUT,       100 },
	{ { BPF_MAP_TYPE_ARRAY, 4, 1312, 1 },           0, SPINE_WORK_HASH_UPDATE,  0 },
	{ { BPF_MAP_TYPE_ARRAY, 4, 1312, 1 },           0, SPINE_WORK_ANY_FIND,     0 },
	{ { BPF_MAP_TYPE_PERCPU_ARRAY, 4, 1312, 1 },    0, SPINE_WORK_ARRAY_UPDATE, 100 },
	{ { BPF_MAP_TYPE_HASH, 16, 512, 9 },            0, SPINE_WORK_HASH_UPDATE,  0 },
	{ { BPF_MAP_TYPE_HASH, 26, 1312, 9 },           0, SPINE_WORK_HASH_FIND,    40 },
	{ { BPF_MAP_TYPE_HASH, 26, 1312, 9 },           0, SPINE_WORK_ANY_FIND,     40 },
	{ { BPF_MAP_TYPE_LRU_HASH, 26, 1312, 9 },       0, SPINE_WORK_HASH_UPDATE,  140 },
	{ { BPF_MAP_TYPE_PERCPU_HASH, 4, 328, 9 },      0, SPINE_WORK_HASH_UPDATE,  100 },
	{ { BPF_MAP_TYPE_LRU_PERCPU_HASH, 4, 328, 9 },  0, SPINE_WORK_HASH_UPDATE,  100 },
	{ { BPF_MAP_TYPE_PERCPU_HASH, ~0u, ~0u, ~0u },  0, SPINE_WORK_HASH_UPDATE,  SPINE_SURCHARGE_MAX },
	{ { BPF_MAP_TYPE_LPM_TRIE, 8, 4, 1000 },        0, SPINE_WORK_TRIE_FIND,    0 },
	{ { BPF_MAP_TYPE_LPM_TRIE, 20, 4, 1000 },       0, SPINE_WORK_TRIE_FIND,    96 * 40 },
	{ { BPF_MAP_TYPE_LPM_TRIE, 20, 1312, 33 },      0, SPINE_WORK_TRIE_UPDATE,  140 },
	{ { BPF_MAP_TYPE_RINGBUF, 0, 0, 4096 },         0, SPINE_WORK_OUTPUT,       0 },
	{ { BPF_MAP_TYPE_RINGBUF, 0, 0, 4096 },         1, SPINE_WORK_OUTPUT,       448 },
	{ { BPF_MAP_TYPE_RINGBUF, 0, 0, 4096 },         1, SPINE_WORK_RESERVE,      0 },
};
/* clang-format on */

START_TEST(the_dearest_map_counts_once)
{
	const struct spine_map_shape small = { rows[_i].map.type, 8, 8, 1 };
	struct spine_surcharge surcharge = { .processors = 4, .reserves = rows[_i].reserves };

	spine_surcharge_add(&surcharge, &rows[_i].map);
	spine_surcharge_add(&surcharge, &rows[_i].map);
	spine_surcharge_add(&surcharge, &small);
	ck_assert_uint_eq(surcharge.of[rows[_i].work], rows[_i].instructions);
	ck_assert_uint_eq(surcharge.of[SPINE_WORK_FIXED], 0);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_loop_test(tc, the_dearest_map_counts_once, 0, sizeof(rows) / sizeof(rows[0]));
	return suite_run("spine_weight", tc);
}
