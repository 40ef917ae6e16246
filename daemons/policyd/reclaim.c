// SPDX-License-Identifier: GPL-2.0-or-later
/* Frees the SIDs of executables that no longer run, and of kernel modules that the policy no longer names. */
#include <string.h>

#include "daemons/policyd/manager.h"
#include "tools/lib/keel/log.h"

unsigned reclaim_reserve(const struct access_labels *labels)
{
	return labels->limit - (labels->limit - OSNC_SID_FIRST_FREE) / 4;
}

static void reclaim_run(struct manager *m)
{
	const struct access_module_table *modules = &m->book->modules;
	int ret;

	access_labels_retire(&m->labels);
	for (const struct access_module_entry *entry = modules->entries; entry < modules->entries + modules->count;
	     entry++)
		if (entry->key.kind == OSNC_MODULE_KEY_LABEL || entry->key.kind == OSNC_MODULE_KEY_UNLOAD)
			access_label_keep(&m->labels, entry->value);
	for (unsigned i = 0; i < m->book->digests.count; i++)
		access_label_keep(&m->labels, m->book->digests.entries[i].value);
	ret = enforcement_withdraw(m->enforcement, &m->labels);
	if (ret) {
		keel_log(KEEL_LOG_ERROR, "cannot reclaim identifiers", "why", strerror(-ret), NULL);
		for (unsigned sid = OSNC_SID_FIRST_FREE; sid < m->labels.count; sid++)
			access_label_keep(&m->labels, sid);
	}
	/* while their SIDs still have the same tuples */
	record_flush_repeats(m);
	manager_metric.reclaimed += access_labels_release(&m->labels);
}

void reclaim_if_scarce(struct manager *m, bool eager)
{
	const unsigned dynamic = m->labels.limit - OSNC_SID_FIRST_FREE;

	/* without a book, a predecessor's policy is active and its references are not known */
	if (!m->enforcement || !m->book || m->requests < (eager ? 1 : dynamic / 16))
		return;
	/* early enough for the requests that arrive meanwhile to stay below the reserve */
	if (access_label_next(&m->labels) + dynamic / 8 <= reclaim_reserve(&m->labels))
		return;
	m->requests = 0;
	reclaim_run(m);
}
