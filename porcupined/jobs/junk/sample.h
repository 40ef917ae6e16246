/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects examples for the junk model from the accounts' mailboxes, on any shard. Blocks. */
#ifndef PORCUPINED_JOBS_JUNK_SAMPLE_H
#define PORCUPINED_JOBS_JUNK_SAMPLE_H

#include "porcupined/filter/junk/extract.h"
#include "porcupined/filter/junk/train.h"
#include "porcupined/search/extractor.h"
#include "tools/lib/keel/arena.h"

/* What the samples of one build share. */
struct junk_reader {
	struct extractor extractor;
	struct keel_buffer local, exempt;                          /* sets of domains */
	int (*progress)(uint64_t done, uint64_t total, void *arg); /* a nonzero result cancels the build */
	void *arg;
	uint64_t reads;
	unsigned failures; /* of the front */
};

struct junk_source {
	struct store_account account;
	uint64_t domain;               /* its hash */
	uint64_t estimate[JUNK_KINDS]; /* of its examples */
};

/* The caller sets the reader, and zeroes the rest. */
struct junk_sample {
	struct junk_reader *reader;
	struct junk_source *sources; /* an example's account is an index here */
	size_t source_count;
	struct keel_buffer examples; /* struct junk_example */
	struct keel_arena slots;
};

void junk_reader_init(struct junk_reader *reader, const struct node *node);
void junk_reader_exit(struct junk_reader *reader);
/*
 * Has the front read the message that the extractor names. *out is valid until the next call. Returns 0; -ENOENT if the
 * message is gone; -EPROTO if the front has failed at it; or -EAGAIN.
 */
int junk_reader_extract(struct junk_reader *reader, uint64_t lsn, const struct junk_extract **out);

/* Draws at most max of the accounts that have mail, in the domain or, for NULL, in the site. Returns 0 or -errno. */
int junk_sample_draw(struct junk_sample *sample, const char *domain, size_t max);
/* Adds at most max examples: the newest, in equal shares as far as the accounts have them. Returns 0 or -errno. */
int junk_sample_fill(struct junk_sample *sample, enum junk_kind kind, size_t max);
void junk_sample_exit(struct junk_sample *sample);

static inline struct junk_example *junk_sample_examples(const struct junk_sample *sample, size_t *n)
{
	*n = sample->examples.len / sizeof(struct junk_example);
	return (struct junk_example *)(void *)sample->examples.data;
}

#endif
