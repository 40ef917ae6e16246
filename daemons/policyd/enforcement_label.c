// SPDX-License-Identifier: GPL-2.0-or-later
/* The kernel's side of the SIDs: their tuples, the processes and objects that carry them, and their reuse. */
#include <bpf/bpf.h>
#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "daemons/policyd/enforcement_private.h"
#include "tools/lib/keel/cleanup.h"

#define INITIAL_PID_NAMESPACE 0xeffffffcu /* its inode: PROC_PID_INIT_INO */

unsigned enforcement_sids(const struct enforcement *e)
{
	return e->state->sids;
}

bool enforcement_remembers(const struct enforcement *e, unsigned sid, char text[OSNC_ACCESS_TEXT])
{
	return !bpf_map_lookup_elem(enforcement_map_fd(e, "facts"), &sid, text) && *text;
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
	char padded[OSNC_ACCESS_TEXT] = "";
	int ret = policy_object_write(&access_vocabulary, object, &text);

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

bool enforcement_process_is_gone(const struct enforcement *e, const struct osnc_access_record *record)
{
	KEEL_AUTO_CLOSE int fd = (int)syscall(SYS_pidfd_open, record->process, 0);
	struct osnc_access_subject subject;
	struct stat namespace;

	/* records have the process IDs of the initial namespace */
	if (stat("/proc/self/ns/pid", &namespace) || namespace.st_ino != INITIAL_PID_NAMESPACE)
		return false;
	/* a pidfd is readable once the process has ended, even before it is reaped */
	if (fd < 0 ? errno == ESRCH : poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, 0) > 0)
		return true;
	return !bpf_map_lookup_elem(enforcement_map_fd(e, "subjects"), &fd, &subject) && subject.identity.inode &&
	       (subject.identity.inode != record->identity.inode || subject.identity.device != record->identity.device);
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
	const int fd = enforcement_map_fd(e, "incarnations");

	for (__u32 sid = OSNC_SID_FIRST_FREE; sid < labels->count; sid++) {
		__u32 incarnation;

		if (labels->slots[sid].state != ACCESS_SLOT_RETIRED)
			continue;
		if (bpf_map_lookup_elem(fd, &sid, &incarnation) ||
		    bpf_map_update_elem(fd, &sid, &(__u32){ incarnation + 1 }, BPF_ANY))
			return -errno;
	}
	return 0;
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
