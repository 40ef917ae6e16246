/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Look-ups in the table of mail/value/version.h, and the active version. */
#ifndef PORCUPINED_MAIL_FEATURE_H
#define PORCUPINED_MAIL_FEATURE_H

#include <stddef.h>

#include "porcupined/mail/value/version.h"

struct mail;

struct feature {
	const char *name;
	unsigned version;
	const char *description;
};

extern const struct feature features[];
extern const size_t features_n;

/* The first release that supports the version, or "unknown" for a version of a later release than this one. */
const char *version_release(unsigned version);

/* Any thread; never waits. A feature may be used if this is at least its CLUSTER_VERSION_*. It never falls. */
unsigned mail_version(struct mail *mail);

#endif
