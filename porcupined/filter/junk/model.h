/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The site's junk model: a weight for each hashed word. See Documentation/design/junk.md. Pure. */
#ifndef PORCUPINED_FILTER_JUNK_MODEL_H
#define PORCUPINED_FILTER_JUNK_MODEL_H

#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

#define JUNK_SLOT_BITS 18
#define JUNK_SLOTS (1u << JUNK_SLOT_BITS)
#define JUNK_DOMAINS_MAX 30000u /* with the weights, their hashes fit one property */
#define JUNK_THRESHOLD 3.5      /* the lowest score of junk */
#define JUNK_EXAMPLES_MIN 25u   /* of each kind */
#define JUNK_SCALE_UNIT 1e-6
#define JUNK_FIELD "X-Junk"

/* A zeroed one is empty. */
struct junk_model {
	uint64_t built;             /* Unix seconds */
	uint32_t junk, wanted;      /* examples */
	uint32_t ignored_accounts;  /* whose Junk is mostly mail that the other accounts want */
	uint32_t scale;             /* the value of the weight 1, in JUNK_SCALE_UNIT */
	struct keel_buffer domains; /* whose mail it scores: a set */
	struct keel_buffer weights; /* JUNK_SLOTS of int8_t; empty while there are too few examples */
};

void junk_model_exit(struct junk_model *model);
/* Documentation/abi/store.md has the format. Returns the buffer's error. */
int junk_model_encode(const struct junk_model *model, struct keel_buffer *out);
/* Fills an empty model. Returns 0, -ENOMEM, or -EBADMSG for another format. junk_model_exit() follows in any case. */
int junk_model_decode(struct junk_model *model, const void *data, size_t len);

static inline int junk_model_weight(const struct junk_model *model, uint32_t slot)
{
	return (int8_t)model->weights.data[slot];
}

/* The score of a message with so many words, from the sum of their weights. */
double junk_model_score(const struct junk_model *model, int64_t sum, size_t count);

/* FNV-1a. The seed keeps equal texts of different kinds apart. */
uint64_t junk_hash(uint64_t seed, const void *text, size_t len);
/* The domain is canonical. */
uint64_t junk_domain_hash(const char *domain);

/* A set is a buffer of hashes in ascending order. The first function returns 0 or -ENOMEM. */
int junk_set_add(struct keel_buffer *set, uint64_t hash);
void junk_set_remove(struct keel_buffer *set, uint64_t hash);
bool junk_set_has(const struct keel_buffer *set, uint64_t hash);

static inline size_t junk_set_count(const struct keel_buffer *set)
{
	return set->len / sizeof(uint64_t);
}

static inline uint64_t junk_set_get(const struct keel_buffer *set, size_t index)
{
	return ((const uint64_t *)(const void *)set->data)[index];
}

#endif
