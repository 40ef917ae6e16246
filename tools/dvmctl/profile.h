/* SPDX-License-Identifier: GPL-2.0-or-later */
/* By whose rules a class is judged, up to which version, and among which others: --profile, --release and --class-path. */
#ifndef DVMCTL_PROFILE_H
#define DVMCTL_PROFILE_H

#include "jvm-broker/change/classpath.h"
#include "jvm-broker/discharge/discharge.h"
#include "tools/dvmctl/command.h"

#define PROFILE_RELEASE 17

struct profile {
	struct verify_options options;
	bool discharges; /* there is a class path; else obligations are left open */
	struct classpath classpath;
};

/* For one class */
struct profile_rules {
	struct verify_options options;
	bool discharges;
};

/* The target Java release: --release, else that of the JDK in --class-path, else 17. 0, or -EINVAL after a message. */
int profile_release(const struct given *given, unsigned *release);
/* Fills a zeroed *out; the operands stand behind the class path. EXIT_DONE, or the status to end with: the reason was told on stderr. */
int profile_open(const struct given *given, char **operands, int n, struct profile *out);
void profile_free(struct profile *profile);

/*
 * The profile for a class below META-INF/versions/RELEASE, or with 0 for any other. If the target JVM is too old to load
 * the class, neither that JVM's version nor its JDK applies.
 */
struct profile_rules profile_select(const struct profile *profile, unsigned release, const struct classfile *c);
/* discharge_class() by these rules, on any thread. *scratch: the thread's own, NULL at first; it lives as long as the profile. */
enum verify_reason profile_judge(struct profile *profile, const struct profile_rules *rules,
				 struct universe_scratch **scratch, const struct classfile *c, struct keel_arena *arena,
				 struct discharge_result *out);

/* Is there a virtual machine whose verdicts on classes of this version ours were held against? What is refused for its version was not judged. */
static inline bool profile_is_confirmed(const struct classfile *c, const struct discharge_result *r)
{
	return c->major <= VERIFY_CONFIRMED || (r->n && r->failures[0].axiom == VERIFY_AXIOM_VERSION_MAJOR);
}

#endif
