// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/junk/build.h"

#include <time.h>

#include "porcupined/node/rules.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define TRIAL_ACCOUNTS 10
#define TRIAL_EXAMPLES 50
#define TRIAL_CONTRADICTED_PERCENT 10 /* users leave some junk in INBOX */

static int name_append(const char *name, void *names)
{
	return keel_buffer_append(names, name, strlen(name) + 1);
}

int junk_domains_list(struct mail *mail, struct keel_buffer *names)
{
	const struct store_query query = { .set = STORE_SET_DOMAINS, .limit = JUNK_DOMAINS_MAX };
	struct mail_list list = { .kind = MAIL_LIST_DOMAINS, .query = &query, .each_name = name_append, .arg = names };

	mail_list(mail, &list);
	return list.call.error;
}

static size_t wanted_count(const struct junk_sample *sample, uint64_t domain)
{
	size_t n, count = 0;
	const struct junk_example *examples = junk_sample_examples(sample, &n);

	for (size_t i = 0; i < n; i++)
		if (junk_example_is_wanted(&examples[i]))
			count += sample->sources[examples[i].account].domain == domain;
	return count;
}

/* Tries the model on the domain's wanted mail, and adds the domain if that passes. */
static int domain_try(struct junk_reader *reader, struct junk_model *model, const char *domain)
{
	KEEL_CLEANUP(junk_sample_exit) struct junk_sample trial = { .reader = reader };
	const struct junk_example *examples;
	size_t n, contradicted = 0;
	int ret = junk_sample_draw(&trial, domain, TRIAL_ACCOUNTS);

	if (!ret)
		ret = junk_sample_fill(&trial, JUNK_KIND_WANTED, TRIAL_EXAMPLES);
	if (ret)
		return ret;
	examples = junk_sample_examples(&trial, &n);
	for (size_t i = 0; i < n; i++)
		contradicted += junk_score_contradicts(junk_example_score(&examples[i], model), examples[i].label);
	if (n < JUNK_EXAMPLES_MIN || 100 * contradicted > TRIAL_CONTRADICTED_PERCENT * n)
		return 0;
	return junk_set_add(&model->domains, junk_domain_hash(domain));
}

/* A domain's wanted mail may be unlike any that the model knows, and a site may have more domains than examples. */
static int domains_choose(const struct junk_sample *sample, const struct keel_buffer *names, struct junk_model *model)
{
	int ret = 0;

	for (const char *name = NULL; !ret && (name = verify_domain_next(names, name));) {
		if (wanted_count(sample, junk_domain_hash(name)) >= JUNK_EXAMPLES_MIN)
			ret = junk_set_add(&model->domains, junk_domain_hash(name));
		else
			ret = domain_try(sample->reader, model, name);
	}
	return ret;
}

int junk_build(struct junk_reader *reader, struct junk_model *model)
{
	KEEL_CLEANUP(junk_sample_exit) struct junk_sample sample = { .reader = reader };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	struct junk_example *examples;
	int ret = junk_domains_list(reader->extractor.mail, &names);
	size_t n;

	for (const char *name = NULL; !ret && (name = verify_domain_next(&names, name));)
		ret = junk_set_add(&reader->local, junk_domain_hash(name));
	if (junk_set_count(&reader->local) == JUNK_DOMAINS_MAX)
		keel_log(KEEL_LOG_WARNING, "the junk filter serves no further domains", "limit",
			 KEEL_N(JUNK_DOMAINS_MAX), NULL);
	if (!ret)
		ret = junk_sample_draw(&sample, NULL, JUNK_ACCOUNTS_MAX);
	if (!ret)
		ret = junk_sample_fill(&sample, JUNK_KIND_JUNK, JUNK_EXAMPLES_MAX);
	if (!ret)
		ret = junk_sample_fill(&sample, JUNK_KIND_WANTED, JUNK_EXAMPLES_MAX);
	if (ret)
		return ret;
	examples = junk_sample_examples(&sample, &n);
	model->built = (uint64_t)time(NULL);
	ret = junk_train(model, examples, n);
	if (ret || !model->weights.len)
		return ret;
	return domains_choose(&sample, &names, model);
}
