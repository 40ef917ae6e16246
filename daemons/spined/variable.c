// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/variable.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include <bpf/btf.h>
#include <bpf/libbpf.h>

#include "tools/lib/keel/number.h"
#include "tools/spinectl/element.h"

#define DEPTH_MAX 32    /* of typedefs, qualifiers and arrays, which a damaged object can make circular */
#define LISTED_MAX 1024 /* bytes of the names in an error */

struct variable {
	const struct btf *btf;
	const char *section;
	const struct btf_var_secinfo *place;
	const struct btf_type *type; /* without typedefs and qualifiers; NULL for an array */
	bool is_volatile, big_endian;
};

static const char *name_at(const struct btf *btf, uint32_t offset)
{
	const char *name = btf__name_by_offset(btf, offset);

	return name ? name : "";
}

static bool starts_with(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

static void variable_resolve(struct variable *variable, uint32_t id)
{
	const struct btf_type *type = btf__type_by_id(variable->btf, id);
	bool is_array = false;

	for (int depth = 0; type && depth < DEPTH_MAX; depth++) {
		if (!btf_is_array(type) && !btf_is_mod(type) && !btf_is_typedef(type))
			break;
		is_array |= btf_is_array(type);
		variable->is_volatile |= btf_is_volatile(type);
		variable->big_endian |= starts_with(name_at(variable->btf, type->name_off), "__be");
		type = btf__type_by_id(variable->btf, btf_is_array(type) ? btf_array(type)->type : type->type);
	}
	variable->type = is_array ? NULL : type;
}

/* Appends the names of the section's other variables to @others. */
static bool section_find(const struct btf_type *section, const char *name, struct variable *variable,
			 struct keel_buffer *others)
{
	for (int i = 0; i < btf_vlen(section); i++) {
		const struct btf_var_secinfo *place = &btf_var_secinfos(section)[i];
		const struct btf_type *declaration = btf__type_by_id(variable->btf, place->type);
		const char *own = declaration ? name_at(variable->btf, declaration->name_off) : "";

		if (declaration && !strcmp(own, name)) {
			variable->place = place;
			variable_resolve(variable, declaration->type);
			return true;
		}
		if (*own && others->len < LISTED_MAX && !strchr(own, '.')) /* a dot: static within a function */
			keel_buffer_printf(others, "%s%s", others->len ? ", " : "", own);
	}
	return false;
}

static bool variable_find(const char *name, struct variable *variable, struct keel_buffer *others)
{
	for (uint32_t id = 1; id < btf__type_cnt(variable->btf); id++) {
		const struct btf_type *type = btf__type_by_id(variable->btf, id);
		const char *section = name_at(variable->btf, type->name_off);
		const bool is_data = starts_with(section, ".rodata") || starts_with(section, ".data") ||
				     starts_with(section, ".bss");

		variable->section = section;
		if (btf_is_datasec(type) && is_data && section_find(type, name, variable, others))
			return true;
	}
	return false;
}

/* Converts true, false and the names of enumerators. */
static bool word_parse(const struct variable *variable, const char *text, uint64_t *value)
{
	const struct btf_type *type = variable->type;

	if (btf_is_int(type)) {
		*value = !strcmp(text, "true");
		return *value || !strcmp(text, "false");
	}
	for (int i = 0; i < btf_vlen(type); i++) {
		const uint32_t name = btf_is_enum(type) ? btf_enum(type)[i].name_off : btf_enum64(type)[i].name_off;

		*value = btf_is_enum(type) ? (uint64_t)btf_enum(type)[i].val : btf_enum64_value(&btf_enum64(type)[i]);
		if (!strcmp(name_at(variable->btf, name), text))
			return true;
	}
	return false;
}

static int number_parse(const struct variable *variable, const char *text, uint64_t *value, struct keel_buffer *error)
{
	const struct btf_type *type = variable->type;
	const unsigned encoding = btf_is_int(type) ? btf_int_encoding(type) : 0;
	const bool is_signed = btf_is_int(type) ? encoding & BTF_INT_SIGNED : btf_kflag(type);
	const uint64_t all = UINT64_MAX >> (64 - 8 * variable->place->size);
	const uint64_t most = encoding & BTF_INT_BOOL ? 1 : all >> is_signed;
	const uint64_t below = is_signed ? most + 1 : 0;
	const bool negative = *text == '-';

	if (keel_number_parse(text + negative, KEEL_DECIMAL_OR_HEX, negative ? below : most, value)) {
		keel_buffer_printf(error, "\"%s\": expected a number from %s%" PRIu64 " to %" PRIu64, text,
				   below ? "-" : "", below, most);
		return -EINVAL;
	}
	if (negative)
		*value = -*value;
	return 0;
}

static int value_parse(const struct variable *variable, const char *text, uint8_t *out, struct keel_buffer *error)
{
	const struct btf_type *type = variable->type;
	const size_t size = variable->place->size;
	const bool is_integer = type && (btf_is_int(type) || btf_is_any_enum(type)) && size && size <= sizeof(uint64_t);
	const bool big_endian = variable->big_endian || BYTE_ORDER == BIG_ENDIAN;
	uint64_t value;

	if (!is_integer || strpbrk(text, ".:,") || !strcmp(text, "zero"))
		return element_parse_for("variable", text, out, size, error);
	if (!word_parse(variable, text, &value) && number_parse(variable, text, &value, error))
		return -EINVAL;
	for (size_t i = 0; i < size; i++)
		out[big_endian ? size - 1 - i : i] = (uint8_t)(value >> 8 * i);
	return 0;
}

int variable_set(struct bpf_object *object, const char *name, const char *text, struct keel_buffer *error)
{
	struct variable variable = { .btf = bpf_object__btf(object) };
	struct keel_buffer others = { 0 };
	struct bpf_map *map;
	uint8_t *data;
	size_t size = 0;

	if (!variable.btf) {
		keel_buffer_puts(error, "the object has no type information; compile it with -g");
		return -EINVAL;
	}
	if (!variable_find(name, &variable, &others)) {
		keel_buffer_printf(error, "variable not found; the object has: %s",
				   others.len ? keel_buffer_text(&others) : "none");
		keel_buffer_free(&others);
		return -ENOENT;
	}
	keel_buffer_free(&others);
	if (starts_with(variable.section, ".rodata") && !variable.is_volatile) {
		keel_buffer_puts(error,
				 "the compiler may have copied its value into the code; declare it const volatile");
		return -EINVAL;
	}
	map = bpf_object__find_map_by_name(object, variable.section);
	data = map ? (uint8_t *)(uintptr_t)bpf_map__initial_value(map, &size) : NULL;
	if (!data || variable.place->offset > size || variable.place->size > size - variable.place->offset) {
		keel_buffer_printf(error, "the variable is outside its section %s", variable.section);
		return -EINVAL;
	}
	return value_parse(&variable, text, data + variable.place->offset, error);
}
