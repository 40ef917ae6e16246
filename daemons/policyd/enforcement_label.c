// SPDX-License-Identifier: GPL-2.0-or-later
/* The kernel's side of the SIDs: their tuples, the processes and objects that carry them, and their reuse. */
#include <bpf/bpf.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "daemons/policyd/enforcement_private.h"
#include "tools/lib/keel/cleanup.h"

#define LABELS_AT_ONCE 64 /* requests between two reads of the ring */

unsigned enforcement_sids(const struct enforcement *e)
{
	return e->state->sids;
}

bool enforcement_remembers(const struct enforcement *e, unsigned sid, char text[OSNC_ACCESS_TEXT])
{
	return !bpf_map_lookup_elem(enforcement_map_fd(e, "facts"), &sid, text) && *text;
}

bool enforcement_remembers_cgroup(const struct enforcement *e, unsigned sid, char cgroup[OSNC_ACCESS_TEXT])
{
	return !bpf_map_lookup_elem(enforcement_map_fd(e, "cgroups"), &sid, cgroup) && *cgroup;
}

/* Lets the programs find a function's SID by its symbol. */
static int function_store(const struct enforcement *e, const struct policy_object *function, unsigned sid)
{
	const char *module = function->facts[ACCESS_FUNCTION_MODULE];
	char symbol[OSNC_ACCESS_FUNCTION] = "";

	if (!access_function_fits(function))
		return -ENAMETOOLONG;
	snprintf(symbol, sizeof(symbol), module ? "%s [%s]" : "%s", function->facts[ACCESS_FUNCTION_NAME], module);
	return bpf_map_update_elem(enforcement_map_fd(e, "functions"), symbol, &sid, BPF_ANY);
}

unsigned enforcement_function(const struct enforcement *e, const char *symbol)
{
	char padded[OSNC_ACCESS_FUNCTION] = "";
	unsigned sid;

	snprintf(padded, sizeof(padded), "%s", symbol);
	return bpf_map_lookup_elem(enforcement_map_fd(e, "functions"), padded, &sid) ? OSNC_SID_FUNCTION : sid;
}

static int tuple_store(const struct enforcement *e, const struct policy_object *object, unsigned sid)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char padded[OSNC_ACCESS_TEXT] = "", cgroup[OSNC_ACCESS_TEXT] = "";
	struct policy_object rest = *object;
	int ret;

	if (object->class == ACCESS_PROCESS && object->facts[ACCESS_PROCESS_CGROUP]) {
		snprintf(cgroup, sizeof(cgroup), "%s", object->facts[ACCESS_PROCESS_CGROUP]);
		rest.facts[ACCESS_PROCESS_CGROUP] = NULL;
		rest.facts[ACCESS_PROCESS_UNIT] = NULL;
	}
	ret = bpf_map_update_elem(enforcement_map_fd(e, "cgroups"), &sid, cgroup, BPF_ANY);
	if (!ret)
		ret = policy_object_write(&access_vocabulary, &rest, &text);
	if (!ret && text.len >= sizeof(padded))
		ret = -ENAMETOOLONG;
	if (ret)
		return ret;
	memcpy(padded, text.data, text.len);
	ret = bpf_map_update_elem(enforcement_map_fd(e, "facts"), &sid, padded, BPF_ANY);
	return ret || object->class != ACCESS_FUNCTION ? ret : function_store(e, object, sid);
}

int enforcement_remember(struct enforcement *e, const struct access_labels *labels)
{
	for (unsigned sid = OSNC_SID_FIRST_FREE; sid < labels->count; sid++) {
		const int ret = labels->slots[sid].serial > e->remembered ? tuple_store(e, &labels->objects[sid], sid)
									  : 0;

		if (ret)
			return ret;
	}
	e->remembered = labels->serial;
	return 0;
}

int enforcement_label(struct enforcement *e, const struct osnc_access_identity *identity, unsigned sid)
{
	return bpf_map_update_elem(enforcement_map_fd(e, "identities"), identity, &sid, BPF_ANY);
}

unsigned enforcement_label_get(const struct enforcement *e, const struct osnc_access_identity *identity)
{
	unsigned sid;

	return bpf_map_lookup_elem(enforcement_map_fd(e, "identities"), identity, &sid) ? OSNC_SID_UNLABELLED : sid;
}

int enforcement_iterator_open(const struct enforcement *e, const char *program)
{
	struct bpf_link *link = bpf_program__attach(bpf_object__find_program_by_name(e->object, program));
	const int iterator = link ? bpf_iter_create(bpf_link__fd(link)) : -errno;

	bpf_link__destroy(link);
	return iterator;
}

int enforcement_give_view(const struct enforcement *e)
{
	KEEL_AUTO_CLOSE int iterator = enforcement_iterator_open(e, "label_running");
	char request;

	if (iterator < 0)
		return iterator;
	return read(iterator, &request, sizeof(request)) < 0 ? -errno : 0;
}

int enforcement_label_running(struct enforcement *e)
{
	KEEL_AUTO_CLOSE int iterator = enforcement_iterator_open(e, "label_running");
	char requests[LABELS_AT_ONCE];
	ssize_t n;

	if (iterator < 0)
		return iterator;
	do {
		n = read(iterator, requests, sizeof(requests));
		if (n < 0 && errno != EAGAIN && errno != EINTR)
			return -errno;
		enforcement_beat(e);
		enforcement_drain(e);
	} while (n);
	return 0;
}

static int incarnation_advance(const struct enforcement *e, __u32 sid)
{
	const int fd = enforcement_map_fd(e, "incarnations");
	__u32 incarnation;
	const int ret = bpf_map_lookup_elem(fd, &sid, &incarnation);

	return ret ? ret : bpf_map_update_elem(fd, &sid, &(__u32){ incarnation + 1 }, BPF_ANY);
}

struct osnc_access_options enforcement_options_get(const struct enforcement *e)
{
	struct osnc_access_options options = { 0 };

	bpf_map_lookup_elem(enforcement_map_fd(e, "options"), &(__u32){ 0 }, &options);
	return options;
}

int enforcement_options_set(struct enforcement *e, const struct osnc_access_options *options)
{
	return bpf_map_update_elem(enforcement_map_fd(e, "options"), &(__u32){ 0 }, options, BPF_ANY);
}

bool enforcement_has_cgroups(const struct enforcement *e)
{
	return enforcement_options_get(e).cgroups;
}

int enforcement_enable_cgroups(struct enforcement *e, const struct access_labels *labels)
{
	struct osnc_access_options options = enforcement_options_get(e);
	int ret;

	options.cgroups = 1;
	ret = enforcement_options_set(e, &options);
	/* a task that is taking a label without a cgroup must not take the new incarnation with it */
	enforcement_settle();
	for (__u32 sid = OSNC_SID_FIRST_FREE; !ret && sid < labels->count; sid++)
		if (labels->objects[sid].class == ACCESS_PROCESS)
			ret = incarnation_advance(e, sid);
	return ret;
}

/* ---- reuse ----------------------------------------------------------------------------------------------- */

int map_dump_read(struct map_dump *dump, const struct enforcement *e, const char *name)
{
	const struct bpf_map *map = bpf_object__find_map_by_name(e->object, name);
	__u32 position;
	int ret;

	dump->count = bpf_map__max_entries(map);
	dump->keys = calloc(dump->count, bpf_map__key_size(map));
	dump->values = calloc(dump->count, bpf_map__value_size(map));
	if (!dump->keys || !dump->values)
		return -ENOMEM;
	ret = bpf_map_lookup_batch(bpf_map__fd(map), NULL, &position, dump->keys, dump->values, &dump->count, NULL);
	/* ENOENT marks the end of the map */
	return ret == -ENOENT ? 0 : ret ? ret : -EAGAIN;
}

void map_dump_free(struct map_dump *dump)
{
	free(dump->keys);
	free(dump->values);
}

/* A process that this misses is not given another's rights: it finds its incarnation outdated and asks again. */
static void processes_keep(const struct enforcement *e, struct access_labels *labels)
{
	DIR *directory = opendir("/proc");
	const struct dirent *entry;

	if (!directory)
		return;
	while ((entry = readdir(directory))) {
		const long pid = strtol(entry->d_name, NULL, 10);
		KEEL_AUTO_CLOSE int fd = pid > 0 ? (int)syscall(SYS_pidfd_open, pid, 0) : -1;
		struct osnc_access_subject subject;

		if (fd >= 0 && !bpf_map_lookup_elem(enforcement_map_fd(e, "subjects"), &fd, &subject))
			access_label_keep(labels,
					  subject.sid ? subject.sid : enforcement_label_get(e, &subject.identity));
	}
	closedir(directory);
}

static int creators_keep(const struct enforcement *e, struct access_labels *labels, const char *map)
{
	struct map_dump dump = { 0 };
	const int ret = map_dump_read(&dump, e, map);

	for (__u32 i = 0; !ret && i < dump.count; i++)
		access_label_keep(labels, ((const __u32 *)dump.values)[i]);
	map_dump_free(&dump);
	return ret;
}

/* Also forgets the executables that were refused a SID, so that they ask again. */
static int identities_prune(const struct enforcement *e, const struct access_labels *labels)
{
	struct map_dump dump = { 0 };
	int ret = map_dump_read(&dump, e, "identities");

	for (__u32 i = 0; !ret && i < dump.count; i++) {
		const struct osnc_access_identity *identity = (const struct osnc_access_identity *)dump.keys + i;
		const __u32 sid = ((const __u32 *)dump.values)[i];

		if (sid >= labels->count || labels->slots[sid].state == ACCESS_SLOT_RETIRED)
			ret = bpf_map_delete_elem(enforcement_map_fd(e, "identities"), identity);
		if (ret == -ENOENT)
			ret = 0;
	}
	map_dump_free(&dump);
	return ret;
}

static int incarnations_advance(const struct enforcement *e, const struct access_labels *labels)
{
	int ret = 0;

	for (__u32 sid = OSNC_SID_FIRST_FREE; !ret && sid < labels->count; sid++)
		if (labels->slots[sid].state == ACCESS_SLOT_RETIRED)
			ret = incarnation_advance(e, sid);
	return ret;
}

int enforcement_withdraw(struct enforcement *e, struct access_labels *labels)
{
	int ret;

	processes_keep(e, labels);
	ret = identities_prune(e, labels);
	if (ret)
		return ret;
	enforcement_settle();
	/* no task can take a retired SID any more, but one may have since the first pass */
	processes_keep(e, labels);
	ret = incarnations_advance(e, labels);
	if (ret)
		return ret;
	enforcement_settle();
	/* no task acts under a retired SID any more, so no new object or record gets one */
	ret = creators_keep(e, labels, "makers");
	if (!ret)
		ret = creators_keep(e, labels, "linkers");
	if (!ret)
		enforcement_drain(e);
	return ret;
}
