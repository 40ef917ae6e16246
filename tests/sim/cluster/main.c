// SPDX-License-Identifier: GPL-2.0-or-later
/* The command line of the fault simulator with several shards. Without arguments it is the test of tests/run. */
#include <getopt.h>

#include "tests/sim/cluster/chaos.h"

#define SEEDS_PLAIN 40
#define SEEDS_LONG 2000 /* with sanitizers */

static const char usage[] = "usage: placement_sim [--seeds FIRST[-LAST]] [--trace]\n"
			    "\n"
			    "Without --seeds, runs a fixed set of seeds and checks what they cover.\n"
			    "  --seeds FIRST[-LAST]  run the random scenario for these seeds\n"
			    "  --trace               print every fault, election and change of the map\n";

static struct world_counters totals;
static bool tracing;

/* Returns whether the seed has passed. */
static bool seed_run(uint64_t seed, uint32_t *digest)
{
	struct world *world = chaos_run(seed, tracing);
	const bool passed = world_ok(world);

	if (!passed)
		printf("FAIL: --seeds %" PRIu64 ": %s\n", seed, world->violation);
	*digest = *digest * 31 + world->digest;
#define X(name) totals.name += world->counters.name;
	WORLD_COUNTERS(X)
#undef X
	world_free(world);
	return passed;
}

static unsigned seeds_run(uint64_t first, uint64_t last)
{
	unsigned failed = 0;
	uint32_t digest = 0;

	for (uint64_t seed = first; seed <= last; seed++)
		failed += !seed_run(seed, &digest);
	printf("--seeds %" PRIu64 "-%" PRIu64 ": %u failed; digest %08x", first, last, failed, digest);
#define X(name) printf("; " #name " %" PRIu64, totals.name);
	WORLD_COUNTERS(X)
#undef X
	putchar('\n');
	return failed;
}

static unsigned coverage_check(const char *name, uint64_t count)
{
	if (!count)
		printf("FAIL: the seeds produced no %s\n", name);
	return !count;
}

static unsigned suite_run(void)
{
	const char *long_run = getenv("OSNC_LONG");
	unsigned failed = seeds_run(1, long_run && !strcmp(long_run, "1") ? SEEDS_LONG : SEEDS_PLAIN);
	uint32_t first = 0, second = 0;

#define X(name) failed += coverage_check(#name, totals.name);
	WORLD_COUNTERS(X)
#undef X
	seed_run(1, &first);
	seed_run(1, &second);
	if (first != second)
		printf("FAIL: --seeds 1 does not replay\n");
	return failed + (first != second);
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
		{ "seeds", required_argument, NULL, 's' },
		{ "trace", no_argument, NULL, 't' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL },
	};
	uint64_t first = 1, last = 0;
	bool valid = true;
	int option;

	setvbuf(stdout, NULL, _IOLBF, 0);
	while (valid && (option = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (option == 'h')
			return fputs(usage, stdout) < 0;
		if (option == 't')
			tracing = true;
		else
			valid = option == 's' && range_parse(optarg, &first, &last);
	}
	if (!valid || optind < argc) {
		fputs(usage, stderr);
		return 2;
	}
	return (first <= last ? seeds_run(first, last) : suite_run()) != 0;
}
