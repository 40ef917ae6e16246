// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The rights that code loses or gains between two policies. An object that changes its type lies in a matcher of each
 * policy, or in one of only one. So the regions to examine are the matchers and their pairwise intersections. A region
 * is decided by its most general member, which an earlier type matches only if it matches the whole region.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define REGIONS_MAX 100000
#define FILLER '\1' /* no policy has it, so only a wildcard matches it */

enum { BEFORE, AFTER, SIDES };

struct region {
	struct policy_object object; /* attributes are patterns; NULL: any */
	unsigned least, most;        /* ports of a socket without a path */
	const struct policy_group *groups[SIDES];
	bool wide; /* it has more than one member, ports apart */
};

struct diff {
	const struct policy *policies[SIDES];
	bool is_first; /* both policies are the new one, and no code had a right before */
	struct keel_arena arena;
	struct keel_buffer regions; /* of struct region: those of the matchers, then the intersections */
	struct keel_buffer decided; /* of struct region */
	struct keel_buffer text;
	bool boundaries[SECURITY_PORT_MAX + 2]; /* a type may change between this port and the one before */
};

static void diff_free(struct diff **diff)
{
	if (!*diff)
		return;
	keel_arena_free(&(*diff)->arena);
	keel_buffer_free(&(*diff)->regions);
	keel_buffer_free(&(*diff)->decided);
	keel_buffer_free(&(*diff)->text);
	free(*diff);
}

static size_t regions_count(const struct keel_buffer *regions)
{
	return regions->len / sizeof(struct region);
}

static struct region *region_at(const struct keel_buffer *regions, size_t i)
{
	return (struct region *)regions->data + i;
}

/* Moves diff->text to the arena. */
static const char *diff_keep(struct diff *diff)
{
	const char *kept = pattern_keep(&diff->text, &diff->arena);

	if (!kept)
		diff->regions.failed = -ENOMEM;
	keel_buffer_clear(&diff->text);
	return kept;
}

static void region_add(struct diff *diff, struct region region)
{
	const struct policy_class *class = &security_vocabulary.classes[region.object.class];
	const char *const *facts = region.object.facts;

	if (region.object.class == SECURITY_CLASS_SOCKET && facts[SECURITY_SOCKET_PATH] && facts[SECURITY_SOCKET_HOST])
		return;
	region.wide = false;
	for (unsigned i = 0; i < class->n_facts; i++)
		region.wide |= !facts[i] || pattern_has_wildcard(facts[i]);
	keel_buffer_append(&diff->regions, &region, sizeof(region));
}

static void boundaries_add(struct diff *diff, const struct policy_value *value)
{
	bool inside = false;

	if (value->range || !pattern_has_wildcard(value->text)) {
		const uint64_t least = value->range ? value->least : strtoull(value->text, NULL, 10);
		const uint64_t most = value->range ? value->most : least;

		diff->boundaries[least > SECURITY_PORT_MAX ? SECURITY_PORT_MAX + 1 : least] = true;
		diff->boundaries[most > SECURITY_PORT_MAX ? SECURITY_PORT_MAX + 1 : most + 1] = true;
		return;
	}
	for (unsigned port = 0; port <= SECURITY_PORT_MAX; port++) {
		char text[sizeof("65535")];

		snprintf(text, sizeof(text), "%u", port);
		diff->boundaries[port] |= inside != policy_value_matches(value, text);
		inside = policy_value_matches(value, text);
	}
}

/* Adds the parts of the region whose attributes, from fact on, also match the patterns. */
/* NOLINTNEXTLINE(misc-no-recursion): one level for each attribute */
static void region_add_narrowed(struct diff *diff, struct region region, const char *const *patterns, unsigned fact)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer common = { 0 };
	const char **own = region.object.facts;

	for (; fact < POLICY_FACTS; fact++) {
		if (!patterns[fact] || (own[fact] && pattern_covers(patterns[fact], own[fact])))
			continue;
		if (own[fact] && !pattern_covers(own[fact], patterns[fact]))
			break;
		own[fact] = patterns[fact];
	}
	if (fact == POLICY_FACTS) {
		region_add(diff, region);
		return;
	}
	pattern_intersect(own[fact], patterns[fact], &common);
	if (common.failed)
		diff->regions.failed = common.failed;
	for (size_t at = 0; at < common.len && !diff->regions.failed; at += strlen((char *)common.data + at) + 1) {
		keel_buffer_puts(&diff->text, (char *)common.data + at);
		own[fact] = diff_keep(diff);
		region_add_narrowed(diff, region, patterns, fact + 1);
	}
}

/* Adds a region for each choice of values. What a test excludes is a region too: its members go to a later type. */
static void matcher_expand(struct diff *diff, const struct policy_matcher *matcher)
{
	size_t first = regions_count(&diff->regions);

	region_add(diff, (struct region){ .object.class = matcher->class });
	for (const struct policy_test *test = matcher->tests; test; test = test->next) {
		const bool is_socket = matcher->class == SECURITY_CLASS_SOCKET;
		const size_t end = regions_count(&diff->regions);

		for (const struct policy_value *value = test->values; value; value = value->next) {
			const char *pattern = value->text, *patterns[POLICY_FACTS] = { 0 };

			if (is_socket && test->fact == SECURITY_SOCKET_PORT) {
				boundaries_add(diff, value);
				continue;
			}
			if (is_socket && test->fact == SECURITY_SOCKET_HOST) {
				pattern_host_normalize(pattern, &diff->text);
				pattern = diff_keep(diff);
			}
			patterns[test->fact] = pattern;
			for (size_t i = first; i < end; i++)
				region_add_narrowed(diff, *region_at(&diff->regions, i), patterns, 0);
		}
		if (test->differs || (is_socket && test->fact == SECURITY_SOCKET_PORT) || first == end)
			continue;
		memmove(region_at(&diff->regions, first), region_at(&diff->regions, end),
			diff->regions.len - end * sizeof(struct region));
		diff->regions.len -= (end - first) * sizeof(struct region);
	}
}

/* Whether narrow has at least the attributes of wide, with patterns that are at most as wide. */
static bool object_covers(const struct policy_object *wide, const struct policy_object *narrow)
{
	for (unsigned i = 0; i < POLICY_FACTS; i++)
		if (wide->facts[i] && !(narrow->facts[i] && pattern_covers(wide->facts[i], narrow->facts[i])))
			return false;
	return true;
}

static void regions_intersect(struct diff *diff, size_t a, size_t b)
{
	const struct region one = *region_at(&diff->regions, a), other = *region_at(&diff->regions, b);

	if (!other.wide || one.object.class != other.object.class)
		return;
	if (!object_covers(&one.object, &other.object) && !object_covers(&other.object, &one.object))
		region_add_narrowed(diff, one, other.object.facts, 0);
}

static void regions_collect(struct diff *diff)
{
	size_t ends[SIDES];

	region_add(diff, (struct region){ .object = { SECURITY_CLASS_SOCKET, { [SECURITY_SOCKET_PATH] = "*" } } });
	/* The first type of a class of settings takes away those that have none. */
	for (unsigned class = 0; class < SECURITY_CLASS_COUNT; class ++)
		if (security_class_is_checked(diff->policies[BEFORE], class) !=
		    security_class_is_checked(diff->policies[AFTER], class))
			region_add(diff, (struct region){ .object.class = class });
	for (unsigned side = 0; side < SIDES; side++) {
		for (const struct policy_group *group = diff->policies[side]->groups; group; group = group->next)
			for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next)
				matcher_expand(diff, matcher);
		ends[side] = regions_count(&diff->regions);
	}
	for (size_t a = 0; a < ends[BEFORE] && !diff->regions.failed; a++)
		for (size_t b = ends[BEFORE]; b < ends[AFTER] && region_at(&diff->regions, a)->wide; b++)
			regions_intersect(diff, a, b);
}

static bool region_has_ports(const struct region *region)
{
	return region->object.class == SECURITY_CLASS_SOCKET && !region->object.facts[SECURITY_SOCKET_PATH];
}

static bool region_covers(const struct region *wide, const struct region *narrow)
{
	if (wide->object.class != narrow->object.class || region_has_ports(wide) != region_has_ports(narrow))
		return false;
	if (memcmp(wide->groups, narrow->groups, sizeof(wide->groups)) != 0)
		return false;
	if (!object_covers(&wide->object, &narrow->object))
		return false;
	return wide->least <= narrow->least && narrow->most <= wide->most;
}

static void region_sample(struct diff *diff, const struct region *region, struct policy_object *sample)
{
	const struct policy_class *class = &security_vocabulary.classes[region->object.class];

	*sample = (struct policy_object){ .class = region->object.class };
	for (unsigned i = 0; i < class->n_facts; i++) {
		const bool is_path = !strcmp(class->facts[i], "path") || !strcmp(class->facts[i], "jar");
		const char *pattern = region->object.facts[i];

		/* The first attribute is always known, except the host of a Unix socket. */
		if (!pattern && !i && (sample->class != SECURITY_CLASS_SOCKET || region_has_ports(region)))
			pattern = "*";
		if (!pattern)
			continue;
		if (is_path && *pattern == '*')
			keel_buffer_putc(&diff->text, '/');
		pattern_sample(pattern, FILLER, &diff->text);
		sample->facts[i] = diff_keep(diff);
	}
}

/* Adds the region with its groups to diff->decided, in several pieces if they depend on the port. */
static void region_decide(struct diff *diff, struct region region)
{
	const size_t first = regions_count(&diff->decided);
	const unsigned last = region_has_ports(&region) ? SECURITY_PORT_MAX : 0;
	struct policy_object sample;
	char port[sizeof("4294967295")];

	region_sample(diff, &region, &sample);
	if (last)
		sample.facts[SECURITY_SOCKET_PORT] = port;
	for (region.least = 0; region.least <= last; region.least = region.most + 1) {
		const size_t n = regions_count(&diff->decided);

		region.most = region.least;
		while (region.most < last && !diff->boundaries[region.most + 1])
			region.most++;
		snprintf(port, sizeof(port), "%u", region.least);
		for (unsigned side = 0; side < SIDES; side++)
			region.groups[side] = security_group_find(diff->policies[side], &sample);
		if (n > first &&
		    !memcmp(region_at(&diff->decided, n - 1)->groups, region.groups, sizeof(region.groups)))
			region_at(&diff->decided, n - 1)->most = region.most;
		else
			keel_buffer_append(&diff->decided, &region, sizeof(region));
	}
}

/* Drops each region that lies in another with the same groups; of equal ones the first stays. */
static void regions_prune(struct keel_buffer *regions)
{
	size_t kept = 0;

	for (size_t i = 0; i < regions_count(regions); i++) {
		const struct region region = *region_at(regions, i);
		bool covered = false;

		for (size_t k = 0; k < kept && !covered; k++)
			covered = region_covers(region_at(regions, k), &region);
		for (size_t k = i + 1; k < regions_count(regions) && !covered; k++)
			covered = region_covers(region_at(regions, k), &region) &&
				  !region_covers(&region, region_at(regions, k));
		if (!covered)
			*region_at(regions, kept++) = region;
	}
	regions->len = kept * sizeof(struct region);
}

static void region_write(const struct region *region, struct keel_buffer *out)
{
	const struct policy_class *class = &security_vocabulary.classes[region->object.class];

	keel_buffer_puts(out, class->name);
	for (unsigned i = 0; i < class->n_facts; i++)
		if (region->object.facts[i])
			keel_buffer_printf(out, " %s=\"%s\"", class->facts[i], region->object.facts[i]);
	if (region_has_ports(region) && region->least == region->most)
		keel_buffer_printf(out, " port=%u", region->least);
	else if (region_has_ports(region) && (region->least || region->most < SECURITY_PORT_MAX))
		keel_buffer_printf(out, " port=%u..%u", region->least, region->most);
}

static const char *region_group_name(const struct region *region, unsigned side)
{
	return region->groups[side] ? region->groups[side]->name : "none";
}

static bool region_moves(const struct region *region)
{
	return strcmp(region_group_name(region, BEFORE), region_group_name(region, AFTER)) != 0;
}

static void change_write(const struct region *code, const char *verb, uint32_t operations, const struct region *target,
			 struct keel_buffer *out)
{
	if (region_moves(code)) {
		region_write(code, out);
		keel_buffer_printf(out, " (domain %s -> %s)", region_group_name(code, BEFORE),
				   region_group_name(code, AFTER));
	} else {
		keel_buffer_puts(out, region_group_name(code, AFTER));
	}
	keel_buffer_printf(out, " %s ", verb);
	security_operations_write(target->object.class, operations, out);
	keel_buffer_puts(out, operations ? " on " : "the transfer on ");
	region_write(target, out);
	keel_buffer_printf(out, " (type %s", region_group_name(target, BEFORE));
	if (region_moves(target))
		keel_buffer_printf(out, " -> %s", region_group_name(target, AFTER));
	keel_buffer_putc(out, ')');
	if (!strcmp(verb, "gains") && (operations & security_trust_operations(&target->object)))
		keel_buffer_puts(out, ": full trust");
	keel_buffer_putc(out, '\n');
}

/* The operations that succeed. */
static uint32_t rights_find(const struct policy *policy, const struct policy_group *domain,
			    const struct policy_group *type, unsigned class)
{
	const uint32_t allowed = security_operations(policy, POLICY_ALLOW, domain, type, class);
	const uint32_t denied = security_operations(policy, POLICY_DENY, domain, type, class);

	if (!security_class_is_checked(policy, class))
		return (1u << security_vocabulary.classes[class].n_operations) - 1;
	return (allowed & ~denied) | security_operations(policy, POLICY_PERMISSIVE, domain, type, class);
}

/* The name of the domain in which the method runs, or "". */
static const char *transfer_find(const struct policy *policy, const struct policy_group *domain,
				 const struct policy_group *type)
{
	for (const struct policy_rule *rule = policy->rules; rule; rule = rule->next)
		if (rule->effect == POLICY_TRANSFER && security_rule_applies(rule, domain, type))
			return rule->domain->name;
	return "";
}

static void pair_compare(const struct diff *diff, const struct region *code, const struct region *target,
			 struct keel_buffer *out)
{
	const unsigned class = target->object.class;
	const char *transfers[SIDES] = { "", "" };
	uint32_t rights[SIDES] = { 0 };

	for (unsigned side = diff->is_first ? AFTER : BEFORE; side < SIDES; side++) {
		rights[side] = rights_find(diff->policies[side], code->groups[side], target->groups[side], class);
		if (class == SECURITY_CLASS_METHOD)
			transfers[side] = transfer_find(diff->policies[side], code->groups[side], target->groups[side]);
	}
	if (rights[BEFORE] & ~rights[AFTER])
		change_write(code, "loses", rights[BEFORE] & ~rights[AFTER], target, out);
	if (rights[AFTER] & ~rights[BEFORE])
		change_write(code, "gains", rights[AFTER] & ~rights[BEFORE], target, out);
	if (!strcmp(transfers[BEFORE], transfers[AFTER]))
		return;
	if (*transfers[BEFORE])
		change_write(code, "loses", 0, target, out);
	if (*transfers[AFTER])
		change_write(code, "gains", 0, target, out);
}

/* Code that keeps its domain is named by the domain, once. */
static bool code_is_repeated(const struct keel_buffer *regions, size_t at)
{
	const struct region *code = region_at(regions, at);

	for (size_t i = 0; i < at && !region_moves(code); i++)
		if (region_at(regions, i)->object.class == SECURITY_CLASS_CODE &&
		    !memcmp(region_at(regions, i)->groups, code->groups, sizeof(code->groups)))
			return true;
	return false;
}

int security_diff(const struct policy *before, const struct policy *after, struct keel_buffer *out,
		  struct keel_buffer *error)
{
	KEEL_CLEANUP(diff_free) struct diff *diff = calloc(1, sizeof(*diff));
	int ret = -ENOMEM;

	if (diff) {
		diff->is_first = !before;
		diff->policies[BEFORE] = before ?: after;
		diff->policies[AFTER] = after;
		diff->regions.limit = diff->decided.limit = REGIONS_MAX * sizeof(struct region);
		regions_collect(diff);
		for (size_t i = 0; i < regions_count(&diff->regions) && !diff->regions.failed; i++)
			region_decide(diff, *region_at(&diff->regions, i));
		ret = diff->regions.failed ?: diff->decided.failed;
	}
	if (ret == -EMSGSIZE) {
		keel_buffer_printf(
			error, "cannot compare the policies: their patterns are too many or too complex (limit: %d)",
			REGIONS_MAX);
		return -E2BIG;
	}
	if (ret) {
		keel_buffer_puts(error, "cannot compare the policies: out of memory");
		return ret;
	}
	regions_prune(&diff->decided);
	for (size_t i = 0; i < regions_count(&diff->decided); i++) {
		const struct region *code = region_at(&diff->decided, i);

		if (code->object.class != SECURITY_CLASS_CODE || code_is_repeated(&diff->decided, i))
			continue;
		for (size_t k = 0; k < regions_count(&diff->decided); k++)
			pair_compare(diff, code, region_at(&diff->decided, k), out);
	}
	return 0;
}
