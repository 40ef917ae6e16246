// SPDX-License-Identifier: GPL-2.0-or-later
/* The table of DNS answers. */
#include <stdio.h>

#include "porcupined/filter/origin/answers.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/networks.h"

#define LABEL_MAX 63

json_t *zone_lookup(json_t *answers, const char *type, const char *name)
{
	char key[ZONE_NAME_SIZE];
	json_t *answer;

	snprintf(key, sizeof(key), "%s %s", type, name);
	answer = json_object_get(answers, key);
	if (!answer)
		json_object_set_new(answers, key, json_null());
	return json_is_array(answer) ? answer : NULL;
}

json_t *zone_lookup_addresses(json_t *answers, const char *name)
{
	json_t *four = zone_lookup(answers, "A", name), *six = zone_lookup(answers, "AAAA", name), *both;

	if (!four || !six)
		return NULL;
	both = json_copy(four);
	json_array_extend(both, six);
	return both;
}

json_t *zone_lookup_texts(json_t *answers, const char *name, bool (*matches)(const char *text))
{
	json_t *records = zone_lookup(answers, "TXT", name), *selected;
	const char *text;

	if (!records)
		return NULL;
	selected = json_array();
	ZONE_EACH(records, text)
		if (matches(text))
			json_array_append_new(selected, json_string(text));
	return selected;
}

bool zone_contains(json_t *texts, const char *text)
{
	const char *known;

	ZONE_EACH(texts, known)
		if (!strcmp(known, text))
			return true;
	return false;
}

bool zone_intersects(json_t *texts, json_t *others)
{
	const char *text;

	ZONE_EACH(texts, text)
		if (zone_contains(others, text))
			return true;
	return false;
}

const char *zone_record_host(const char *record)
{
	const char *space = strrchr(record, ' ');

	return space ? space + 1 : record;
}

bool zone_name_is_valid(const char *name)
{
	size_t label = 0, len = 0;

	for (; name[len]; len++) {
		if (name[len] < ' ' || name[len] > '~' || name[len] == '\\')
			return false;
		if (name[len] == '.' && !label)
			return false;
		label = name[len] == '.' ? 0 : label + 1;
		if (label > LABEL_MAX)
			return false;
	}
	return label && len <= ZONE_DOMAIN_MAX;
}

bool zone_address_is_private(const char *text)
{
	static const char *const ranges[] = { "0.0.0.0/8",
					      "10.0.0.0/8",
					      "100.64.0.0/10",
					      "127.0.0.0/8",
					      "169.254.0.0/16",
					      "172.16.0.0/12",
					      "192.168.0.0/16",
					      "::1",
					      "fc00::/7",
					      "fe80::/10",
					      NULL };
	KEEL_CLEANUP(keel_networks_free) struct keel_networks networks = { 0 };
	const struct in6_addr address = keel_networks_address_parse(text);

	if (keel_networks_parse((char *const *)ranges, &networks, "", NULL))
		return false;
	return keel_networks_contain(&networks, &address);
}

bool zone_name_is_within(const char *name, const char *domain)
{
	const size_t len = strlen(name), domain_len = strlen(domain);

	if (len < domain_len || strcmp(name + len - domain_len, domain) != 0)
		return false;
	return len == domain_len || name[len - domain_len - 1] == '.';
}

bool zone_has_queries(json_t *answers)
{
	const char *key;
	json_t *answer;

	json_object_foreach(answers, key, answer)
		if (json_is_null(answer))
			return true;
	return false;
}
