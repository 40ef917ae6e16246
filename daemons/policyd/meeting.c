// SPDX-License-Identifier: GPL-2.0-or-later
/* Who the kernel meets gets a label: processes that ask for something, extensions that are installed, their devices. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/policyd/manager.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define NAMES_MOST \
	32 /* of extensions, or of programs that ask, of one owner that are told apart: identifiers are for all */

static bool is_file(const char *path, const struct osnc_access_identity *identity)
{
	struct stat st;

	return !stat(path, &st) && st.st_ino == identity->inode &&
	       (major(st.st_dev) << 20 | minor(st.st_dev)) == identity->device &&
	       (uint64_t)st.st_ctim.tv_sec * 1000000000 + (uint64_t)st.st_ctim.tv_nsec == identity->changed;
}

/* Who ran before the kernel could say the path: /proc may speak of another file by now, so that only the file itself counts. */
static void find_path(const struct osnc_access_record *record, char path[OSNC_ACCESS_TEXT])
{
	char link[64];
	ssize_t n;

	snprintf(link, sizeof(link), "/proc/%u/exe", record->process);
	n = readlink(link, path, OSNC_ACCESS_TEXT - 1);
	path[n > 0 ? n : 0] = '\0';
	if (!is_file(path, &record->identity))
		*path = '\0';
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

/* Whether it is a new one of an owner who has as many as he may from the SID first on. name, owner: which facts those are. */
static bool is_too_many(const struct manager *m, const struct policy_object *object, unsigned name, unsigned owner,
			unsigned first)
{
	unsigned n = 0;

	for (unsigned i = OSNC_SID_FIRST_FREE; i < m->labels.count; i++) {
		const struct policy_object *o = &m->labels.objects[i];

		if (o->class != object->class || !o->facts[name] || strcmp(o->facts[owner], object->facts[owner]) != 0)
			continue;
		if (!strcmp(o->facts[name], object->facts[name]))
			return false;
		n += i >= first && m->labels.slots[i].state != ACCESS_SLOT_FREE;
	}
	return n >= NAMES_MOST && access_label_next(&m->labels) >= first;
}

void meeting_process(const struct osnc_access_meeting *meeting, void *arg)
{
	struct manager *m = arg;
	const unsigned reserve = reclaim_reserve(&m->labels);
	struct policy_object process = { ACCESS_PROCESS, { NULL } };
	char path[OSNC_ACCESS_TEXT], uid[12];
	int ret;

	/* labelled ahead of need, but the last quarter is for those who ask */
	if (meeting->record.verdict != OSNC_ACCESS_PENDING && access_label_next(&m->labels) > reserve) {
		m->requests++;
		return;
	}
	/* the request at exec, which had the path, was answered in the meantime */
	if (!*meeting->path && enforcement_label_get(m->enforcement, &meeting->record.identity))
		return;
	memcpy(path, meeting->path, sizeof(path));
	path[sizeof(path) - 1] = '\0';
	if (!*path)
		find_path(&meeting->record, path);
	/* a label without a path would stick to the file, and no process waits for it */
	if (!*path && enforcement_process_is_gone(m->enforcement, &meeting->record))
		return;
	snprintf(uid, sizeof(uid), "%u", meeting->record.identity.uid);
	process.facts[ACCESS_PROCESS_EXE] = path;
	process.facts[ACCESS_PROCESS_UID] = uid;
	if (!*path || !can_be_kept(&process, path) ||
	    (meeting->record.identity.uid && is_too_many(m, &process, ACCESS_PROCESS_EXE, ACCESS_PROCESS_UID, reserve)))
		process.facts[ACCESS_PROCESS_EXE] = NULL;
	ret = enforcement_label(m->enforcement, &meeting->record.identity, label(m, &process));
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
		if (is_too_many(m, &object, ACCESS_EXTENSION_NAME, ACCESS_EXTENSION_OWNER, OSNC_SID_FIRST_FREE))
			object.facts[ACCESS_EXTENSION_NAME] = NULL;
	}
	if (!can_be_kept(&object, name))
		object.facts[0] = NULL;
	return label(m, &object);
}
