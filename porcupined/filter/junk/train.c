// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/train.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define PAIRS_PER_EXAMPLE 3 /* of the larger class */
#define PAIRS_MIN 500
#define RATE_FIRST 8.0
#define JUNK_LOWEST (-1.0)
#define WANTED_HIGHEST 0.5  /* nearer to 0: users leave junk in INBOX more often than they discard wanted mail */
#define DISAGREEMENTS_MIN 5 /* fewer may be slips */
#define FOLDS 4
#define SLIP_ROUNDS 2 /* the first round judges by models that have learned the slips too */
#define NO_FOLD FOLDS

struct account_tally {
	unsigned examples[JUNK_KINDS], contradicted[JUNK_KINDS];
};

struct trainer {
	struct junk_example *examples;
	size_t n;
	unsigned short random[3];
	bool checks_accounts;

	/* For each example. */
	uint8_t folds[JUNK_KINDS * JUNK_EXAMPLES_MAX];
	bool is_contradicted[JUNK_KINDS * JUNK_EXAMPLES_MAX];
	struct account_tally accounts[JUNK_ACCOUNTS_MAX];

	/* Of the latest fit. */
	const struct junk_example *classes[JUNK_KINDS][JUNK_EXAMPLES_MAX];
	uint32_t sizes[JUNK_KINDS];
	float weights[JUNK_SLOTS];
};

static enum junk_kind example_kind(const struct junk_example *example)
{
	return example->label == JUNK_LABEL_JUNK ? JUNK_KIND_JUNK : JUNK_KIND_WANTED;
}

/* ---- logistic regression ---- */

static double trainer_score(const struct trainer *trainer, const struct junk_example *example)
{
	double sum = 0;

	for (uint32_t i = 0; i < example->count; i++)
		sum += trainer->weights[example->slots[i]];
	return sum / sqrt(example->count);
}

static void trainer_step(struct trainer *trainer, enum junk_kind kind, double rate)
{
	const struct junk_example *example = trainer->classes[kind][nrand48(trainer->random) % trainer->sizes[kind]];
	const double error = (kind == JUNK_KIND_JUNK) - 1 / (1 + exp(-trainer_score(trainer, example)));
	const float change = (float)(rate * error / sqrt(example->count));

	for (uint32_t i = 0; i < example->count; i++)
		trainer->weights[example->slots[i]] += change;
}

/* The number of examples with which an account is outweighed by the others, twice over. */
static unsigned share_max(unsigned own, unsigned all)
{
	return MAX(JUNK_EXAMPLES_MIN, (all - own) / 2);
}

/* Otherwise an account could outvote all others by the amount of its mail. */
static void class_limit_shares(struct trainer *trainer, enum junk_kind kind)
{
	const struct junk_example **class = trainer->classes[kind];
	uint16_t own[JUNK_ACCOUNTS_MAX] = { 0 }, kept[JUNK_ACCOUNTS_MAX] = { 0 };
	const uint32_t all = trainer->sizes[kind];

	for (uint32_t i = 0; i < all; i++)
		own[class[i] -> account]++;
	trainer->sizes[kind] = 0;
	for (uint32_t i = 0; i < all; i++)
		if (kept[class[i] -> account]++ < share_max(own[class[i] -> account], all))
			class[trainer->sizes[kind]++] = class[i];
}

/* Learns from all examples outside that fold. Returns false if they are too few. */
static bool trainer_fit(struct trainer *trainer, unsigned fold)
{
	uint32_t *sizes = trainer->sizes;
	uint32_t pairs;

	sizes[JUNK_KIND_JUNK] = sizes[JUNK_KIND_WANTED] = 0;
	for (size_t i = 0; i < trainer->n; i++) {
		const struct junk_example *example = &trainer->examples[i];
		const enum junk_kind kind = example_kind(example);

		if (example->label == JUNK_LABEL_NONE || trainer->folds[i] == fold)
			continue;
		keel_assert(sizes[kind] < JUNK_EXAMPLES_MAX);
		trainer->classes[kind][sizes[kind]++] = example;
	}
	for (enum junk_kind kind = 0; trainer->checks_accounts && kind < JUNK_KINDS; kind++)
		class_limit_shares(trainer, kind);
	if (sizes[JUNK_KIND_JUNK] < JUNK_EXAMPLES_MIN || sizes[JUNK_KIND_WANTED] < JUNK_EXAMPLES_MIN)
		return false;
	pairs = PAIRS_PER_EXAMPLE * MAX(sizes[JUNK_KIND_JUNK], sizes[JUNK_KIND_WANTED]);
	pairs = MAX(pairs, PAIRS_MIN);
	memset(trainer->weights, 0, sizeof(trainer->weights));
	/* Pairs give both kinds the same weight, whatever share of its junk a site keeps. */
	for (uint32_t left = pairs; left; left--) {
		trainer_step(trainer, JUNK_KIND_JUNK, RATE_FIRST * left / pairs);
		trainer_step(trainer, JUNK_KIND_WANTED, RATE_FIRST * left / pairs);
	}
	return true;
}

/* ---- cross-checks ---- */

bool junk_score_contradicts(double score, enum junk_label label)
{
	return label == JUNK_LABEL_JUNK ? score < JUNK_LOWEST : score > WANTED_HIGHEST;
}

/* Compares the labels of each fold with a model of the other folds. */
static void folds_check(struct trainer *trainer)
{
	memset(trainer->is_contradicted, 0, sizeof(trainer->is_contradicted));
	for (unsigned fold = 0; fold < FOLDS; fold++) {
		if (!memchr(trainer->folds, (int)fold, trainer->n) || !trainer_fit(trainer, fold))
			continue;
		for (size_t i = 0; i < trainer->n; i++) {
			const struct junk_example *example = &trainer->examples[i];

			if (trainer->folds[i] == fold && example->label != JUNK_LABEL_NONE)
				trainer->is_contradicted[i] =
					junk_score_contradicts(trainer_score(trainer, example), example->label);
		}
	}
}

/* Deals the accounts out in the order of their examples, so that a few active ones are in different folds. */
static void accounts_deal(struct trainer *trainer)
{
	uint8_t folds[JUNK_ACCOUNTS_MAX];
	unsigned dealt = 0;

	memset(folds, NO_FOLD, sizeof(folds));
	for (size_t i = 0; i < trainer->n; i++) {
		const uint32_t account = trainer->examples[i].account;

		keel_assert(account < JUNK_ACCOUNTS_MAX);
		if (folds[account] == NO_FOLD)
			folds[account] = dealt++ % FOLDS;
		trainer->folds[i] = folds[account];
	}
}

static void accounts_check(struct trainer *trainer)
{
	trainer->checks_accounts = true;
	folds_check(trainer);
	trainer->checks_accounts = false;
	memset(trainer->accounts, 0, sizeof(trainer->accounts));
	for (size_t i = 0; i < trainer->n; i++) {
		const struct junk_example *example = &trainer->examples[i];
		struct account_tally *tally = &trainer->accounts[example->account];

		tally->examples[example_kind(example)] += example->label != JUNK_LABEL_NONE;
		tally->contradicted[example_kind(example)] += trainer->is_contradicted[i];
	}
}

static bool account_disagrees(const struct account_tally *tally, enum junk_kind kind, unsigned percent)
{
	if (tally->contradicted[kind] < DISAGREEMENTS_MIN)
		return false;
	return 100 * tally->contradicted[kind] > percent * tally->examples[kind];
}

/*
 * Only an account's junk can disqualify it. Its wanted mail may well look like junk to the others, for example in
 * another language, and then the model needs it most. Returns the number of accounts.
 */
static unsigned accounts_reject(struct trainer *trainer, unsigned percent)
{
	unsigned rejected = 0;

	for (size_t i = 0; i < trainer->n; i++)
		if (account_disagrees(&trainer->accounts[trainer->examples[i].account], JUNK_KIND_JUNK, percent))
			trainer->examples[i].label = JUNK_LABEL_NONE;
	for (size_t i = 0; i < JUNK_ACCOUNTS_MAX; i++)
		rejected += account_disagrees(&trainer->accounts[i], JUNK_KIND_JUNK, percent);
	if (rejected)
		accounts_check(trainer);
	return rejected;
}

/* Rejects junk that other accounts want. Returns the number of accounts that are rejected whole. */
static unsigned junk_clean(struct trainer *trainer)
{
	unsigned rejected;

	accounts_deal(trainer);
	accounts_check(trainer);
	/* The clearest cases go first, because their examples make honest accounts look wrong. */
	rejected = accounts_reject(trainer, 75);
	rejected += accounts_reject(trainer, 50);
	for (size_t i = 0; i < trainer->n; i++)
		if (trainer->is_contradicted[i] && trainer->examples[i].label == JUNK_LABEL_JUNK)
			trainer->examples[i].label = JUNK_LABEL_NONE;
	return rejected;
}

/* An account that wants the others' junk keeps so few examples that slips_clean() can reject them. */
static void dissent_limit(struct trainer *trainer)
{
	uint16_t kept[JUNK_ACCOUNTS_MAX] = { 0 };
	unsigned all = 0;

	for (size_t i = 0; i < JUNK_ACCOUNTS_MAX; i++)
		all += trainer->accounts[i].examples[JUNK_KIND_WANTED];
	for (struct junk_example *at = trainer->examples; at < trainer->examples + trainer->n; at++) {
		const struct account_tally *tally = &trainer->accounts[at->account];

		if (!junk_example_is_wanted(at) || !account_disagrees(tally, JUNK_KIND_WANTED, 50))
			continue;
		if (kept[at->account]++ >= share_max(tally->examples[JUNK_KIND_WANTED], all))
			at->label = JUNK_LABEL_NONE;
	}
}

static bool author_recurs(const struct trainer *trainer, const struct junk_example *example)
{
	for (const struct junk_example *other = trainer->examples; other < trainer->examples + trainer->n; other++) {
		if (other == example || other->account != example->account)
			continue;
		if (junk_example_is_wanted(other) && other->author == example->author)
			return true;
	}
	return false;
}

/* Wanted mail that looks like junk, such as a newsletter, is the most valuable kind of example. */
static bool example_is_confirmed(const struct trainer *trainer, const struct junk_example *example)
{
	if (example->label == JUNK_LABEL_JUNK ||
	    account_disagrees(&trainer->accounts[example->account], JUNK_KIND_WANTED, 50))
		return false;
	return example->label == JUNK_LABEL_WANTED || author_recurs(trainer, example);
}

/* Rejects users' slips. Each fold has mail of every account, so an account's own taste counts too. */
static void slips_clean(struct trainer *trainer)
{
	for (size_t i = 0; i < trainer->n; i++)
		trainer->folds[i] = i % FOLDS;
	folds_check(trainer);
	for (size_t i = 0; i < trainer->n; i++)
		if (trainer->is_contradicted[i] && !example_is_confirmed(trainer, &trainer->examples[i]))
			trainer->examples[i].label = JUNK_LABEL_NONE;
}

/* ---- the model ---- */

static int weights_store(const struct trainer *trainer, struct junk_model *model)
{
	float greatest = 0;

	if (keel_buffer_reserve(&model->weights, JUNK_SLOTS))
		return -ENOMEM;
	for (size_t i = 0; i < JUNK_SLOTS; i++)
		greatest = fmaxf(greatest, fabsf(trainer->weights[i]));
	model->scale = (uint32_t)(greatest / INT8_MAX / JUNK_SCALE_UNIT) + 1;
	for (size_t i = 0; i < JUNK_SLOTS; i++)
		model->weights.data[i] = (uint8_t)lrint(trainer->weights[i] / (model->scale * JUNK_SCALE_UNIT));
	model->weights.len = JUNK_SLOTS;
	return 0;
}

int junk_train(struct junk_model *model, struct junk_example *examples, size_t n)
{
	KEEL_AUTO_FREE struct trainer *trainer = calloc(1, sizeof(*trainer));
	bool is_fitted;

	if (!trainer)
		return -ENOMEM;
	keel_assert(n <= KEEL_COUNT(trainer->folds));
	trainer->examples = examples;
	trainer->n = n;
	model->ignored_accounts = junk_clean(trainer);
	dissent_limit(trainer);
	for (unsigned i = 0; i < SLIP_ROUNDS; i++)
		slips_clean(trainer);
	is_fitted = trainer_fit(trainer, NO_FOLD);
	model->junk = trainer->sizes[JUNK_KIND_JUNK];
	model->wanted = trainer->sizes[JUNK_KIND_WANTED];
	return is_fitted ? weights_store(trainer, model) : 0;
}

double junk_example_score(const struct junk_example *example, const struct junk_model *model)
{
	int64_t sum = 0;

	for (uint32_t i = 0; i < example->count; i++)
		sum += junk_model_weight(model, example->slots[i]);
	return junk_model_score(model, sum, example->count);
}
