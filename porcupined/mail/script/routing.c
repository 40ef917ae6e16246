// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/script/routing.h"

#include <errno.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/filter/sieve/survey.h"
#include "tools/lib/keel/cleanup.h"

#define MARK_PERSONAL 'p'
#define MARK_GLOBAL 'g'
#define MARK_SITE 's' /* a global script that the site itself runs */

struct derivation {
	struct routing *routing;
	struct keel_buffer includes; /* each is a mark, a name and a NUL */
};

/* The lists have strings, each with its NUL. */
static const char *list_next(const struct keel_buffer *list, const char *item)
{
	const size_t at = item ? (size_t)(item - (const char *)list->data) + strlen(item) + 1 : 0;

	return at < list->len ? (const char *)list->data + at : NULL;
}

/* Returns 0, -ENOMEM, or -E2BIG if the list has max other items. */
static int list_add(struct keel_buffer *list, const char *text, size_t max, typeof(strcmp) *compare)
{
	size_t n = 0;

	for (const char *item = NULL; (item = list_next(list, item)); n++)
		if (!compare(item, text))
			return 0;
	if (n == max)
		return -E2BIG;
	return keel_buffer_printf(list, "%s%c", text, '\0') ? -ENOMEM : 0;
}

const char *routing_target_next(const struct routing *routing, enum routing_way way, const char *target)
{
	return list_next(&routing->targets[way], target);
}

bool routing_has_target(const struct routing *routing, enum routing_way way, const char *address)
{
	for (const char *target = NULL; (target = routing_target_next(routing, way, target));)
		if (!strcasecmp(target, address))
			return true;
	return false;
}

void routing_exit(struct routing *routing)
{
	for (enum routing_way way = 0; way < ROUTING_WAYS; way++)
		keel_buffer_free(&routing->targets[way]);
}

/* ---- derivation ---- */

static int target_add(struct routing *routing, enum routing_way way, const char *address)
{
	/* Nothing is sent to an address of that length. */
	if (strlen(address) >= 2 * (size_t)STORE_ADDRESS_MAX)
		return 0;
	return list_add(&routing->targets[way], address, ROUTING_TARGETS_MAX, strcasecmp);
}

static int include_add(struct derivation *derivation, char mark, const char *name)
{
	char item[SCRIPT_NAME_MAX + 2];

	if (strlen(name) > SCRIPT_NAME_MAX)
		return 0;
	snprintf(item, sizeof(item), "%c%s", mark, name);
	return list_add(&derivation->includes, item, ROUTING_INCLUDES_MAX, strcmp);
}

/* The site's own rules are not the account's, but a personal script that they include is. */
static int site_finding_note(enum sieve_finding finding, const char *text, void *arg)
{
	struct derivation *derivation = arg;
	int ret = 0;

	if (finding == SIEVE_FOUND_PERSONAL)
		ret = include_add(derivation, MARK_PERSONAL, text);
	else if (finding == SIEVE_FOUND_GLOBAL)
		ret = include_add(derivation, MARK_SITE, text);
	if (ret != -E2BIG)
		return ret;
	derivation->routing->has_unknown = true;
	return 0;
}

static int finding_note(enum sieve_finding finding, const char *text, void *arg)
{
	struct derivation *derivation = arg;
	struct routing *routing = derivation->routing;
	int ret = 0;

	switch (finding) {
	case SIEVE_FOUND_REDIRECT:
		ret = target_add(routing, ROUTING_REDIRECT, text);
		break;
	case SIEVE_FOUND_NOTIFY:
		ret = target_add(routing, ROUTING_NOTIFY, text);
		break;
	case SIEVE_FOUND_UNKNOWN:
		routing->has_unknown = true;
		break;
	case SIEVE_FOUND_VACATION:
		routing->script_replies = true;
		break;
	case SIEVE_FOUND_PERSONAL:
		ret = include_add(derivation, MARK_PERSONAL, text);
		break;
	case SIEVE_FOUND_GLOBAL:
		ret = include_add(derivation, MARK_GLOBAL, text);
		break;
	}
	if (ret != -E2BIG)
		return ret;
	routing->has_unknown = true;
	return 0;
}

static int source_survey(struct derivation *derivation, const uint8_t *source, size_t n)
{
	uint8_t *digest = derivation->routing->digest, chain[2][ROUTING_DIGEST_SIZE];

	if (!n)
		return 0;
	memcpy(chain[0], digest, ROUTING_DIGEST_SIZE);
	if (!SHA256(source, n, chain[1]) || !SHA256((const uint8_t *)chain, sizeof(chain), digest))
		return -ENOMEM;
	return sieve_survey(source, n, finding_note, derivation);
}

static int include_survey(struct derivation *derivation, const struct routing_input *input, const char *item)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer source = { 0 };
	const bool global = *item != MARK_PERSONAL;
	const int ret = input->script_read(input->arg, global, item + 1, &source);

	/* An outage of the site's account must not keep another account from turning its script off. */
	if (ret && global) {
		derivation->routing->has_unknown = true;
		return 0;
	}
	if (ret)
		return ret;
	if (*item == MARK_SITE && source.len)
		return sieve_survey(source.data, source.len, site_finding_note, derivation);
	return source_survey(derivation, source.data, source.len);
}

static int scripts_survey(struct routing *routing, const struct routing_input *input)
{
	const struct keel_buffer *active = &input->active;
	const uint8_t *nul = active->len ? memchr(active->data, '\0', active->len) : NULL;
	struct derivation derivation = { .routing = routing };
	int ret = 0;

	if (!nul)
		return 0;
	snprintf(routing->script, sizeof(routing->script), "%s", (const char *)active->data);
	if (input->has_site)
		ret = include_add(&derivation, MARK_SITE, "before");
	if (!ret && input->has_site)
		ret = include_add(&derivation, MARK_SITE, "after");
	if (!ret)
		ret = source_survey(&derivation, nul + 1, (size_t)(active->data + active->len - nul - 1));
	/* The list grows and moves meanwhile. */
	for (size_t at = 0; !ret && at < derivation.includes.len;) {
		const char *item = (const char *)derivation.includes.data + at;

		at += strlen(item) + 1;
		ret = include_survey(&derivation, input, item);
	}
	keel_buffer_free(&derivation.includes);
	return ret;
}

int routing_derive(struct routing *routing, const struct routing_input *input)
{
	const struct preset_vacation vacation = preset_vacation_parse(&input->presets[PRESET_VACATION]);
	const struct sieve_forward forward = preset_forward_parse(&input->presets[PRESET_FORWARD]);

	routing->vacation = preset_vacation_state(&vacation, input->now);
	routing->drops_copy = !forward.keep;
	for (size_t i = 0; i < forward.n; i++) {
		const int ret = target_add(routing, ROUTING_FORWARD, forward.targets[i]);

		if (ret)
			return ret;
	}
	return scripts_survey(routing, input);
}

/* ---- comparison ---- */

static bool way_gains_target(const struct routing *before, const struct routing *after, enum routing_way way)
{
	for (const char *target = NULL; (target = routing_target_next(after, way, target));)
		if (!routing_has_target(before, way, target))
			return true;
	return false;
}

/* Any edit may change a computed target. */
static bool script_gains_target(const struct routing *before, const struct routing *after)
{
	if (way_gains_target(before, after, ROUTING_REDIRECT) || way_gains_target(before, after, ROUTING_NOTIFY))
		return true;
	return after->has_unknown && memcmp(before->digest, after->digest, sizeof(after->digest)) != 0;
}

bool routing_script_sends(const struct routing *routing)
{
	return routing->targets[ROUTING_REDIRECT].len || routing->targets[ROUTING_NOTIFY].len || routing->has_unknown;
}

bool routing_script_differs(const struct routing *before, const struct routing *after)
{
	if (before->script_replies != after->script_replies)
		return true;
	return script_gains_target(before, after) || script_gains_target(after, before);
}

bool routing_diverts_more(const struct routing *before, const struct routing *after)
{
	if (after->drops_copy && !before->drops_copy)
		return true;
	return way_gains_target(before, after, ROUTING_FORWARD) || script_gains_target(before, after);
}
