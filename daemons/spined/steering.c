// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/steering.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define MASK_WORDS (CPU_SETSIZE / 32)
#define MASK_TEXT (MASK_WORDS * 9 + 1)

static bool file_read(const char *path, char text[MASK_TEXT])
{
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
	const ssize_t length = fd < 0 ? -1 : read(fd, text, MASK_TEXT - 1);

	text[length > 0 ? length : 0] = '\0';
	return length > 0;
}

/* Masks are hexadecimal, most significant first, with a comma after every 32 bits. */
static bool mask_read(const char *path, cpu_set_t *mask)
{
	char text[MASK_TEXT];
	size_t cpu = 0;

	CPU_ZERO(mask);
	if (!file_read(path, text))
		return false;
	for (size_t i = strcspn(text, "\n"); i--;) {
		const unsigned long digit = strtoul((char[]){ text[i], '\0' }, NULL, 16);

		for (unsigned bit = 0; text[i] != ',' && bit < 4; bit++, cpu++)
			if (digit >> bit & 1)
				CPU_SET(cpu, mask);
	}
	return true;
}

static void mask_write(const char *path, const cpu_set_t *mask)
{
	KEEL_AUTO_CLOSE int fd = open(path, O_WRONLY | O_CLOEXEC);
	char text[MASK_TEXT];
	size_t length = 0;

	for (size_t word = MASK_WORDS; word--;) {
		uint32_t bits = 0;

		for (unsigned bit = 0; bit < 32; bit++)
			bits |= (uint32_t)(CPU_ISSET(32 * word + bit, mask) != 0) << bit;
		if (bits || length || !word)
			length += (size_t)snprintf(text + length, sizeof(text) - length, "%08x%c", bits,
						   word ? ',' : '\n');
	}
	if (fd >= 0)
		(void)!write(fd, text, length);
}

/* Writes @to if the file holds @from, or in any case if @from is NULL. */
static void mask_change(const char *path, const cpu_set_t *from, const cpu_set_t *to)
{
	cpu_set_t now;

	if (mask_read(path, &now) && !CPU_EQUAL(&now, to) && (!from || CPU_EQUAL(&now, from)))
		mask_write(path, to);
}

/* Opens the lower device's directory. It fails if sysfs shows the devices of another network namespace. */
static int lower_open(const struct link *link)
{
	char name[IF_NAMESIZE], path[PATH_MAX], index[MASK_TEXT];

	if (link->cpu < 0 || link->elsewhere || !if_indextoname(link->lower, name))
		return -1;
	snprintf(path, sizeof(path), "/sys/class/net/%s/ifindex", name);
	if (!file_read(path, index) || strtoul(index, NULL, 10) != link->lower)
		return -1;
	*strrchr(path, '/') = '\0';
	return open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
}

/* By descriptor, because a device's name may contain the characters of a pattern. */
static void lower_glob(int lower, const char *pattern, glob_t *found)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", lower, pattern);
	glob(path, GLOB_NOSORT, NULL, found);
}

static void steering_set(const struct link *link, bool dedicated)
{
	KEEL_AUTO_CLOSE int lower = lower_open(link);
	cpu_set_t none, own, host, usual;
	glob_t queues = { 0 }, interrupts = { 0 };
	char path[PATH_MAX];

	if (lower < 0 || !mask_read("/proc/irq/default_smp_affinity", &usual) ||
	    sched_getaffinity(0, sizeof(host), &host))
		return;
	CPU_ZERO(&none);
	CPU_ZERO(&own);
	CPU_SET((size_t)link->cpu, &own);
	CPU_CLR((size_t)link->cpu, &host);
	lower_glob(lower, "queues/rx-*/rps_cpus", &queues);
	for (size_t i = 0; i < queues.gl_pathc; i++)
		mask_change(queues.gl_pathv[i], dedicated ? &none : &host, dedicated ? &host : &none);
	/* a virtio device, which has a file "features", uses the interrupts of its PCI parent */
	lower_glob(lower, faccessat(lower, "device/features", F_OK, 0) ? "device/msi_irqs/*" : "device/../msi_irqs/*",
		   &interrupts);
	for (size_t i = 0; i < interrupts.gl_pathc; i++) {
		snprintf(path, sizeof(path), "/proc/irq%s/smp_affinity", strrchr(interrupts.gl_pathv[i], '/'));
		mask_change(path, dedicated ? NULL : &own, dedicated ? &own : &usual);
	}
	globfree(&queues);
	globfree(&interrupts);
}

void steering_apply(const struct link *link)
{
	steering_set(link, true);
}

void steering_revert(const struct link *link)
{
	steering_set(link, false);
}
