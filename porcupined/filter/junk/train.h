/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds the junk model from examples, some of which have the wrong label. Pure and deterministic. */
#ifndef PORCUPINED_FILTER_JUNK_TRAIN_H
#define PORCUPINED_FILTER_JUNK_TRAIN_H

#include "porcupined/filter/junk/label.h"
#include "porcupined/filter/junk/model.h"

#define JUNK_EXAMPLES_MAX 2000u /* of each kind */
#define JUNK_ACCOUNTS_MAX 1000u

enum junk_kind { JUNK_KIND_WANTED, JUNK_KIND_JUNK, JUNK_KINDS };

struct junk_example {
	const uint32_t *slots;
	uint32_t count;        /* at least 1 */
	uint32_t account;      /* below JUNK_ACCOUNTS_MAX */
	uint64_t author;       /* a hash of the address in From */
	enum junk_label label; /* the training sets JUNK_LABEL_NONE if it rejects the example */
};

static inline bool junk_example_is_wanted(const struct junk_example *example)
{
	return example->label == JUNK_LABEL_READ || example->label == JUNK_LABEL_WANTED;
}

/* Sets the counts of an empty model and, if there are enough examples, its weights. Returns 0 or -ENOMEM. */
int junk_train(struct junk_model *model, struct junk_example *examples, size_t n);
/* Whether the score is too far on the wrong side for that label. */
bool junk_score_contradicts(double score, enum junk_label label);
double junk_example_score(const struct junk_example *example, const struct junk_model *model);

#endif
