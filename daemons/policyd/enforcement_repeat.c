// SPDX-License-Identifier: GPL-2.0-or-later
/* The kernel's counts of the decisions that it has recorded once. */
#include <bpf/bpf.h>
#include <errno.h>
#include <stdio.h>

#include "daemons/policyd/enforcement_private.h"
#include "tools/lib/keel/cleanup.h"

int enforcement_set_repeats(struct enforcement *e, bool all_verdicts)
{
	struct osnc_access_options options = enforcement_options_get(e);

	options.repeats = all_verdicts;
	e->counts_all_repeats = all_verdicts;
	return enforcement_options_set(e, &options);
}

bool enforcement_count_repeat(struct enforcement *e, const struct osnc_access_record *record, const char *function)
{
	struct osnc_access_decision key = { .event = record->event,
					    .source = record->source,
					    .target = record->target,
					    .operation = record->operation,
					    .verdict = record->verdict,
					    .generation = record->generation };
	const int fd = enforcement_map_fd(e, "repeats");
	__u64 count = 0;

	if (record->verdict != OSNC_ACCESS_PERMITTED && !e->counts_all_repeats)
		return false;
	snprintf(key.function, sizeof(key.function), "%s", function);
	/* the subject is an extension, so the LSM programs do not change this entry */
	if (!bpf_map_lookup_elem(fd, &key, &count))
		count++;
	return !bpf_map_update_elem(fd, &key, &count, BPF_ANY) && count;
}

int enforcement_flush_repeats(struct enforcement *e)
{
	KEEL_CLEANUP(map_dump_free) struct map_dump dump = { 0 };
	const int fd = enforcement_map_fd(e, "repeats");
	struct osnc_access_decision first;
	int ret;

	if (bpf_map_get_next_key(fd, NULL, &first) == -ENOENT)
		return 0;
	ret = map_dump_read(&dump, e, "repeats");
	if (ret)
		return ret;
	/* a count follows the record that it belongs to */
	enforcement_drain(e);
	for (__u32 i = 0; i < dump.count; i++) {
		const struct osnc_access_decision *decision = (const struct osnc_access_decision *)dump.keys + i;
		__u64 count;

		if (!bpf_map_lookup_and_delete_elem(fd, decision, &count) && count)
			e->face.repeats(decision, count, e->face.arg);
	}
	return 0;
}
