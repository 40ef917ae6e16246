// SPDX-License-Identifier: GPL-2.0-or-later
/* Who the kernel meets gets a label: processes that ask for something, extensions that are installed, their devices. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/policyd/manager.h"
#include "daemons/policyd/mounts.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define NAMES_MOST \
	32 /* of extensions, or of programs that ask, of one owner that are told apart: identifiers are for all */

#define CGROUPS_MAX (2 * NAMES_MOST) /* labels of one user among the last quarter, with or without a path */
#define MINOR_BITS 20                /* of the kernel's device numbers */

/* The file's path in the daemon's mount namespace; empty if it has none. Returns 0 or -errno. */
static int request_find_path(const struct osnc_access_execution *request, char path[OSNC_ACCESS_TEXT])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer mountinfo = { 0 };
	const uint32_t device = request->meeting.record.identity.device;
	const struct mounts_file file = { device >> MINOR_BITS, device & ((1u << MINOR_BITS) - 1), request->device_path,
					  request->below_mount };
	int ret;

	snprintf(path, OSNC_ACCESS_TEXT, "%s", request->meeting.path);
	if (!*request->device_path)
		return 0;
	ret = keel_disk_read(AT_FDCWD, "/proc/self/mountinfo", &mountinfo);
	if (!ret)
		mounts_resolve(keel_buffer_text(&mountinfo), &file, path, OSNC_ACCESS_TEXT);
	return ret;
}

/* The SID of an object; a new one is in the matrix when this returns. One that nobody has if there is none left: refused at once, until SIDs are reclaimed. */
static unsigned label(struct manager *m, const struct policy_object *object)
{
	unsigned sid;
	int ret = access_label(&m->labels, object, &sid);

	m->requests++;
	if (!ret)
		ret = manager_publish_labels(m);
	if (!ret)
		return sid;
	keel_count(&manager_metric.exhausted);
	return UINT32_MAX;
}

/* Whether the object, with this name that a user has chosen, fits the kernel's map, can be read from there again, and can stand in an audit record. */
static bool can_be_kept(const struct policy_object *object, const char *name)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	json_auto_t *utf8 = json_string(name);

	for (; *name; name++)
		if ((unsigned char)*name < ' ' || *name == 0x7f)
			return false;
	return utf8 && !policy_object_write(&access_vocabulary, object, &text) && text.len < OSNC_ACCESS_TEXT;
}

/* Whether the extension has a new name, and its owner as many names as one may have. */
static bool extension_exceeds_names(const struct manager *m, const struct policy_object *extension)
{
	unsigned n = 0;

	for (unsigned sid = OSNC_SID_FIRST_FREE; sid < m->labels.count; sid++) {
		const struct policy_object *other = &m->labels.objects[sid];

		if (other->class == ACCESS_EXTENSION && other->facts[ACCESS_EXTENSION_NAME])
			n += !strcmp(other->facts[ACCESS_EXTENSION_OWNER], extension->facts[ACCESS_EXTENSION_OWNER]);
	}
	return n >= NAMES_MOST && !access_label_find(&m->labels, extension);
}

/* The labels of the process's user from the SID first on, with a path if named is set. */
static unsigned user_count_labels(const struct manager *m, const struct policy_object *process, unsigned first,
				  bool named)
{
	unsigned n = 0;

	for (unsigned sid = first; sid < m->labels.count; sid++) {
		const struct policy_object *other = &m->labels.objects[sid];

		if (other->class != ACCESS_PROCESS || m->labels.slots[sid].state == ACCESS_SLOT_FREE)
			continue;
		if (!named || other->facts[ACCESS_PROCESS_EXE])
			n += !strcmp(other->facts[ACCESS_PROCESS_UID], process->facts[ACCESS_PROCESS_UID]);
	}
	return n;
}

/* Whether the process would take a SID of the last quarter, which one user other than root must not use up. */
static bool process_takes_reserve(const struct manager *m, const struct policy_object *process)
{
	if (!strcmp(process->facts[ACCESS_PROCESS_UID], "0") || access_label_find(&m->labels, process))
		return false;
	return access_label_next(&m->labels) >= reclaim_reserve(&m->labels);
}

static unsigned process_label(struct manager *m, struct policy_object *process)
{
	const unsigned reserve = reclaim_reserve(&m->labels);

	if (process_takes_reserve(m, process) && user_count_labels(m, process, reserve, true) >= NAMES_MOST)
		process->facts[ACCESS_PROCESS_EXE] = NULL;
	/* without its cgroup, a container's process could fall into a domain of the host */
	if (process_takes_reserve(m, process) && user_count_labels(m, process, reserve, false) >= CGROUPS_MAX) {
		m->requests++;
		keel_count(&manager_metric.exhausted);
		return UINT32_MAX;
	}
	return label(m, process);
}

void meeting_process(const struct osnc_access_execution *request, void *arg)
{
	const struct osnc_access_record *record = &request->meeting.record;
	char path[OSNC_ACCESS_TEXT], cgroup[OSNC_ACCESS_TEXT], unit[OSNC_ACCESS_TEXT], uid[12];
	struct policy_object process = { ACCESS_PROCESS, { path, uid } };
	struct manager *m = arg;
	int ret;

	/* labelled ahead of need, but the last quarter is for those who ask */
	if (record->verdict != OSNC_ACCESS_PENDING && access_label_next(&m->labels) > reclaim_reserve(&m->labels)) {
		m->requests++;
		return;
	}
	/* an earlier request was answered in the meantime */
	if (enforcement_label_get(m->enforcement, &record->identity))
		return;
	snprintf(uid, sizeof(uid), "%u", record->identity.uid);
	ret = request_find_path(request, path);
	if (!*path || !can_be_kept(&process, path))
		process.facts[ACCESS_PROCESS_EXE] = NULL;
	record_sanitize(cgroup, request->cgroup, sizeof(cgroup));
	if (*cgroup)
		access_process_set_cgroup(&process, cgroup, unit);
	if (!ret)
		ret = enforcement_label(m->enforcement, &record->identity, process_label(m, &process));
	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot label a process", "why", strerror(-ret), NULL);
}

unsigned meeting_extension(bool extension, const char *name, unsigned owner, void *arg)
{
	struct policy_object object = { extension ? ACCESS_EXTENSION : ACCESS_DEVICE, { name } };
	struct manager *m = arg;
	char text[12];

	snprintf(text, sizeof(text), "%u", owner);
	if (extension) {
		object.facts[ACCESS_EXTENSION_OWNER] = text;
		if (extension_exceeds_names(m, &object))
			object.facts[ACCESS_EXTENSION_NAME] = NULL;
	}
	if (!can_be_kept(&object, name))
		object.facts[0] = NULL;
	return label(m, &object);
}
