// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/problem_rules.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/node/setup_step.h"
#include "tools/lib/keel/cleanup.h"

#define STEP_KIND "step"
#define RETIRED_KIND "defaults-missing" /* a settings file of the last release may name it */

/* The text is "step" or "step:NAME". */
static int ignored_step_check(const char *text, struct keel_buffer *error)
{
	const char *colon = strchr(text, ':');

	if (!colon)
		return 0;
	for (enum setup_step step = 0; step < SETUP_STEPS; step++)
		if (!strcasecmp(colon + 1, setup_step_name(step)))
			return 0;
	keel_buffer_printf(error, "problems.ignore: \"%s\" is not a step of the overview: use one of", colon + 1);
	for (enum setup_step step = 0; step < SETUP_STEPS; step++)
		keel_buffer_printf(error, "%s %s", step ? "," : "", setup_step_name(step));
	return -EINVAL;
}

static int ignored_parse(char *const *texts, struct keel_buffer *out, struct keel_buffer *error)
{
	for (; texts && *texts; texts++) {
		enum problem_kind kind;
		char name[64];

		snprintf(name, sizeof(name), "%.*s", (int)strcspn(*texts, ":"), *texts);
		if (!strcmp(name, RETIRED_KIND))
			continue;
		if (!strcmp(name, STEP_KIND)) {
			if (ignored_step_check(*texts, error))
				return -EINVAL;
		} else if (!problem_kind_find(name, &kind)) {
			keel_buffer_printf(error,
					   "problems.ignore: \"%s\" is not a kind of problem, such as node-down: "
					   "see porcupinectl problems",
					   name);
			return -EINVAL;
		}
		keel_buffer_append(out, *texts, strlen(*texts) + 1);
	}
	return out->failed;
}

static bool url_is_valid(const char *url, const char *scheme)
{
	const char *rest;

	if (strncasecmp(url, scheme, strlen(scheme)) != 0)
		return false;
	rest = url + strlen(scheme);
	rest += *rest == 's' || *rest == 'S';
	if (strncmp(rest, "://", strlen("://")) != 0 || strchr("/?#", rest[strlen("://")]))
		return false;
	for (; *rest; rest++)
		if (*rest <= ' ' || *rest > '~')
			return false;
	return strlen(url) <= PROBLEM_URL_MAX;
}

/* The message does not quote the URL, which may have a password. */
static int url_parse(const char *url, const char *scheme, char out[PROBLEM_URL_MAX + 1], const char *setting,
		     struct keel_buffer *error)
{
	if (*url && !url_is_valid(url, scheme)) {
		keel_buffer_printf(error,
				   "%s: is not a URL that begins with %s:// or %ss://, has no spaces and fits %d bytes",
				   setting, scheme, scheme, PROBLEM_URL_MAX);
		return -EINVAL;
	}
	snprintf(out, PROBLEM_URL_MAX + 1, "%s", url);
	return 0;
}

int problem_rules_init(struct problem_rules *rules, const struct node_settings *settings, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer unread = { 0 };
	const char *address = settings->problems_outside_address;
	int ret;

	if (!error)
		error = &unread;
	rules->mails = settings->problems_mail;
	rules->checks_domains = settings->problems_check_domains;
	rules->delay_ms = (int64_t)settings->problems_delay * 1000;
	rules->queue_recipients = settings->problems_queue_recipients;
	if (*address && address_parse(address, false, rules->outside_address)) {
		keel_buffer_printf(error, "problems.outside_address: \"%s\" is not an address (name@domain)", address);
		return -EINVAL;
	}
	ret = ignored_parse(settings->problems_ignore, &rules->ignored, error);
	if (!ret)
		ret = url_parse(settings->problems_outside_server, "smtp", rules->outside_server,
				"problems.outside_server", error);
	if (!ret)
		ret = url_parse(settings->problems_webhook, "http", rules->webhook, "problems.webhook", error);
	return ret;
}

void problem_rules_exit(struct problem_rules *rules)
{
	keel_buffer_free(&rules->ignored);
	explicit_bzero(rules->outside_server, sizeof(rules->outside_server));
	explicit_bzero(rules->webhook, sizeof(rules->webhook));
}

int problem_settings_check(const struct node_settings *settings, struct keel_buffer *error)
{
	KEEL_CLEANUP(problem_rules_exit) struct problem_rules rules = { 0 };

	return problem_rules_init(&rules, settings, error);
}

static bool ignored_match(const struct problem_rules *rules, const char *name, const char *subject)
{
	const char *texts = (const char *)rules->ignored.data;
	const size_t len = strlen(name);

	for (size_t at = 0; at < rules->ignored.len; at += strlen(texts + at) + 1) {
		const char *text = texts + at;

		if (strncmp(text, name, len) != 0)
			continue;
		if (!text[len] || (text[len] == ':' && !strcasecmp(text + len + 1, subject)))
			return true;
	}
	return false;
}

bool problem_rules_ignore(const struct problem_rules *rules, enum problem_kind kind, const char *subject)
{
	return ignored_match(rules, problem_types[kind].name, subject);
}

bool problem_rules_ignore_step(const struct problem_rules *rules, enum setup_step step)
{
	return ignored_match(rules, STEP_KIND, setup_step_name(step));
}
