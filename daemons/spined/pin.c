// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/pin.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <bpf/bpf.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define DIRECTORY_SIZE 256
#define NAME_SIZE 64
#define MAP_PREFIX "map-"

struct pin {
	LIST_ENTRY(pin) list;
	struct pin_key key;
	int fd;
	dev_t device; /* of the file, to distinguish it from an older one of the same name */
	ino_t inode;  /* 0: not pinned yet */
	char path[DIRECTORY_SIZE + NAME_SIZE];
};

static struct {
	LIST_HEAD(, pin) all;
	char directory[DIRECTORY_SIZE];
	uintmax_t namespace;
	struct keel_buffer failure;
} pins;

/* One directory serves all network namespaces. */
static void pin_name(const struct pin_key *key, char name[NAME_SIZE])
{
	if (key->kind == PIN_LINK)
		snprintf(name, NAME_SIZE, "%ju-%" PRIu32, pins.namespace, key->number);
	else
		snprintf(name, NAME_SIZE, MAP_PREFIX "%ju-%" PRIu32 "-%" PRIu32, pins.namespace, key->number,
			 key->part);
}

/* Returns false for a name that pin_name() does not produce in this namespace. */
static bool pin_parse(const char *name, struct pin_key *key)
{
	const bool is_map = !strncmp(name, MAP_PREFIX, strlen(MAP_PREFIX));
	const char *number = strchr(is_map ? name + strlen(MAP_PREFIX) : name, '-');
	char again[NAME_SIZE], *end;

	if (!number)
		return false;
	*key = (struct pin_key){ .kind = is_map ? PIN_MAP : PIN_LINK };
	key->number = (uint32_t)strtoul(number + 1, &end, 10);
	if (is_map && *end)
		key->part = (uint32_t)strtoul(end + 1, NULL, 10);
	pin_name(key, again);
	return !strcmp(name, again);
}

static struct pin *pin_lookup(const struct pin_key *key)
{
	struct pin *pin;

	LIST_FOREACH(pin, &pins.all, list)
	if (pin->key.kind == key->kind && pin->key.number == key->number && pin->key.part == key->part)
		return pin;
	return NULL;
}

static struct pin *pin_alloc(const struct pin_key *key)
{
	struct pin *pin = calloc(1, sizeof(*pin));
	char name[NAME_SIZE];

	if (!pin)
		return NULL;
	pin->key = *key;
	pin->fd = -1;
	pin_name(key, name);
	snprintf(pin->path, sizeof(pin->path), "%s/%s", pins.directory, name);
	LIST_INSERT_HEAD(&pins.all, pin, list);
	return pin;
}

static void pin_free(struct pin *pin)
{
	LIST_REMOVE(pin, list);
	keel_close_at(&pin->fd);
	free(pin);
}

static int pin_record_file(struct pin *pin)
{
	struct stat file;

	if (stat(pin->path, &file))
		return -errno;
	pin->device = file.st_dev;
	pin->inode = file.st_ino;
	return 0;
}

static bool pin_is_missing(const struct pin *pin)
{
	struct stat file;

	if (pin->fd < 0)
		return false;
	return stat(pin->path, &file) || file.st_dev != pin->device || file.st_ino != pin->inode;
}

static int pin_create_file(struct pin *pin)
{
	unlink(pin->path);
	if (bpf_obj_pin(pin->fd, pin->path))
		return -errno;
	if (pin->inode)
		keel_log(KEEL_LOG_NOTICE, "a lost pin was restored", "path", pin->path, NULL);
	return pin_record_file(pin);
}

static int directory_create(struct keel_buffer *error)
{
	struct statfs system;

	if ((mkdir(pins.directory, 0700) && errno != EEXIST) || statfs(pins.directory, &system)) {
		const int ret = -errno;

		keel_buffer_printf(error, "cannot create directory %s: %s; check that a bpf file system is mounted",
				   pins.directory, strerror(-ret));
		return ret;
	}
	if (system.f_type != BPF_FS_MAGIC) {
		keel_buffer_printf(error, "%s is not on a bpf file system; run mount -t bpf bpf /sys/fs/bpf",
				   pins.directory);
		return -EINVAL;
	}
	return 0;
}

static void directory_adopt(void)
{
	DIR *directory = opendir(pins.directory);

	if (!directory)
		return;
	for (const struct dirent *file = readdir(directory); file; file = readdir(directory)) {
		struct pin_key key;
		struct pin *pin;

		if (!pin_parse(file->d_name, &key) || pin_lookup(&key))
			continue;
		pin = pin_alloc(&key);
		if (!pin)
			break;
		pin->fd = bpf_obj_get(pin->path);
		pin_record_file(pin);
	}
	closedir(directory);
}

int pin_init(const char *directory)
{
	struct stat own;

	if (strlen(directory) >= sizeof(pins.directory))
		return -ENAMETOOLONG;
	if (stat("/proc/self/ns/net", &own))
		return -errno;
	pins.namespace = own.st_ino;
	snprintf(pins.directory, sizeof(pins.directory), "%s", directory);
	return 0;
}

void pin_exit(void)
{
	if (pin_count_missing() && pin_repair())
		keel_log(KEEL_LOG_ERROR, "pins are missing; extensions lose their tail calls from now on", "why",
			 pin_failure(), NULL);
	for (struct pin *pin = LIST_FIRST(&pins.all), *next; pin; pin = next) {
		next = LIST_NEXT(pin, list);
		pin_free(pin);
	}
	keel_buffer_free(&pins.failure);
}

static int pin_repair_all(struct keel_buffer *error)
{
	int ret = directory_create(error);
	struct pin *pin;

	if (ret)
		return ret;
	directory_adopt();
	LIST_FOREACH(pin, &pins.all, list)
	{
		const int failure = pin_is_missing(pin) ? pin_create_file(pin) : 0;

		if (!failure || ret)
			continue;
		keel_buffer_printf(error, "cannot pin %s: %s", pin->path, strerror(-failure));
		ret = failure;
	}
	return ret;
}

int pin_repair(void)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	int ret;

	keel_buffer_clear(&pins.failure);
	ret = pin_repair_all(&pins.failure);
	if (ret && pin_count_missing())
		keel_log_limited(&limit, KEEL_LOG_WARNING,
				 "pins are missing; extensions will lose their tail calls if spined stops", "why",
				 pin_failure(), NULL);
	return ret;
}

const char *pin_failure(void)
{
	return keel_buffer_text(&pins.failure);
}

unsigned int pin_count_missing(void)
{
	unsigned int count = 0;
	const struct pin *pin;

	LIST_FOREACH(pin, &pins.all, list)
	count += pin_is_missing(pin);
	return count;
}

int pin_add(const struct pin_key *key, int fd)
{
	struct pin *pin = pin_lookup(key);
	int copy;

	if (!pin)
		pin = pin_alloc(key);
	if (!pin)
		return -ENOMEM;
	copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	if (copy < 0)
		return -errno;
	keel_close_at(&pin->fd);
	pin->fd = copy;
	pin->inode = 0;
	return 0;
}

int pin_find(const struct pin_key *key)
{
	const struct pin *pin = pin_lookup(key);

	return pin && pin->fd >= 0 ? pin->fd : -1;
}

int pin_prune(enum pin_kind kind, bool (*release)(uint32_t number, int fd, void *arg), void *arg,
	      struct keel_buffer *error)
{
	int ret = 0;

	for (struct pin *pin = LIST_FIRST(&pins.all), *next; pin; pin = next) {
		next = LIST_NEXT(pin, list);
		if (pin->key.kind != kind || !release(pin->key.number, pin->fd, arg))
			continue;
		if (unlink(pin->path) && errno != ENOENT && !ret) {
			ret = -errno;
			keel_buffer_printf(error, "cannot remove the pin %s: %s", pin->path, strerror(-ret));
		}
		pin_free(pin);
	}
	return ret;
}
