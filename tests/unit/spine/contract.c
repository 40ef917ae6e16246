// SPDX-License-Identifier: GPL-2.0-or-later
/* The contract over written texts: every refusal by its reason and its instruction, and the longest path against a walk over all paths. */
#include "kmod/spine/core/contract.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "tests/unit/spine/program.h"

#define SIZE(array) (sizeof(array) / sizeof((array)[0]))
#define LOOKUP 100
#define RAW_REDIRECT 200
#define TIMER 300
#define SEND (-40)

static const struct spine_callee callees[] = {
	{ LOOKUP, 0, SPINE_REFUSAL_NONE, 20 },
	{ RAW_REDIRECT, 0, SPINE_REFUSAL_REDIRECT, 0 },
	{ TIMER, 0, SPINE_REFUSAL_CALLBACK, 0 },
	{ SEND, 1, SPINE_REFUSAL_NONE, 50 },
};

static struct spine_finding scan(const struct bpf_insn *insn, uint32_t count, const uint32_t *start, uint32_t functions)
{
	static uint32_t scratch[2 * SPINE_TEXT_MAX];
	static const uint32_t whole[] = { 0 };
	const struct spine_text text = { insn,          count, start ? start : whole, start ? functions : 1, callees,
					 SIZE(callees), 100000 };
	struct spine_finding finding;

	ck_assert_int_eq(spine_contract_scan(&text, scratch, &finding), finding.refusal == SPINE_REFUSAL_NONE);
	return finding;
}

#define TEXT_MAX 12
#define PER_CPU_LOAD(size) INSN(BPF_ALU64 | BPF_MOV | BPF_X, 0, 0, -1, 0), INSN(BPF_LDX | BPF_MEM | (size), 0, 0, 0, 0)

/* refusal, at, cost if there is none */
static const struct {
	struct bpf_insn insn[TEXT_MAX];
	uint32_t count, start[4], functions;
	uint32_t refusal, at, cost;
} rows[] = {
	{ { MOVE(0, 2), END }, 2, { 0 }, 1, SPINE_REFUSAL_NONE, 0, 2 },
	{ { GO_IF(1), ADD(0, 1), ADD(0, 2), END }, 4, { 0 }, 1, SPINE_REFUSAL_NONE, 0, 4 },
	{ { GO_IF(2), CALL_HELPER(LOOKUP), END, MOVE(0, 1), END }, 5, { 0 }, 1, SPINE_REFUSAL_NONE, 0, 1 + 21 + 1 },
	{ { WIDE_1(1, 5), WIDE_2, CALL_HELPER(LOOKUP), CALL_KFUNC(SEND), END },
	  5,
	  { 0 },
	  1,
	  SPINE_REFUSAL_NONE,
	  0,
	  1 + 21 + 51 + 1 },
	{ { GO_FAR(1), MOVE(0, 1), END }, 3, { 0 }, 1, SPINE_REFUSAL_NONE, 0, 2 },
	/* inlined by the kernel: the CPU number, the current task */
	{ { PER_CPU_LOAD(BPF_W), END }, 3, { 0 }, 1, SPINE_REFUSAL_NONE, 0, 3 },
	{ { PER_CPU_LOAD(BPF_DW), END }, 3, { 0 }, 1, SPINE_REFUSAL_HELPER, 0, 0 },
	{ { INSN(BPF_STX | BPF_ATOMIC | BPF_DW, 1, 2, 0, BPF_ADD), END },
	  2,
	  { 0 },
	  1,
	  SPINE_REFUSAL_NONE,
	  0,
	  SPINE_WEIGHT_ATOMIC + 1 },
	/* functions: each call costs what the called costs at most; one behind, one in front of its caller */
	{ { CALL_FUNCTION(2), CALL_FUNCTION(2), END, MOVE(0, 1), END, CALL_FUNCTION(1), MOVE(0, 0), END },
	  8,
	  { 0, 3, 5 },
	  3,
	  SPINE_REFUSAL_NONE,
	  0,
	  2 * (1 + (1 + 2) + 2) + 1 },
	{ { MOVE(0, 2), GO(0), END }, 3, { 0 }, 1, SPINE_REFUSAL_NONE, 0, 3 },
	/* a way back that is no circle: a compiler's block of its own */
	{ { GO(2), MOVE(0, 1), END, GO(-3), END }, 5, { 0 }, 1, SPINE_REFUSAL_NONE, 0, 4 },
	{ { GO_IF(2), MOVE(0, 1), END, ADD(0, 1), ADD(0, 1), GO_IF(-5), END },
	  7,
	  { 0 },
	  1,
	  SPINE_REFUSAL_NONE,
	  0,
	  1 + 3 + 2 },
	/* shape */
	{ { END }, 0, { 0 }, 1, SPINE_REFUSAL_EMPTY, 0, 0 },
	{ { END, END }, 2, { 0, 0 }, 2, SPINE_REFUSAL_EMPTY, 0, 0 },
	{ { END, END }, 2, { 1 }, 1, SPINE_REFUSAL_SHAPE, 0, 0 },
	{ { END, END }, 2, { 0, 2 }, 2, SPINE_REFUSAL_SHAPE, 2, 0 },
	{ { END, WIDE_1(1, 1) }, 2, { 0 }, 1, SPINE_REFUSAL_SHAPE, 1, 0 },
	{ { WIDE_1(1, 1), END }, 2, { 0 }, 1, SPINE_REFUSAL_SHAPE, 0, 0 },
	{ { END, WIDE_1(1, 1), WIDE_2, END }, 4, { 0, 2 }, 2, SPINE_REFUSAL_SHAPE, 1, 0 },
	{ { MOVE(0, 2) }, 1, { 0 }, 1, SPINE_REFUSAL_FALLS_OFF, 0, 0 },
	{ { MOVE(0, 2), CALL_HELPER(LOOKUP) }, 2, { 0 }, 1, SPINE_REFUSAL_FALLS_OFF, 1, 0 },
	{ { GO_IF(0) }, 1, { 0 }, 1, SPINE_REFUSAL_JUMP, 0, 0 },
	/* instructions */
	{ { INSN(BPF_LD | BPF_ABS | BPF_W, 0, 0, 0, 0), END }, 2, { 0 }, 1, SPINE_REFUSAL_OPCODE, 0, 0 },
	{ { MOVE(0, 1), INSN(0xff, 0, 0, 0, 0), END }, 3, { 0 }, 1, SPINE_REFUSAL_OPCODE, 1, 0 },
	{ { INSN(BPF_LDX | 0x20 | BPF_W, 0, 1, 0, 0), END }, 2, { 0 }, 1, SPINE_REFUSAL_OPCODE, 0, 0 }, /* may fault */
	{ { INSN(BPF_ALU64 | BPF_MOV | BPF_X, 0, 1, 1, 0), END },
	  2,
	  { 0 },
	  1,
	  SPINE_REFUSAL_OPCODE,
	  0,
	  0 }, /* an arena's address */
	{ { INSN(BPF_STX | BPF_ATOMIC | BPF_B, 1, 2, 0, BPF_ADD), END }, 2, { 0 }, 1, SPINE_REFUSAL_OPCODE, 0, 0 },
	{ { INSN(BPF_STX | BPF_ATOMIC | BPF_W, 1, 2, 0, 0x77), END }, 2, { 0 }, 1, SPINE_REFUSAL_OPCODE, 0, 0 },
	{ { INSN(BPF_JMP | 0xe0, 0, 0, 0, 0), END }, 2, { 0 }, 1, SPINE_REFUSAL_OPCODE, 0, 0 }, /* may_goto */
	{ { INSN(BPF_JMP | BPF_CALL | BPF_X, 0, 0, 0, 0), END }, 2, { 0 }, 1, SPINE_REFUSAL_OPCODE, 0, 0 },
	{ { INSN(BPF_JMP | BPF_CALL, 0, 3, 0, LOOKUP), END }, 2, { 0 }, 1, SPINE_REFUSAL_OPCODE, 0, 0 },
	{ { INSN(BPF_LD | BPF_IMM | BPF_DW, 1, 1, 0, 0), WIDE_2, END }, 3, { 0 }, 1, SPINE_REFUSAL_OPCODE, 0, 0 },
	{ { INSN(BPF_LD | BPF_IMM | BPF_DW, 1, BPF_PSEUDO_FUNC, 0, 0), WIDE_2, END },
	  3,
	  { 0 },
	  1,
	  SPINE_REFUSAL_CALLBACK,
	  0,
	  0 },
	{ { MOVE(0, 1), INSN(BPF_JMP | 0xf0, 0, 0, 0, 0), END }, 3, { 0 }, 1, SPINE_REFUSAL_TAIL_CALL, 1, 0 },
	/* jumps */
	{ { MOVE(0, 1), GO_IF(-2), END }, 3, { 0 }, 1, SPINE_REFUSAL_LOOP, 1, 0 },
	{ { MOVE(0, 1), GO(-1), END }, 3, { 0 }, 1, SPINE_REFUSAL_LOOP, 1, 0 },
	{ { MOVE(0, 1), GO_FAR(-2), END }, 3, { 0 }, 1, SPINE_REFUSAL_LOOP, 1, 0 },
	{ { GO_IF(5), END }, 2, { 0 }, 1, SPINE_REFUSAL_JUMP, 0, 0 },
	{ { GO_IF(1), WIDE_1(1, 1), WIDE_2, END }, 4, { 0 }, 1, SPINE_REFUSAL_JUMP, 0, 0 },
	{ { GO_IF(1), END, END }, 3, { 0, 2 }, 2, SPINE_REFUSAL_JUMP, 0, 0 },
	{ { END, GO(-2), END }, 3, { 0, 1 }, 2, SPINE_REFUSAL_JUMP, 1, 0 },
	{ { GO_FAR(0x7fffffff), END }, 2, { 0 }, 1, SPINE_REFUSAL_JUMP, 0, 0 },
	/* calls */
	{ { CALL_HELPER(LOOKUP + 1), END }, 2, { 0 }, 1, SPINE_REFUSAL_HELPER, 0, 0 },
	{ { CALL_HELPER(SEND), END },
	  2,
	  { 0 },
	  1,
	  SPINE_REFUSAL_HELPER,
	  0,
	  0 }, /* a kernel function's number is none of a helper */
	{ { CALL_KFUNC(LOOKUP), END }, 2, { 0 }, 1, SPINE_REFUSAL_KFUNC, 0, 0 },
	{ { MOVE(1, 1), CALL_HELPER(RAW_REDIRECT), END }, 3, { 0 }, 1, SPINE_REFUSAL_REDIRECT, 1, 0 },
	{ { CALL_HELPER(TIMER), END }, 2, { 0 }, 1, SPINE_REFUSAL_CALLBACK, 0, 0 },
	{ { CALL_FUNCTION(1), END }, 2, { 0 }, 1, SPINE_REFUSAL_CALLEE, 0, 0 },
	{ { CALL_FUNCTION(-1), END }, 2, { 0 }, 1, SPINE_REFUSAL_CALLEE, 0, 0 },
	{ { CALL_FUNCTION(0), END }, 2, { 0 }, 1, SPINE_REFUSAL_RECURSION, 0, 0 },
	{ { CALL_FUNCTION(1), END, CALL_FUNCTION(2), END, CALL_FUNCTION(1), END },
	  6,
	  { 0, 2, 4 },
	  3,
	  SPINE_REFUSAL_RECURSION,
	  4,
	  0 },
	/* a part that nobody reaches is judged like any other */
	{ { MOVE(0, 1), END, CALL_HELPER(RAW_REDIRECT), END }, 4, { 0, 2 }, 2, SPINE_REFUSAL_REDIRECT, 2, 0 },
	{ { MOVE(0, 1), END, MOVE(0, 1), GO(-2) }, 4, { 0, 2 }, 2, SPINE_REFUSAL_LOOP, 3, 0 },
};

START_TEST(texts)
{
	const struct spine_finding finding = scan(rows[_i].insn, rows[_i].count, rows[_i].start, rows[_i].functions);

	ck_assert_msg(finding.refusal == rows[_i].refusal, "row %d: %s at %u", _i, spine_refusal_word(finding.refusal),
		      finding.at);
	ck_assert_msg(finding.at == rows[_i].at, "row %d: at %u", _i, finding.at);
	ck_assert_msg(finding.cost == rows[_i].cost, "row %d: cost %u", _i, finding.cost);
}
END_TEST

/* 200 calls of a function of 600: what the verifier counts once. Then calls of calls, whose product would not fit into 32 bits. */
START_TEST(calls_are_counted_as_often_as_they_run)
{
	static struct bpf_insn insn[201 + 600];
	static struct bpf_insn tower[SPINE_FUNCTIONS_MAX * 11];
	uint32_t start[SPINE_FUNCTIONS_MAX] = { 0, 201 }, i, n;
	struct spine_finding finding;

	for (i = 0; i < 200; i++)
		insn[i] = CALL_FUNCTION(1);
	insn[200] = insn[800] = END;
	for (i = 201; i < 800; i++)
		insn[i] = MOVE(0, 1);
	finding = scan(insn, 801, start, 2);
	ck_assert_uint_eq(finding.refusal, SPINE_REFUSAL_COST);
	ck_assert_uint_eq(finding.cost, 200 * 601 + 1);
	for (n = 0; n < SPINE_FUNCTIONS_MAX; n++) {
		start[n] = n * 11;
		for (i = 0; i < 10; i++)
			tower[n * 11 + i] = n + 1 < SPINE_FUNCTIONS_MAX ? CALL_FUNCTION((int)n + 1) : MOVE(0, 1);
		tower[n * 11 + 10] = END;
	}
	finding = scan(tower, SIZE(tower), start, SPINE_FUNCTIONS_MAX);
	ck_assert_uint_eq(finding.refusal, SPINE_REFUSAL_COST);
	ck_assert_uint_gt(finding.cost, 0xfffffff0u);
}
END_TEST

/* ---- random texts that are right by construction ------------------------------------------------------------------------------ */

static uint64_t state = 1;

static uint32_t draw(uint32_t below)
{
	state = state * 6364136223846793005ull + 1442695040888963407ull;
	return (uint32_t)((state >> 33) % below);
}

/* Fills @insn; the functions call only later ones. */
static void make(struct bpf_insn *insn, const uint32_t *start, uint32_t functions, uint32_t count)
{
	uint32_t f, at, end;

	for (f = 0; f < functions; f++) {
		end = f + 1 < functions ? start[f + 1] : count;
		for (at = start[f]; at < end - 1; at++) {
			const int16_t ahead = (int16_t)draw(end - 1 - at);

			switch (draw(8)) {
			case 0:
			case 1:
				insn[at] = GO_IF(ahead);
				break;
			case 2:
				insn[at] = GO(ahead);
				break;
			case 3:
				insn[at] = CALL_HELPER(LOOKUP);
				break;
			case 4:
				if (f + 1 < functions) {
					insn[at] = CALL_FUNCTION((int)(f + 1 + draw(functions - f - 1)));
					break;
				}
				/* fall through */
			default:
				insn[at] = ADD(0, 1);
			}
		}
		insn[end - 1] = END;
	}
}

/* The slow twin: every path is gone. */
static uint32_t longest(const struct bpf_insn *insn, const uint32_t *start, uint32_t at)
{
	uint32_t other, own = 1;

	if (insn[at].code == (BPF_JMP | BPF_EXIT))
		return 1;
	if (insn[at].code == (BPF_JMP | BPF_JA))
		return 1 + longest(insn, start, at + 1 + (uint32_t)insn[at].off);
	if (insn[at].code == (BPF_JMP | BPF_CALL))
		own += insn[at].src_reg ? longest(insn, start, start[insn[at].imm]) : 20;
	other = insn[at].code == (BPF_JMP | BPF_JEQ) ? longest(insn, start, at + 1 + (uint32_t)insn[at].off) : 0;
	at = longest(insn, start, at + 1);
	return own + (other > at ? other : at);
}

/* The same instructions at other places, each followed by a jump to its successor: ways back everywhere, and no circle. */
static void shuffle(const struct bpf_insn *from, uint32_t count, struct bpf_insn *to)
{
	uint32_t place[64], i;

	for (i = 0; i < count; i++)
		place[i] = i;
	for (i = count - 1; i > 1; i--) {
		const uint32_t other = 1 + draw(i), kept = place[i];

		place[i] = place[other];
		place[other] = kept;
	}
	for (i = 0; i < count; i++) {
		const int at = 2 * (int)place[i];

		to[at] = from[i];
		if (from[i].code == (BPF_JMP | BPF_JA) || from[i].code == (BPF_JMP | BPF_JEQ))
			to[at].off = (int16_t)(2 * (int)place[i + 1 + (uint32_t)from[i].off] - at - 1);
		to[at + 1] = i + 1 < count ? GO((int16_t)(2 * (int)place[i + 1] - at - 2)) : END;
	}
}

START_TEST(ways_back_are_no_loops)
{
	static const uint32_t start[] = { 0 };
	struct bpf_insn insn[16], shuffled[32];
	struct spine_finding finding;
	uint32_t round;

	for (round = 0; round < 2000; round++) {
		const uint32_t count = 3 + draw(13);

		make(insn, start, 1, count);
		shuffle(insn, count, shuffled);
		finding = scan(shuffled, 2 * count, NULL, 0);
		ck_assert_msg(!finding.refusal, "%s at %u", spine_refusal_word(finding.refusal), finding.at);
		ck_assert_uint_eq(finding.cost, longest(shuffled, start, 0));
	}
}
END_TEST

START_TEST(the_longest_path_is_that_of_all_paths)
{
	struct bpf_insn insn[48];
	uint32_t start[4], round;
	struct spine_finding finding;

	for (round = 0; round < 500; round++) {
		const uint32_t functions = 1 + draw(4), each = 4 + draw(9);
		uint32_t i;

		for (i = 0; i < functions; i++)
			start[i] = i * each;
		make(insn, start, functions, functions * each);
		finding = scan(insn, functions * each, start, functions);
		ck_assert_uint_eq(finding.refusal == SPINE_REFUSAL_NONE || finding.refusal == SPINE_REFUSAL_COST, 1);
		ck_assert_uint_eq(finding.cost, longest(insn, start, 0));
	}
}
END_TEST

START_TEST(a_text_has_a_limit)
{
	struct bpf_insn *insn = calloc(1000000, sizeof(*insn));
	uint32_t start[SPINE_FUNCTIONS_MAX + 1], i;

	for (i = 0; i < 1000000; i++)
		insn[i] = MOVE(0, 1);
	insn[SPINE_TEXT_MAX - 1] = END;
	ck_assert_uint_eq(scan(insn, 1000000, NULL, 0).refusal, SPINE_REFUSAL_TOO_LONG);
	ck_assert_uint_eq(scan(insn, SPINE_TEXT_MAX + 1, NULL, 0).refusal, SPINE_REFUSAL_TOO_LONG);
	ck_assert_uint_eq(scan(insn, SPINE_TEXT_MAX, NULL, 0).cost, SPINE_TEXT_MAX);
	for (i = 0; i <= SPINE_FUNCTIONS_MAX; i++) {
		insn[i] = END;
		start[i] = i;
	}
	ck_assert_uint_eq(scan(insn, SPINE_FUNCTIONS_MAX + 1, start, SPINE_FUNCTIONS_MAX + 1).refusal,
			  SPINE_REFUSAL_TOO_LONG);
	ck_assert_uint_eq(scan(insn, SPINE_FUNCTIONS_MAX, start, SPINE_FUNCTIONS_MAX).refusal, SPINE_REFUSAL_NONE);
	free(insn);
}
END_TEST

/* The worst there is of 4,000 instructions: a jump and a call everywhere. 20 ms are allowed; processor time, as the machine may be busy. */
START_TEST(work_is_linear)
{
	static struct bpf_insn insn[4000];
	const clock_t begin = clock();
	uint32_t i, round;

	for (i = 0; i < 3999; i++)
		insn[i] = i % 2 ? CALL_HELPER(LOOKUP) : GO_IF((int16_t)(3998 - i));
	insn[3999] = END;
	for (round = 0; round < 10; round++)
		ck_assert_uint_eq(scan(insn, 4000, NULL, 0).refusal, SPINE_REFUSAL_NONE);
	ck_assert_msg(clock() - begin < 10 * CLOCKS_PER_SEC / 50, "%ld us", (long)(clock() - begin));
}
END_TEST

START_TEST(maps_and_words)
{
	uint32_t i, j;

	ck_assert_int_eq(spine_contract_map(BPF_MAP_TYPE_HASH, 0), SPINE_REFUSAL_NONE);
	ck_assert_int_eq(spine_contract_map(BPF_MAP_TYPE_RINGBUF, 0), SPINE_REFUSAL_NONE);
	ck_assert_int_eq(spine_contract_map(BPF_MAP_TYPE_PROG_ARRAY, 0), SPINE_REFUSAL_MAP_TYPE);
	ck_assert_int_eq(spine_contract_map(BPF_MAP_TYPE_DEVMAP, 0), SPINE_REFUSAL_MAP_TYPE);
	ck_assert_int_eq(spine_contract_map(BPF_MAP_TYPE_XSKMAP, 0), SPINE_REFUSAL_MAP_TYPE);
	ck_assert_int_eq(spine_contract_map(BPF_MAP_TYPE_ARRAY_OF_MAPS, 0), SPINE_REFUSAL_MAP_TYPE);
	ck_assert_int_eq(spine_contract_map(BPF_MAP_TYPE_HASH, BPF_F_ZERO_SEED), SPINE_REFUSAL_MAP_SEED);
	ck_assert_int_eq(spine_contract_map(9999, 0), SPINE_REFUSAL_MAP_TYPE);
	for (i = 0; i < SPINE_REFUSAL_COUNT; i++) {
		ck_assert_ptr_nonnull(spine_refusal_text(i));
		for (j = 0; j < i; j++)
			ck_assert_str_ne(spine_refusal_word(i), spine_refusal_word(j));
	}
	ck_assert_ptr_null(spine_refusal_word(SPINE_REFUSAL_COUNT));
	ck_assert_ptr_null(spine_refusal_text(SPINE_REFUSAL_COUNT));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("spine_contract");
	TCase *tests = tcase_create("contract");
	SRunner *runner = srunner_create(suite);
	const char *seed = getenv("OSNC_SEED");
	int failed;

	state = seed ? strtoull(seed, NULL, 0) : (uint64_t)time(NULL);
	printf("OSNC_SEED=%llu\n", (unsigned long long)state);
	tcase_add_loop_test(tests, texts, 0, SIZE(rows));
	tcase_add_test(tests, calls_are_counted_as_often_as_they_run);
	tcase_add_test(tests, the_longest_path_is_that_of_all_paths);
	tcase_add_test(tests, ways_back_are_no_loops);
	tcase_add_test(tests, a_text_has_a_limit);
	tcase_add_test(tests, work_is_linear);
	tcase_add_test(tests, maps_and_words);
	suite_add_tcase(suite, tests);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
