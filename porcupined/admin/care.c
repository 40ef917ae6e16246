// SPDX-License-Identifier: GPL-2.0-or-later
/* Long work on a store. */
#include <errno.h>
#include <string.h>

#include "porcupined/admin/verb.h"
#include "porcupined/store/store.h"
#include "porcupined/store/upkeep/reclaim.h"
#include "tools/lib/keel/cleanup.h"

json_t *admin_findings(struct keel_buffer *report)
{
	json_t *findings = json_array();
	char *line, *rest;

	report->failed = 0; /* full: what did not fit is counted all the same */
	if (report->limit && report->len == report->limit)
		report->len--;
	report->limit = 0;
	keel_buffer_text(report);
	rest = (char *)report->data;
	while (report->len && (line = strsep(&rest, "\n"))) {
		if (!*line || !json_array_append_new(findings, json_string(line)))
			continue;
		for (char *at = line; *at; at++) /* it is not UTF-8 */
			if ((uint8_t)*at >= 0x80)
				*at = '?';
		json_array_append_new(findings, json_string(line));
	}
	return findings;
}

ADMIN_RUN(admin_scrub)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer report;
	struct store_scrub s = { 0 };
	int ret;

	keel_buffer_init(&report, ADMIN_FINDINGS_MAX);
	ret = store_scrub(admin->store, admin->progress, admin->arg, &report, &s);
	if (ret)
		return admin_say(error, ret, ret == -ECANCELED ? "cancelled" : "scrub: %s", strerror(-ret));
	*result = json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o}", "segments", (json_int_t)s.segments, "records",
			    (json_int_t)s.records, "octets", (json_int_t)s.octets, "bad_records",
			    (json_int_t)s.bad_records, "missing", (json_int_t)s.missing, "index_errors",
			    (json_int_t)s.index_errors, "missing_segments", (json_int_t)s.missing_segments, "findings",
			    admin_findings(&report));
	json_object_update_new(*result, json_pack("{s:I, s:I, s:I}", "repaired", (json_int_t)s.repaired, "unrepaired",
						  (json_int_t)s.unrepaired, "lost", (json_int_t)s.lost));
	return 0;
}

ADMIN_RUN(admin_compact)
{
	const json_t *dead = json_object_get(request, "min_dead");
	json_int_t min_dead = dead ? json_integer_value(dead) : 0;
	uint64_t freed = 0;
	int ret;

	if ((dead && !json_is_integer(dead)) || min_dead < 0 || min_dead > 100)
		return admin_say(error, -EINVAL, "\"min_dead\" is not a percentage");
	ret = admin->bounds_dead ? store_seal_if_dead(admin->store, (unsigned)min_dead) : 0;
	if (!ret && !dead)
		ret = store_reclaim(admin->store, admin->progress, admin->arg, &freed);
	else if (!ret)
		ret = store_compact(admin->store, (unsigned)min_dead, admin->progress, admin->arg, &freed);
	if (ret == -EBUSY)
		return admin_say(error, ret, "cannot compact while a backup is running");
	if (ret == -ENODATA)
		return admin_say(error, ret, "cannot compact");
	if (ret)
		return admin_say(error, ret, ret == -ECANCELED ? "cancelled" : "compact: %s", strerror(-ret));
	*result = json_pack("{s:I}", "freed", (json_int_t)freed);
	return 0;
}

ADMIN_RUN(admin_accept_loss)
{
	const int ret = admin->store ? store_accept_loss(admin->store) : -EPERM;
	size_t n;

	if (ret == -EPERM)
		return admin_say(error, ret,
				 "cannot accept a loss on a member of a cluster: run porcupinectl cluster remove on "
				 "another node, move this node's store.path aside and join again");
	if (ret)
		return admin_say(error, ret, "cannot record the loss: %s", strerror(-ret));
	store_missing_segments(admin->store, &n);
	*result = json_pack("{s:I, s:b}", "segments", (json_int_t)n, "restart", n && admin->queue);
	return 0;
}
