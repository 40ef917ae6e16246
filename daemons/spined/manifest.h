/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What an extension's object says of itself: PURE, from the records of its manifest, which a stranger has written. */
#ifndef SPINED_MANIFEST_H
#define SPINED_MANIFEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <linux/types.h>

#include "bpf/include/spine_manifest.h"
#include "daemons/spined/match.h"
#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/buffer.h"

struct manifest_import {
	uint32_t object; /* enum osnc_spine_object */
	uint32_t rights; /* enum osnc_spine_right */
	uint32_t handle;
	uint32_t endpoint; /* of one of its own */
	bool optional;     /* it may be left unbound */
	char name[SPINE_MANIFEST_NAME];
};

#define MANIFEST_MAP_NAME \
	14 /* letters in the name of a map that is lent: one of 15 may be another's, cut short by the kernel */

struct manifest_share {
	char map[OSNC_SPINE_NAME_MAX];
	uint32_t owner;
};

#define MANIFEST_NAME_RULE "an extension name must be 1 to 15 letters, digits, '-', '_' and '.'"

struct manifest {
	char name[OSNC_SPINE_NAME_MAX]; /* "": it gives itself none */
	uint32_t priority;
	uint32_t rate, burst; /* 0: the kernel's default */
	uint32_t tick;        /* milliseconds; 0: none given */
	uint32_t exports;     /* a bit for each handler of messages */
	struct match_list match;
	size_t shares;
	struct manifest_share share[OSNC_SPINE_SHARES_MAX];
	size_t imports;
	struct manifest_import import[SPINE_MANIFEST_MAX];
};

/* 0, or -EINVAL with error. */
int manifest_read(const struct spine_note *notes, size_t n, struct manifest *out, struct keel_buffer *error);

#endif
