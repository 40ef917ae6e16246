// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/object.h"

#include <errno.h>
#include <gelf.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "daemons/spined/carry.h"
#include "daemons/spined/confinement.h"
#include "daemons/spined/indirect.h"
#include "daemons/spined/masking.h"
#include "daemons/spined/object_pin.h"
#include "daemons/spined/reference.h"
#include "daemons/spined/variable.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

static struct object_answer *answer;

/* The last words count: a verifier's verdict stands at the end of its log. */
static int note_words(enum libbpf_print_level level, const char *format, va_list ap)
{
	KEEL_AUTO_FREE char *line = NULL;
	const size_t have = strlen(answer->said);
	size_t n;

	if (level > LIBBPF_WARN)
		return 0;
	if (vasprintf(&line, format, ap) < 0) {
		line = NULL;
		return 0;
	}
	n = strlen(line);
	if (n >= OBJECT_SAID) {
		memcpy(answer->said, line + n - (OBJECT_SAID - 1), OBJECT_SAID);
		return 0;
	}
	if (have + n >= OBJECT_SAID) {
		const size_t drop = have + n - (OBJECT_SAID - 1);

		memmove(answer->said, answer->said + drop, have - drop + 1);
	}
	strcat(answer->said, line);
	return 0;
}

static int fail(int ret, const char *why)
{
	snprintf(answer->said, sizeof(answer->said), "%s\n", why);
	return ret;
}

/* ---- the manifest ---------------------------------------------------------------------------------------------- */

static int take_notes(const void *data, size_t n)
{
	Elf *elf;
	Elf_Scn *section = NULL;
	Elf_Data *content;
	GElf_Shdr header;
	size_t names;
	const char *name;

	elf_version(EV_CURRENT);
	elf = elf_memory((char *)(uintptr_t)data, n);
	if (!elf || elf_getshdrstrndx(elf, &names))
		return fail(-ENOEXEC, "not an ELF object");
	while ((section = elf_nextscn(elf, section))) {
		name = gelf_getshdr(section, &header) ? elf_strptr(elf, names, header.sh_name) : NULL;
		if (!name || strcmp(name, SPINE_MANIFEST_SECTION))
			continue;
		content = elf_getdata(section, NULL);
		if (!content || !content->d_buf || content->d_size % sizeof(struct spine_note) ||
		    content->d_size > sizeof(answer->note))
			return fail(-EINVAL, "invalid manifest size; the object may be built for another version");
		memcpy(answer->note, content->d_buf, content->d_size);
		answer->notes = (uint32_t)(content->d_size / sizeof(struct spine_note));
	}
	elf_end(elf);
	return 0;
}

/* ---- handlers -------------------------------------------------------------------------------------------------- */

static const struct {
	const char *section;
	uint32_t event;
} events[] = {
	{ "spine/packet", OSNC_SPINE_ON_PACKET }, { "spine/tick", OSNC_SPINE_ON_TICK },
	{ "spine/init", OSNC_SPINE_ON_INIT },     { "spine/exit", OSNC_SPINE_ON_EXIT },
	{ "spine/fault", OSNC_SPINE_ON_FAULT },
};

/* Also the names from before libbpf 1.0, such as "xdp_drop", and the default of ip(8). */
static bool section_is_xdp(const char *section)
{
	return !strcmp(section, "prog") ||
	       (!strncmp(section, "xdp", 3) && !strstr(section, "devmap") && !strstr(section, "cpumap"));
}

static bool object_has_xdp(const struct bpf_object *object)
{
	struct bpf_program *program;

	bpf_object__for_each_program(program, object)
	{
		if (section_is_xdp(bpf_program__section_name(program)))
			return true;
	}
	return false;
}

/* "spine/am/7" */
static bool read_section(const char *section, struct object_handler *out)
{
	uint64_t number;

	if (section_is_xdp(section)) {
		out->event = OSNC_SPINE_ON_PACKET;
		return true;
	}
	for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
		if (strcmp(section, events[i].section))
			continue;
		out->event = events[i].event;
		return true;
	}
	if (strncmp(section, "spine/am/", 9))
		return false;
	if (keel_number_parse(section + 9, KEEL_DECIMAL, OSNC_SPINE_MESSAGES_MAX - 1, &number))
		return false;
	out->event = OSNC_SPINE_ON_AM;
	out->number = (uint32_t)number;
	return true;
}

/* Sets *chosen to the one packet handler that is loaded, or to NULL if the object has none. */
static int packet_handler_choose(const struct bpf_object *object, const struct object_order *order,
				 struct bpf_program **chosen)
{
	struct bpf_program *program, *first_target = NULL, *last = NULL;
	const char *wanted = order->program;
	char names[160] = "";
	unsigned count = 0;

	*chosen = NULL;
	bpf_object__for_each_program(program, object)
	{
		struct object_handler handler = { 0 };
		const size_t used = strlen(names);

		if (!read_section(bpf_program__section_name(program), &handler) ||
		    handler.event != OSNC_SPINE_ON_PACKET)
			continue;
		/* the target of a tail call is the default only if there is nothing else */
		if (!wanted && indirect_is_target(order, object, program)) {
			first_target = first_target ? first_target : program;
			continue;
		}
		last = program;
		snprintf(names + used, sizeof(names) - used, "%s%s", count++ ? ", " : "", bpf_program__name(program));
		if (!*chosen && (!wanted || !strcmp(wanted, bpf_program__name(program))))
			*chosen = program;
	}
	if (!*chosen)
		*chosen = first_target;
	if (!wanted && count > 1)
		snprintf(
			answer->warning, sizeof(answer->warning),
			"the object has several packet programs and the first was installed; --program selects one of: %s",
			names);
	if (!wanted || *chosen)
		return 0;
	if (order->program_kept && count <= 1) {
		snprintf(answer->warning, sizeof(answer->warning), "the new object has no program %.64s; it has: %.64s",
			 wanted, count ? names : "none");
		*chosen = last;
		return 0;
	}
	snprintf(answer->said, sizeof(answer->said), "packet program %.64s not found; the object has: %s\n", wanted,
		 count ? names : "none");
	return -ENOENT;
}

/* @loaded gets the programs of the answer's handlers. */
static int prepare_programs(struct bpf_object *object, const struct object_order *order, struct bpf_program **loaded)
{
	const bool has_xdp = object_has_xdp(object);
	struct bpf_program *program, *chosen;
	const int ret = packet_handler_choose(object, order, &chosen);

	if (ret)
		return ret;
	bpf_object__for_each_program(program, object)
	{
		const char *section = bpf_program__section_name(program);
		struct object_handler handler = { 0 };
		const bool known = read_section(section, &handler);
		const bool handles = known && (handler.event != OSNC_SPINE_ON_PACKET || program == chosen);
		const bool target = indirect_is_target(order, object, program);

		if (target && !order->trusted)
			return fail(-EPERM, "refused: tail_call: only root's extensions can make tail calls");
		if (!known && !has_xdp && (strstr(section, "devmap") || strstr(section, "cpumap")))
			return fail(-EINVAL, "the kernel does not attach devmap and cpumap programs to a device");
		if (!known && (!has_xdp || !strncmp(section, "spine", 5))) {
			snprintf(answer->said, sizeof(answer->said),
				 "%s: unknown section %s; expected xdp, spine/packet, spine/am/0 to 15, "
				 "spine/tick, spine/init, spine/exit or spine/fault\n",
				 bpf_program__name(program), section);
			return -EINVAL;
		}
		/* beside an XDP program there are often others, for tc or tracing */
		bpf_program__set_autoload(program, handles || target);
		if (!handles)
			continue;
		if (program == chosen && reference_exists(order, bpf_program__name(program), "spine_send"))
			return fail(-EINVAL, "the packet handler calls spine_send(), which sends only messages; use "
					     "spine_deliver() or spine_region_notify(), or send from a tick handler");
		if (answer->handlers == OSNC_SPINE_HANDLERS_MAX)
			return fail(-E2BIG, "more than 24 handlers");
		if (!answer->handlers)
			answer->ordinary = section_is_xdp(section);
		snprintf(handler.function, sizeof(handler.function), "%s", bpf_program__name(program));
		loaded[answer->handlers] = program;
		answer->handler[answer->handlers++] = handler;
	}
	return answer->handlers
		       ? 0
		       : fail(-ENOEXEC, "the object has no handler; put a function in section xdp or spine/...");
}

/* ---- maps ------------------------------------------------------------------------------------------------------ */

static int check_borrowed(const struct bpf_object *object, const struct object_map *old, size_t olds)
{
	for (size_t i = 0; i < olds; i++) {
		const struct bpf_map *map = bpf_object__find_map_by_name(object, old[i].name);

		if (!old[i].borrowed || (map && carry_is_alike(&old[i], map)))
			continue;
		snprintf(answer->said, sizeof(answer->said),
			 "the object has no map %s that matches the bound one: "
			 "%s, %u entries, %u-byte keys, %u-byte values, flags %#x\n",
			 old[i].name, libbpf_bpf_map_type_str(old[i].type), old[i].max_entries, old[i].key_size,
			 old[i].value_size, old[i].flags);
		return -EINVAL;
	}
	return 0;
}

static int maps_prepare(struct bpf_object *object)
{
	struct bpf_map *map;

	bpf_object__for_each_map(map, object)
	{
		if (bpf_map__pin_path(map) && !object_has_xdp(object))
			return fail(-EPERM, "pinned maps are not supported without a program in section xdp; "
					    "spined preserves maps by name");
		/* libbpf would size it only when it creates it, too late for the comparison */
		if (bpf_map__type(map) == BPF_MAP_TYPE_PERF_EVENT_ARRAY && !bpf_map__max_entries(map))
			bpf_map__set_max_entries(map, (uint32_t)libbpf_num_possible_cpus());
	}
	return 0;
}

#define ELEMENT_OCTETS 64 /* about what the kernel needs for an element beside key and value */

/* Octets when it is full. As a double, since three numbers of a stranger's are multiplied. */
static double memory_of(const struct bpf_map *map, uint32_t processors)
{
	const double entries = bpf_map__max_entries(map), value = (bpf_map__value_size(map) + 7ull) & ~7ull;
	const double slots = masking_entries(bpf_map__max_entries(map));
	const double element = (double)bpf_map__key_size(map) + ELEMENT_OCTETS;

	switch (bpf_map__type(map)) {
	case BPF_MAP_TYPE_RINGBUF:
		return entries;
	case BPF_MAP_TYPE_ARRAY:
		return slots * value;
	case BPF_MAP_TYPE_PERCPU_ARRAY:
		return slots * (sizeof(void *) + value * processors);
	case BPF_MAP_TYPE_PERCPU_HASH:
	case BPF_MAP_TYPE_LRU_PERCPU_HASH:
		return entries * (element + value * processors);
	default: /* a hash map has a spare element for each processor */
		return (entries + processors) * (element + value);
	}
}

/* Before any is made: maps are the kernel's memory, which is not swapped and is charged to the daemon. */
static int check_memory(struct bpf_object *object, const struct object_order *order)
{
	struct bpf_map *map;
	double sum = 0;

	bpf_object__for_each_map(map, object)
	{
		for (struct bpf_map *each = map; each; each = bpf_map__inner_map(each))
			sum += memory_of(each, order->processors);
	}
	if (sum <= (double)order->memory)
		return 0;
	snprintf(answer->said, sizeof(answer->said),
		 "the object's maps can use %.0f bytes; the limit is %llu (tenant.memory)\n", sum,
		 (unsigned long long)order->memory);
	return -EPERM;
}

/* ---- loading --------------------------------------------------------------------------------------------------- */

struct loading {
	const struct object_order *order;
	struct bpf_object *object;
	struct masking *masking;
	bool prepared;
};

/* Whether a tenant's program may get this map, and this load creates it. */
static bool map_needs_masking(const struct object_order *order, const struct bpf_map *map)
{
	/* it is an old one */
	if (bpf_map__fd(map) >= 0)
		return false;
	return carry_is_lent(answer, map) || !order->trusted;
}

/* libbpf has looked up the module's functions and created the maps by now, and has loaded none of the programs. */
static int before_load(struct bpf_program *program, struct bpf_prog_load_opts *options, long cookie)
{
	struct loading *loading = (struct loading *)cookie;
	int ret;

	/* As libbpf's own handler does. The programs of one program array must agree in this and in their attach type. */
	if (!strncmp(bpf_program__section_name(program), "xdp.frags", 9))
		options->prog_flags |= BPF_F_XDP_HAS_FRAGS;
	if (loading->prepared)
		return 0;
	ret = loading->order->trusted ? confine_suspend_trust(true) : confine_distrust();
	if (!ret)
		ret = masking_apply(loading->object, loading->masking);
	if (!ret && loading->order->trusted)
		ret = confine_suspend_trust(false);
	loading->prepared = !ret;
	return ret;
}

static int load_masked(struct loading *loading)
{
	struct bpf_map *map;
	int ret = 0;

	bpf_object__for_each_map(map, loading->object)
	{
		if (!ret && map_needs_masking(loading->order, map))
			ret = masking_add(&loading->masking, map);
	}
	if (!ret)
		ret = bpf_object__load(loading->object);
	masking_free(loading->masking);
	loading->masking = NULL;
	return ret;
}

/* All that read_section() takes; NULL stands for the names that libbpf does not know. */
static int claim_sections(struct loading *loading)
{
	static const char *const sections[] = { "spine+", "xdp+", "xdp.frags+", NULL };
	LIBBPF_OPTS(libbpf_prog_handler_opts, options, .cookie = (long)loading, .prog_prepare_load_fn = before_load);
	int id = 0;

	for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]) && id >= 0; i++)
		id = libbpf_register_prog_handler(sections[i], BPF_PROG_TYPE_XDP, BPF_XDP, &options);
	return id < 0 ? id : 0;
}

/* Variables are set before the load, and the @slots of program arrays after it. */
static int values_set(struct bpf_object *object, const struct object_order *order, bool slots,
		      struct keel_buffer *error)
{
	const char *name;
	json_t *value;

	json_object_foreach(order->set, name, value) {
		int ret;

		if (indirect_is_slot(name) != slots)
			continue;
		keel_buffer_printf(error, "--set %s: ", name);
		if (slots)
			ret = indirect_set(object, name, json_string_value(value), error);
		else
			ret = variable_set(object, name, json_string_value(value), error);
		if (ret)
			return ret;
		keel_buffer_clear(error);
	}
	return 0;
}

static int load(const struct object_order *order, int *fds, struct keel_buffer *error)
{
	LIBBPF_OPTS(bpf_object_open_opts, options, .object_name = "extension");
	struct loading loading = { .order = order };
	struct bpf_program *loaded[OSNC_SPINE_HANDLERS_MAX] = { NULL };
	struct bpf_map *pinned[OBJECT_MAPS_MAX] = { NULL };
	struct bpf_object *object;
	int ret = take_notes(order->data, order->n);

	if (!ret)
		ret = claim_sections(&loading);
	if (ret)
		return ret;
	object = bpf_object__open_mem(order->data, order->n, &options);
	if (!object)
		return errno < 4000 ? -errno : -ENOEXEC; /* above are libbpf's own */
	loading.object = object;
	ret = prepare_programs(object, order, loaded);
	if (!ret)
		ret = check_memory(object, order);
	if (!ret)
		ret = check_borrowed(object, order->old, order->olds);
	if (!ret)
		ret = maps_prepare(object);
	if (!ret)
		ret = object_pins_list(object, order, answer, pinned, error);
	if (!ret)
		ret = carry_prepare(object, order, answer, error);
	if (!ret)
		ret = object_pins_reuse(pinned, order, answer, error);
	if (!ret)
		ret = values_set(object, order, false, error);
	if (!ret)
		ret = load_masked(&loading);
	if (!ret)
		ret = values_set(object, order, true, error);
	if (!ret)
		ret = carry_finish(object, order, answer, error);
	if (!ret)
		ret = object_pins_identify(pinned, answer);
	if (ret)
		return ret;
	if (!loading.prepared)
		return fail(-EPERM, "libbpf loaded a program without the hook that drops privileges");
	for (uint32_t i = 0; i < answer->handlers && !ret; i++) {
		fds[i] = bpf_program__fd(loaded[i]);
		if (order->trusted && answer->handler[i].event == OSNC_SPINE_ON_PACKET)
			ret = indirect_bind(object, loaded[i], error);
	}
	return ret;
}

void object_load(const struct object_order *order, struct object_answer *out, int *fds)
{
	struct keel_buffer error = { 0 };

	answer = out;
	memset(answer, 0, sizeof(*answer));
	libbpf_set_print(note_words);
	answer->status = load(order, fds, &error);
	if (answer->status && error.len)
		fail(answer->status, keel_buffer_text(&error));
}
