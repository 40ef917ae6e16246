// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The bound on a front's memory. The core measures it, which holds for a front that is stuck or captured too. An rlimit
 * would count address space, such as unused stacks, and leave a front that has leaked running without memory.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "porcupined/daemon/fronts/front.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define REVIEW_US 200000
#define STATUS_SIZE 8192
#define CGROUP_LINE "\n0::"
#define SESSION_PERCENT_MAX 50
#define MESSAGE_COPIES 8
#define SESSION_BYTES (1u << 20) /* TLS, messages read ahead, and output that the client has not read */

/* Returns UINT64_MAX if the cgroup has no limit of its own. */
static uint64_t cgroup_limit_read(const char *cgroup, size_t len)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	char path[PATH_MAX];
	const char *text;
	uint64_t limit;

	snprintf(path, sizeof(path), "/sys/fs/cgroup%.*s/memory.max", (int)len, cgroup);
	if (keel_disk_read(AT_FDCWD, path, &value))
		return UINT64_MAX;
	text = keel_buffer_text(&value);
	if (!text || keel_number_read(&text, KEEL_DECIMAL, UINT64_MAX, &limit))
		return UINT64_MAX;
	return limit;
}

/* The machine's memory, or the least limit of the node's cgroup and its ancestors, such as the unit's MemoryMax=. */
static uint64_t memory_available(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer lines = { 0 };
	uint64_t bytes = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
	const char *cgroup;

	keel_buffer_putc(&lines, '\n');
	if (keel_disk_read(AT_FDCWD, "/proc/self/cgroup", &lines))
		return bytes;
	cgroup = strstr(keel_buffer_text(&lines) ?: "", CGROUP_LINE);
	if (!cgroup)
		return bytes;
	cgroup += strlen(CGROUP_LINE);
	for (const char *at = cgroup + strcspn(cgroup, "\n"); at; at = memrchr(cgroup, '/', (size_t)(at - cgroup))) {
		const uint64_t limit = cgroup_limit_read(cgroup, (size_t)(at - cgroup));

		bytes = MIN(bytes, limit);
	}
	return bytes;
}

/* What the other limits permit one client beside the other sessions. Their peak counts: malloc may keep their memory. */
static uint64_t memory_permitted(const struct front *front)
{
	const struct rules *rules = front->fronts->rules;
	uint64_t permitted = rules->settings.imap_cache_size + rules->settings.memory_per_user;

	permitted += MESSAGE_COPIES * rules->smtp.message_size;
	permitted += (uint64_t)SESSION_BYTES * front_sessions_peak(front);
	return permitted;
}

/*
 * The views of open mailboxes are not a leak. The front refuses large commands beyond this limit, so the core believes
 * its report up to it. The other half of the machine is for the core and the rest of the fronts.
 */
static void session_limit_update(struct front *front)
{
	const uint64_t percent = MIN(2 * front->fronts->rules->settings.front_memory_percent, SESSION_PERCENT_MAX);
	const bool is_limited = percent && front->fronts->kind == LINK_ACCESS;

	front->session_memory_limit = is_limited ? memory_available() / 100 * percent : 0;
	front->shared->session_memory.limit = front->session_memory_limit;
}

static bool memory_is_close(uint64_t bytes, uint64_t bound)
{
	return bytes > bound / 4 * 3;
}

/* Returns false if the size is unknown. A process that has ended has none of the lines, and so no memory. */
static bool memory_measure(const struct front *front, uint64_t *bytes)
{
	static const char *const names[] = { "\nRssAnon:", "\nRssShmem:", "\nVmSwap:" };
	char status[STATUS_SIZE];
	const ssize_t len = pread(front->status_fd, status, sizeof(status) - 1, 0);

	if (len < 0)
		return false;
	status[len] = '\0';
	*bytes = 0;
	for (size_t i = 0; i < KEEL_COUNT(names); i++) {
		const char *line = strstr(status, names[i]);

		if (line)
			*bytes += (uint64_t)strtoull(line + strlen(names[i]), NULL, 10) << 10;
	}
	return true;
}

static void memory_review(evutil_socket_t fd, short what, void *arg)
{
	static struct keel_log_limit unknown_limit = { .burst = 1, .interval = 3600 };
	static struct keel_log_limit near_limit = { .burst = 1, .interval = 600 };
	struct front *front = arg;
	uint64_t bytes, bound, known;

	if (front->fd < 0 || !front->fronts->rules->settings.front_memory_percent)
		return;
	if (!memory_measure(front, &bytes)) {
		keel_log_limited(&unknown_limit, KEEL_LOG_WARNING, "limits.front_memory_percent has no effect", "front",
				 front->fronts->name, "why", "cannot read its status in /proc", NULL);
		return;
	}
	known = front->shared->session_memory.peak;
	known = MIN(known, front->session_memory_limit);
	bytes -= MIN(bytes, known);
	bound = memory_permitted(front);
	/* A cgroup's limit can change at any time, but only a large front is worth reading its files so often. */
	if (memory_is_close(bytes, bound)) {
		const uint64_t share = memory_available() / 100 * front->fronts->rules->settings.front_memory_percent;

		bound = MAX(bound, share);
	}
	if (bytes > bound) {
		front_end(front, "it has exceeded limits.front_memory_percent");
		return;
	}
	if (memory_is_close(bytes, bound))
		keel_log_limited(&near_limit, KEEL_LOG_WARNING, "a front is close to limits.front_memory_percent",
				 "front", front->fronts->name, "bytes", KEEL_N(bytes), "limit", KEEL_N(bound), NULL);
	evtimer_add(&front->memory_timer, &(struct timeval){ .tv_usec = REVIEW_US });
}

void front_memory_init(struct front *front)
{
	evtimer_assign(&front->memory_timer, front->fronts->base, memory_review, front);
}

/* Not before it is ready: until its exec, the process has the memory of the core. */
void front_memory_watch(struct front *front)
{
	const bool is_due = front->is_ready && front->fronts->rules->settings.front_memory_percent;

	session_limit_update(front);
	if (is_due && !evtimer_pending(&front->memory_timer, NULL))
		evtimer_add(&front->memory_timer, &(struct timeval){ .tv_usec = REVIEW_US });
}

void front_memory_exit(struct front *front)
{
	event_del(&front->memory_timer);
	keel_close_at(&front->status_fd);
}
