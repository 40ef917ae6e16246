/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to jar.c and repack.c: an archive while it is processed. */
#ifndef JVM_BROKER_BROKER_MAKING_H
#define JVM_BROKER_BROKER_MAKING_H

#include "jvm-broker/archive/jar.h"
#include "jvm-broker/broker/jar.h"
#include "jvm-broker/broker/report.h"

/* What becomes of an entry */
struct piece {
	enum { GONE, COPIED, PACKED } fate;
	struct archive_entry entry; /* of PACKED */
	void *octets;               /* owned: what it holds then */
	uint8_t digest[DIGEST_SHA256_LEN];
	/* what there is to report */
	enum { QUIET, SIGNATURE, CLASS, REFUSED, NESTED } event;
	struct change change;       /* of CLASS */
	bool newer;                 /* of CLASS */
	char *certifier;            /* owned: the name of the class, if its package needs the embedded certifier */
	enum archive_reason reason; /* of REFUSED */
};

struct making {
	const struct jar_maker *maker;
	struct report *report; /* shared with nested archives */
	uint64_t *unpacked;    /* likewise: bytes that may still be unpacked */
	unsigned depth;        /* 0 = outermost */
	bool sign;
	struct archive archive;
	struct archive_manifest manifest;
	const uint8_t *old; /* the manifest's octets */
	size_t old_len;
	struct classpath classpath;
	bool has_classpath;
	struct piece *pieces; /* by entry */
	struct keel_arena arena;
};

/* Appends the rewritten archive; nothing if it is neither changed nor to be signed. Returns 0 or -errno. */
int repack_write(struct making *m, struct keel_buffer *out);

#endif
