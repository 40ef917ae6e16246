// SPDX-License-Identifier: GPL-2.0-or-later
/* The simulator's command line. Without arguments it is the test that tests/run starts. */
#include <getopt.h>

#include "tests/sim/sim.h"

#define SEEDS_PLAIN 300 /* one seed in a hundred has installs_at_start */
#define SEEDS_PLAIN_SHARDS 150
#define SEEDS_LONG 10000
#define SEEDS_LONG_SHARDS 2000 /* with sanitizers, more would approach the time limit */
#define SEEDS_REPLAYED 5

static const char usage[] =
	"usage: cluster_sim [[--shards | --damage] --seeds FIRST[-LAST] | --script NAME] [--without RULE] [--trace]\n"
	"\n"
	"Without --seeds and --script, runs every script and a fixed set of seeds.\n"
	"  --seeds FIRST[-LAST]  run the random scenario for these seeds\n"
	"  --shards              run each replica of that scenario inside a shard\n"
	"  --damage              damage journals in that scenario\n"
	"  --script NAME         run one fixed scenario\n"
	"  --without RULE        disable one rule of the Raft driver\n"
	"  --trace               print every message, fault and applied entry\n";

static struct sim sim;
static struct sim_counters totals;
static uint32_t digest;
static bool tracing, shards, damage;

static bool scenario_run(void (*run)(struct sim *), uint64_t seed)
{
	sim_init(&sim, seed, tracing);
	run(&sim);
	sim_exit(&sim);
	return sim_ok(&sim);
}

static bool seed_run(uint64_t seed)
{
	if (damage)
		return scenario_run(chaos_run_damage, seed);
	return scenario_run(shards ? chaos_run_shards : chaos_run, seed);
}

static const char *shards_option(void)
{
	if (damage)
		return "--damage ";
	return shards ? "--shards " : "";
}

static unsigned seeds_run(uint64_t first, uint64_t last)
{
	unsigned failed = 0;

	totals = (struct sim_counters){ 0 };
	digest = 0;
	for (uint64_t seed = first; seed <= last; seed++) {
		if (!seed_run(seed)) {
			printf("FAIL: %s--seeds %" PRIu64 ": %s\n", shards_option(), seed, sim.violation);
			failed++;
		}
		digest = digest * 31 + sim.digest;
#define X(name) totals.name += sim.counters.name;
		SIM_COUNTERS(X)
		SIM_SHARD_COUNTERS(X)
		SIM_DAMAGE_COUNTERS(X)
#undef X
	}
	printf("%s--seeds %" PRIu64 "-%" PRIu64 ": %u failed; digest %08x", shards_option(), first, last, failed,
	       digest);
#define X(name) printf("; " #name " %" PRIu64, totals.name);
	SIM_COUNTERS(X)
	if (shards) {
		SIM_SHARD_COUNTERS(X)
	}
	if (damage) {
		SIM_DAMAGE_COUNTERS(X)
	}
#undef X
	putchar('\n');
	return failed;
}

static unsigned script_run(const struct sim_script *script)
{
	if (scenario_run(script->run, 1))
		return 0;
	printf("FAIL: --script %s: %s\n", script->name, sim.violation);
	return 1;
}

static unsigned script_run_without_rule(const struct sim_script *script)
{
	bool expected;

	bypassed_rule = script->name;
	scenario_run(script->run, 1);
	bypassed_rule = NULL;
	expected = strstr(sim.violation, script->violation) != NULL;
	printf("%s--script %s --without %s: %s\n",
	       expected ? "fails as expected: " : "FAIL: wrong outcome: ", script->name, script->name,
	       sim_ok(&sim) ? "passes" : sim.violation);
	return !expected;
}

static unsigned replay_check(uint64_t seed)
{
	uint32_t first;

	seed_run(seed);
	first = sim.digest;
	seed_run(seed);
	if (sim.digest == first)
		return 0;
	printf("FAIL: %s--seeds %" PRIu64 " does not replay\n", shards_option(), seed);
	return 1;
}

static unsigned coverage_check(const char *name, uint64_t count)
{
	if (!count)
		printf("FAIL: the seeds produced no %s\n", name);
	return !count;
}

static unsigned suite_run_seeds(void)
{
	const char *long_run = getenv("OSNC_LONG");
	const uint64_t seeds_plain = shards || damage ? SEEDS_PLAIN_SHARDS : SEEDS_PLAIN;
	const uint64_t seeds_long = shards || damage ? SEEDS_LONG_SHARDS : SEEDS_LONG;
	unsigned failed = 0;

	for (uint64_t seed = 1; seed <= SEEDS_REPLAYED; seed++)
		failed += replay_check(seed);
	failed += seeds_run(1, long_run && strcmp(long_run, "1") == 0 ? seeds_long : seeds_plain);
#define X(name) failed += coverage_check(#name, totals.name);
	if (damage) {
		SIM_DAMAGE_COUNTERS(X)
	} else {
		SIM_COUNTERS(X)
	}
	if (shards) {
		SIM_SHARD_COUNTERS(X)
	}
#undef X
	return failed;
}

static unsigned suite_run(void)
{
	unsigned failed = 0;

	for (const struct sim_script *script = sim_scripts; script->name; script++) {
		failed += script_run(script);
		if (script->violation)
			failed += script_run_without_rule(script);
	}
	shards = false;
	failed += suite_run_seeds();
	shards = true;
	failed += suite_run_seeds();
	shards = false;
	damage = true;
	return failed + suite_run_seeds();
}

/* With 'rule', only the scripts that are named after a rule. Ends the program if there is none. */
static const struct sim_script *script_find(const char *name, bool rule)
{
	const struct sim_script *script;

	for (script = sim_scripts; script->name; script++) {
		if (strcmp(script->name, name) == 0 && (!rule || script->violation))
			return script;
	}
	fprintf(stderr, "cluster_sim: unknown %s '%s'; choose from:", rule ? "rule" : "script", name);
	for (script = sim_scripts; script->name; script++) {
		if (!rule || script->violation)
			fprintf(stderr, " %s", script->name);
	}
	fputc('\n', stderr);
	exit(2);
}

static bool range_parse(const char *text, uint64_t *first, uint64_t *last)
{
	char *end;

	*first = *last = strtoull(text, &end, 10);
	if (end != text && *end == '-')
		*last = strtoull(end + 1, &end, 10);
	return end != text && !*end && *first <= *last && *last < UINT64_MAX;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "seeds", required_argument, NULL, 's' },   { "script", required_argument, NULL, 'c' },
		{ "without", required_argument, NULL, 'w' }, { "trace", no_argument, NULL, 't' },
		{ "help", no_argument, NULL, 'h' },          { "shards", no_argument, NULL, 'S' },
		{ "damage", no_argument, NULL, 'D' },        { NULL },
	};
	const struct sim_script *script = NULL;
	uint64_t first = 1, last = 0;
	bool valid = true;
	int option;

	setvbuf(stdout, NULL, _IOLBF, 0);
	while (valid && (option = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (option == 'h')
			return fputs(usage, stdout) < 0;
		if (option == 'c')
			script = script_find(optarg, false);
		else if (option == 'w')
			bypassed_rule = script_find(optarg, true)->name;
		else if (option == 'S')
			shards = true;
		else if (option == 'D')
			damage = true;
		else if (option == 't')
			tracing = true;
		else
			valid = option == 's' && range_parse(optarg, &first, &last);
	}
	if (!valid || (shards && damage) || optind < argc || (bypassed_rule && !script && first > last)) {
		fputs(usage, stderr);
		return 2;
	}
	if (script)
		return script_run(script) != 0;
	return (first <= last ? seeds_run(first, last) : suite_run()) != 0;
}
