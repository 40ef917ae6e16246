// SPDX-License-Identifier: GPL-2.0-or-later
/* Attaches bpf/lsm/module.bpf.c and bytecode.bpf.c on first use, and writes the tables of a policy. */
#include <bpf/bpf.h>
#include <errno.h>
#include <string.h>

#include "bpf/lsm/bytecode.skel.h"
#include "bpf/lsm/module.skel.h"
#include "daemons/policyd/enforcement_private.h"
#include "daemons/policyd/module/keyring.h"
#include "tools/lib/keel/cleanup.h"

static const struct part {
	const char *name, *map, *subject;
	const void *(*elf_bytes)(size_t *size);
} parts[ENFORCEMENT_PARTS] = {
	[ENFORCEMENT_MODULES] = { "module", "modules", "kernel modules", module__elf_bytes },
	[ENFORCEMENT_BYTECODE] = { "bytecode", "digests", "bytecode", bytecode__elf_bytes },
	[ENFORCEMENT_DEVICES] = { NULL, "devices", "devices", NULL },
};

void enforcement_parts_close(struct enforcement *e)
{
	for (unsigned i = 0; i < ENFORCEMENT_PARTS; i++)
		bpf_object__close(keel_take(e->parts[i]));
}

static int programs_load(const struct enforcement *e, const struct part *part, struct bpf_object **out)
{
	struct bpf_program *program;
	struct bpf_map *map;
	size_t size;
	const void *bytes = part->elf_bytes(&size);
	LIBBPF_OPTS(bpf_object_open_opts, options, .object_name = part->name);

	*out = bpf_object__open_mem(bytes, size, &options);
	if (!*out)
		return -errno;
	/* the other optional programs are those that wait for a label */
	bpf_object__for_each_program(program, *out)
	{
		if (!strncmp(bpf_program__name(program), "signed_", strlen("signed_")))
			bpf_program__set_autoload(program, keyrings_are_supported());
		else if (!bpf_program__autoload(program))
			bpf_program__set_autoload(program, enforcement_can_sleep());
	}
	bpf_object__for_each_map(map, *out)
	{
		const int shared = bpf_map__is_internal(map) ? -1 : enforcement_map_fd(e, bpf_map__name(map));
		const int ret = shared < 0 ? 0 : bpf_map__reuse_fd(map, shared);

		if (ret)
			return ret;
	}
	return bpf_object__load(*out);
}

static int programs_start(struct enforcement *e, enum enforcement_part which, struct keel_buffer *error)
{
	int ret = programs_load(e, &parts[which], &e->parts[which]);

	/* the load may have taken so long that loaders would not wait for the daemon */
	enforcement_beat(e);
	if (ret)
		keel_buffer_printf(error, "cannot load the LSM programs for %s: %s; log_level debug shows why",
				   parts[which].subject, strerror(-ret));
	else
		ret = enforcement_attach(e, e->parts[which], error);
	if (ret)
		bpf_object__close(keel_take(e->parts[which]));
	return ret;
}

/* OSNC_MODULE_KEY_POLICY is written first and deleted last, so a copy without it is empty. */
static int table_clear(const struct enforcement *e, const char *map, unsigned copy)
{
	const struct osnc_module_key policy = { .copy = copy, .kind = OSNC_MODULE_KEY_POLICY };
	KEEL_CLEANUP(map_dump_free) struct map_dump dump = { 0 };
	const int fd = enforcement_map_fd(e, map);
	__u32 value;
	int ret = bpf_map_lookup_elem(fd, &policy, &value);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	ret = map_dump_read(&dump, e, map);
	for (__u32 i = 0; !ret && i < dump.count; i++) {
		const struct osnc_module_key *key = (const struct osnc_module_key *)dump.keys + i;

		if (key->copy == copy && key->kind != OSNC_MODULE_KEY_POLICY)
			ret = bpf_map_delete_elem(fd, key);
	}
	return ret ? ret : bpf_map_delete_elem(fd, &policy);
}

int enforcement_prepare(struct enforcement *e, enum enforcement_part which, const struct access_module_table *table,
			struct keel_buffer *error)
{
	const struct part *part = &parts[which];
	const unsigned copy = !e->state->copy;
	int ret = 0;

	if (table->count && part->elf_bytes && !e->parts[which])
		ret = programs_start(e, which, error);
	if (ret)
		return ret;
	ret = table_clear(e, part->map, copy);
	for (unsigned i = 0; !ret && i < table->count; i++) {
		struct osnc_module_key key = table->entries[i].key;

		key.copy = copy;
		ret = bpf_map_update_elem(enforcement_map_fd(e, part->map), &key, &table->entries[i].value, BPF_ANY);
	}
	if (ret)
		keel_buffer_printf(error, "cannot write the table of %s: %s", part->subject, strerror(-ret));
	return ret;
}
