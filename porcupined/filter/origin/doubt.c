// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/origin/doubt.h"

#include "porcupined/filter/origin/answers.h"
#include "porcupined/filter/origin/spf_term.h"
#include "tools/lib/keel/cleanup.h"

#define NAMES_MAX 10 /* PTR names that are tried, as in RFC 7208 4.6.4 */

static const struct doubt failed_spf = { .name = "spf", .text = "SPF fails" };
static const struct doubt bad_greeting = { .name = "helo", .text = "the client greets without a domain name" };
static const struct doubt missing_name = { .name = "ptr", .text = "the client has no confirmed name" };

/* An address is not a name, with or without brackets. */
static bool name_is_qualified(const char *name)
{
	const char *dot = strchr(name, '.');

	if (*name == '[' || !dot || dot == name || !dot[1])
		return false;
	return !strchr(name, ':') && name[strspn(name, ".0123456789")];
}

/* Whether the name leads to the client, or might if DNS had answered. */
static bool name_may_confirm(const char *name, const char *client, json_t *answers)
{
	const struct in6_addr wanted = keel_networks_address_parse(client);
	const char *text;
	json_t *addresses;

	if (!zone_name_is_valid(name) || !name_is_qualified(name))
		return false;
	addresses = zone_lookup(answers, strchr(client, ':') ? "AAAA" : "A", name);
	ZONE_EACH(addresses, text) {
		const struct in6_addr address = keel_networks_address_parse(text);

		if (IN6_ARE_ADDR_EQUAL(&address, &wanted))
			return true;
	}
	return !addresses;
}

static bool client_lacks_name(const char *client, json_t *answers)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer reverse = { 0 };
	bool lacks_name;
	json_t *names;

	spf_reverse_append(&(struct spf_query){ .address = client, .domain = "", .local = "", .helo = "" }, &reverse);
	if (!keel_buffer_text(&reverse))
		return false;
	names = zone_lookup(answers, "PTR", keel_buffer_text(&reverse));
	lacks_name = names != NULL;
	/* The caller gets all queries at once. */
	for (size_t i = 0; i < json_array_size(names) && i < NAMES_MAX; i++)
		if (name_may_confirm(json_string_value(json_array_get(names, i)), client, answers))
			lacks_name = false;
	return lacks_name;
}

const struct doubt *doubt_find(const struct origin *origin, json_t *answers)
{
	if (origin_proof(origin) != ORIGIN_PROOF_NONE)
		return NULL;
	if (origin->spf.result == SPF_FAIL)
		return &failed_spf;
	if (!name_is_qualified(origin->helo))
		return &bad_greeting;
	return client_lacks_name(origin->address, answers) ? &missing_name : NULL;
}
