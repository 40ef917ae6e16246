// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvmctl/profile.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "tools/dvmctl/progress.h"
#include "tools/lib/keel/cleanup.h"

static const char *const names[] = {
	[VERIFY_PROFILE_HOTSPOT17] = "hotspot17",
	[VERIFY_PROFILE_JVMS] = "jvms",
};

int profile_release(const struct given *given, unsigned *release)
{
	if (given->release > VERIFY_RELEASE_MAX) {
		fprintf(stderr, "dvmctl: --release %" PRIu64 ": unsupported Java release; use 1 to %d\n",
			given->release, VERIFY_RELEASE_MAX);
		return -EINVAL;
	}
	*release = (unsigned)given->release;
	if (!*release && given->class_path)
		*release = classpath_release(given->class_path);
	if (!*release)
		*release = PROFILE_RELEASE;
	return 0;
}

static int read_options(const struct given *given, struct verify_options *out)
{
	struct verify_options options = { 0 };
	size_t at = VERIFY_PROFILE_HOTSPOT17;

	if (profile_release(given, &options.release))
		return -EINVAL;
	if (given->profile)
		for (at = 0; at < KEEL_COUNT(names) && strcmp(names[at], given->profile);)
			at++;
	if (at == KEEL_COUNT(names)) {
		fprintf(stderr, "dvmctl: invalid --profile %s: use hotspot17 or jvms\n", given->profile);
		return -EINVAL;
	}
	options.profile = (enum verify_profile)at;
	*out = options;
	return 0;
}

int profile_open(const struct given *given, char **operands, int n, struct profile *out)
{
	if (read_options(given, &out->options))
		return EXIT_USAGE;
	if (given->class_path &&
	    classpath_open(given->class_path, out->options.release, operands, n, progress_complain, &out->classpath))
		return EXIT_UNREAD;
	out->discharges = given->class_path;
	return EXIT_DONE;
}

void profile_free(struct profile *profile)
{
	if (profile->discharges)
		classpath_free(&profile->classpath);
}

struct profile_rules profile_select(const struct profile *profile, unsigned release, const struct classfile *c)
{
	struct profile_rules rules = { .options = profile->options, .discharges = profile->discharges };

	if (release > profile->options.release) {
		rules.options.release = verify_release_newer(c);
		rules.discharges = false;
	}
	return rules;
}

enum verify_reason profile_judge(struct profile *profile, const struct profile_rules *rules,
				 struct universe_scratch **scratch, const struct classfile *c, struct keel_arena *arena,
				 struct discharge_result *out)
{
	if (!rules->discharges)
		return discharge_class(c, &rules->options, NULL, NULL, arena, out);
	if (!*scratch)
		*scratch = classpath_scratch(&profile->classpath);
	if (!*scratch)
		return VERIFY_REASON_MEMORY;
	return discharge_class(c, &rules->options, &profile->classpath.universe, *scratch, arena, out);
}
