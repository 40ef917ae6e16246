// SPDX-License-Identifier: GPL-2.0-or-later
/* Attaches bpf/lsm/module.bpf.c on first use, and writes its table. */
#include <bpf/bpf.h>
#include <errno.h>
#include <string.h>

#include "bpf/lsm/module.skel.h"
#include "daemons/policyd/enforcement_private.h"
#include "tools/lib/keel/cleanup.h"

void enforcement_modules_close(struct enforcement *e)
{
	bpf_object__close(e->module_object);
	e->module_object = NULL;
}

static int programs_load(struct enforcement *e)
{
	struct bpf_map *map;
	size_t size;
	const void *bytes = module__elf_bytes(&size);
	LIBBPF_OPTS(bpf_object_open_opts, options, .object_name = "module");

	e->module_object = bpf_object__open_mem(bytes, size, &options);
	if (!e->module_object)
		return -errno;
	bpf_program__set_autoload(bpf_object__find_program_by_name(e->module_object, "await_module_label"),
				  enforcement_can_sleep());
	bpf_program__set_autoload(bpf_object__find_program_by_name(e->module_object, "await_module_read"),
				  enforcement_can_sleep());
	bpf_object__for_each_map(map, e->module_object)
	{
		const int shared = bpf_map__is_internal(map) ? -1 : enforcement_map_fd(e, bpf_map__name(map));
		const int ret = shared < 0 ? 0 : bpf_map__reuse_fd(map, shared);

		if (ret)
			return ret;
	}
	return bpf_object__load(e->module_object);
}

static int programs_start(struct enforcement *e, struct keel_buffer *error)
{
	int ret = programs_load(e);

	/* the load may have taken so long that loaders would not wait for the daemon */
	enforcement_beat(e);
	if (ret)
		keel_buffer_printf(error,
				   "cannot load the LSM programs for kernel modules: %s; log_level debug shows why",
				   strerror(-ret));
	else
		ret = enforcement_attach(e, e->module_object, error);
	if (ret)
		enforcement_modules_close(e);
	return ret;
}

/* OSNC_MODULE_KEY_POLICY is written first and deleted last, so a copy without it is empty. */
static int table_clear(const struct enforcement *e, unsigned copy)
{
	const struct osnc_module_key policy = { .copy = copy, .kind = OSNC_MODULE_KEY_POLICY };
	KEEL_CLEANUP(map_dump_free) struct map_dump dump = { 0 };
	const int fd = enforcement_map_fd(e, "modules");
	__u32 value;
	int ret = bpf_map_lookup_elem(fd, &policy, &value);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	ret = map_dump_read(&dump, e, "modules");
	for (__u32 i = 0; !ret && i < dump.count; i++) {
		const struct osnc_module_key *key = (const struct osnc_module_key *)dump.keys + i;

		if (key->copy == copy && key->kind != OSNC_MODULE_KEY_POLICY)
			ret = bpf_map_delete_elem(fd, key);
	}
	return ret ? ret : bpf_map_delete_elem(fd, &policy);
}

int enforcement_prepare(struct enforcement *e, const struct access_module_table *table, struct keel_buffer *error)
{
	const unsigned copy = !e->state->copy;
	int ret = table->count && !e->module_object ? programs_start(e, error) : 0;

	if (ret)
		return ret;
	ret = table_clear(e, copy);
	for (unsigned i = 0; !ret && i < table->count; i++) {
		struct osnc_module_key key = table->entries[i].key;

		key.copy = copy;
		ret = bpf_map_update_elem(enforcement_map_fd(e, "modules"), &key, &table->entries[i].value, BPF_ANY);
	}
	if (ret)
		keel_buffer_printf(error, "cannot write the table of kernel modules: %s", strerror(-ret));
	return ret;
}
