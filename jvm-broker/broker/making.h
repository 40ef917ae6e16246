/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to jar.c, nested*.c and repack.c: an archive while it is processed. */
#ifndef JVM_BROKER_BROKER_MAKING_H
#define JVM_BROKER_BROKER_MAKING_H

#include "jvm-broker/archive/jar.h"
#include "jvm-broker/broker/jar.h"
#include "jvm-broker/broker/report.h"
#include "jvm-broker/change/entry.h"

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
	bool hides_data;            /* its deflate data ends early */
};

struct making {
	const struct jar_maker *maker;
	struct report *report; /* shared with nested archives */
	uint64_t *unpacked;    /* likewise: bytes that may still be unpacked */
	uint64_t *searchable;  /* likewise, for the search of entries that are not named like archives */
	unsigned depth;        /* 0 = outermost */
	bool is_in_zip;        /* at any depth */
	bool sign;
	bool embedded;   /* a ZIP in a file of another format, such as a self-extracting archive or a jmod */
	bool hides_data; /* one of its pieces does */
	struct archive archive;
	const struct archive_entry *entries; /* the archive's; shadowed ones are readable if they are to be verified */
	struct archive_manifest manifest;
	const uint8_t *old; /* the manifest's octets */
	size_t old_len;
	struct classpath classpath;
	bool has_classpath;
	struct piece *pieces; /* by entry */
	struct keel_arena arena;
};

enum nested_kind {
	NESTED_NAMED,   /* it has the suffix of an archive */
	NESTED_UNNAMED, /* only its content shows that it is one */
	NESTED_TAIL,    /* the ZIP that java finds in a container */
};

enum archive_reason making_open(struct making *m, const uint8_t *data, size_t len, bool may_be_embedded);
/* Describes why an archive cannot be opened. Returns -EBADMSG or -ENOMEM. */
int making_refuse(enum archive_reason reason, struct keel_buffer *error);
/* Processes an open archive. Appends and returns as jar_make, but failures of verification are only reported. */
int making_run(struct making *m, struct keel_buffer *out, struct keel_buffer *error);
/* Has an entry served with this content. Returns 0 or -errno. */
int piece_keep(const struct making *m, struct entry_hand *hand, const struct archive_entry *e,
	       const struct entry_content *content, struct piece *piece);
/* Is an entry to be processed as an archive for its content? If not, reports what that leaves unchecked. */
bool nested_is_wanted(const struct making *m, const struct archive_entry *e, const struct entry_content *content);
/* Processes an archive or container in m. Appends and returns as making_run, and 0 if it sets *unopened. */
int nested_verify(const struct making *m, const struct archive_entry *e, const struct entry_content *content,
		  enum nested_kind kind, enum archive_reason *unopened, struct keel_buffer *out,
		  struct keel_buffer *error);
/* Verifies a container as m, which is not open. Returns 0, with any failures in the report, or -errno. */
int nested_container_run(const struct making *m, const uint8_t *data, size_t len);
/* Processes the pieces that are NESTED. Returns as making_run. */
int nested_process_all(struct making *m, struct keel_buffer *error);
/* Appends the rewritten archive; nothing if it is neither changed nor to be signed. Returns 0 or -errno. */
int repack_write(struct making *m, struct keel_buffer *out);

#endif
