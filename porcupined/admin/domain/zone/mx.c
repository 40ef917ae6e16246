// SPDX-License-Identifier: GPL-2.0-or-later
/* The domain's MX records. */
#include "porcupined/admin/domain/zone/check.h"
#include "tools/lib/keel/number.h"

static uint64_t mx_preference(const char *record)
{
	uint64_t preference = 0;

	keel_number_read(&record, KEEL_DECIMAL, UINT16_MAX, &preference);
	return preference;
}

static void mx_check_ours(struct zone_check *check, const char *record)
{
	const char *host = zone_record_host(record);

	zone_target_note_alias(check, host, true);
	if (zone_target_report_stray(check, host))
		return;
	if (json_array_size(zone_lookup(check->answers, "CNAME", host)))
		zone_report(check, ZONE_WARNING, "%s is a CNAME, which some senders refuse: give it A or AAAA records",
			    host);
	else
		zone_report(check, ZONE_OK, "%s", record);
}

/* best: the lowest preference that may lead here. */
static void mx_check(struct zone_check *check, const char *record, uint64_t best)
{
	const char *host = zone_record_host(record);
	const enum zone_target target = zone_target_classify(check, host);

	if (!*host)
		zone_report(check, ZONE_ERROR, "the null MX record refuses all mail: remove it");
	else if (target == ZONE_TARGET_OURS)
		mx_check_ours(check, record);
	else if (target == ZONE_TARGET_UNKNOWN)
		zone_report(check, ZONE_UNKNOWN, "DNS gave no answer on whether %s is a node", host);
	else if (target == ZONE_TARGET_MISSING)
		zone_report(check, ZONE_WARNING, "%s has no address: remove its MX record", host);
	else if (zone_mx_is_declared(&check->facts->site, host))
		zone_report(check, ZONE_OK, "%s, listed in mta_sts.mx", record);
	else
		zone_report(check, mx_preference(record) <= best ? ZONE_ERROR : ZONE_WARNING,
			    "%s is not a node: remove its MX record, or list it in mta_sts.mx if it forwards mail here",
			    host);
}

static bool nodes_have_address(struct zone_check *check, json_t *addresses)
{
	const char *node;

	ZONE_EACH(check->facts->site.exchangers, node) {
		json_auto_t *own = zone_lookup_addresses(check->answers, node);

		if (zone_intersects(own, addresses))
			return true;
	}
	return false;
}

void zone_check_mx(struct zone_check *check)
{
	const struct site *site = &check->facts->site;
	json_t *records = zone_lookup(check->answers, "MX", check->name);
	json_auto_t *reached = json_array(); /* names and addresses */
	uint64_t best = UINT64_MAX;
	bool indirect = false;
	const char *record, *node;

	if (!records) {
		zone_report_unknown(check, check->name);
		return;
	}
	ZONE_EACH(records, record) {
		const char *host = zone_record_host(record);
		const enum zone_target target = zone_target_classify(check, host);
		json_auto_t *addresses = NULL;

		if (target == ZONE_TARGET_MISSING || (target == ZONE_TARGET_OTHER && !zone_mx_is_declared(site, host)))
			continue;
		addresses = zone_lookup_addresses(check->answers, host);
		json_array_append_new(reached, json_string(host));
		json_array_extend(reached, addresses);
		/* A gateway or a load balancer may reach every node. */
		if (!zone_contains(site->exchangers, host))
			indirect |= check->addresses_unknown || !nodes_have_address(check, addresses);
		if (mx_preference(record) < best)
			best = mx_preference(record);
	}
	ZONE_EACH(records, record)
		mx_check(check, record, best);
	if (best == UINT64_MAX) {
		zone_report(check, ZONE_ERROR, "no MX record leads to this site");
		zone_fix_expected(check, "MX");
		return;
	}
	ZONE_EACH(site->exchangers, node) {
		json_auto_t *addresses = zone_lookup_addresses(check->answers, node);

		if (zone_contains(reached, node) || zone_intersects(addresses, reached))
			continue;
		check->mx_differs = true;
		if (indirect || json_array_size(records) >= SITE_SPF_MX_MAX)
			continue;
		zone_report(check, ZONE_WARNING, "the node %s has no MX record", node);
		zone_fix(check, "MX", json_sprintf("%u %s.", (unsigned)best, node));
	}
}
