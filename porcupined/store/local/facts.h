/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A fact is all that a shard knows of one name. Facts of several shards let one node resolve an address. */
#ifndef PORCUPINED_STORE_LOCAL_FACTS_H
#define PORCUPINED_STORE_LOCAL_FACTS_H

#include "porcupined/mail/backend.h"
#include "porcupined/store/local/resolve.h"
#include "tools/lib/keel/arena.h"

/* Answers the request from the store's index, without blocking. */
int facts_gather(struct store *store, struct mail_facts *request);

/* A source that treats a name without a fact as absent, and notes it as wanted. */
struct facts {
	struct resolve_source source;
	struct keel_arena arena;
	void *tree;                /* tsearch(3) */
	struct keel_buffer wanted; /* names, each with a NUL; may repeat */
};

void facts_init(struct facts *facts);
void facts_exit(struct facts *facts);
/* Notes the name as wanted unless its fact is known. */
void facts_want(struct facts *facts, const char *name);
/* Records that an address, which is borrowed, is neither an account nor an alias. Returns 0 or -ENOMEM. */
int facts_add_absent(struct facts *facts, const char *name);
/* Adds the rows of a request. Returns 0, -ENOMEM or -EPROTO. */
int facts_add(struct facts *facts, const struct keel_buffer *rows);

#endif
