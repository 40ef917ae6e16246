/* SPDX-License-Identifier: GPL-2.0-only */
/* Reads a kernel module's ELF image, which the kernel has copied but not yet validated. */
#ifndef OSNC_LSM_IMAGE_H
#define OSNC_LSM_IMAGE_H

#include "bpf/kernel_types.h"
#include <bpf/bpf_core_read.h>
#include <bpf/bpf_helpers.h>
#include <linux/elf.h>

#include "bpf/lsm/loop.h"
#include "kmod/include/uapi/linux/osnc_access.h"

/* Must be in a map, like struct sha256. */
struct image {
	__u64 address, size;
	__u64 sections, section_names; /* offsets, like the following */
	__u64 this_module;             /* 0: not found */
	__u64 symbols, symbol_names;   /* 0: not found */
	__u64 n_symbols;
};

static __always_inline bool image_read(const struct image *image, __u64 offset, void *out, __u32 size)
{
	return offset <= image->size && size <= image->size - offset &&
	       !bpf_probe_read_kernel(out, size, (void *)(image->address + offset));
}

static __always_inline bool image_read_section(const struct image *image, __u64 index, Elf64_Shdr *out)
{
	return image_read(image, image->sections + index * sizeof(*out), out, sizeof(*out));
}

static __always_inline bool image_is_elf(const struct image *image)
{
	static const char wanted[] = ELFMAG;
	char magic[SELFMAG];

	return image_read(image, 0, magic, sizeof(magic)) && !bpf_strncmp(magic, sizeof(magic), wanted);
}

static __always_inline bool image_has_signature(const struct image *image)
{
	static const char marker[] = "~Module signature appended~\n";
	char tail[sizeof(marker) - 1];

	return image->size > sizeof(tail) && image_read(image, image->size - sizeof(tail), tail, sizeof(tail)) &&
	       !bpf_strncmp(tail, sizeof(tail), marker);
}

/* Like the kernel, takes the first symbol table and the first allocated section of that name. */
static long image_visit_section(__u32 index, struct image *const *context)
{
	static const char wanted[] = ".gnu.linkonce.this_module";
	struct image *image = *context;
	char name[sizeof(wanted)];
	Elf64_Shdr section;

	if (!index)
		return 0;
	if (!image_read_section(image, index, &section))
		return 1;
	if (!image->this_module && section.sh_flags & SHF_ALLOC &&
	    image_read(image, image->section_names + section.sh_name, name, sizeof(name)) &&
	    !bpf_strncmp(name, sizeof(name), wanted))
		image->this_module = section.sh_offset;
	if (!image->symbols && section.sh_type == SHT_SYMTAB) {
		image->symbols = section.sh_offset;
		image->n_symbols = section.sh_size / sizeof(Elf64_Sym);
		if (image_read_section(image, section.sh_link, &section))
			image->symbol_names = section.sh_offset;
	}
	return 0;
}

/* Finds the sections and copies the name that the loaded module would have into a zeroed buffer. */
static __always_inline bool image_parse(struct image *image, char name[OSNC_MODULE_NAME_SIZE])
{
	Elf64_Shdr names;
	Elf64_Ehdr header;
	__u64 offset;

	if (!image_is_elf(image) || !image_read(image, 0, &header, sizeof(header)))
		return false;
	image->sections = header.e_shoff;
	if (!image_read_section(image, header.e_shstrndx, &names))
		return false;
	image->section_names = names.sh_offset;
	loop_with_context(header.e_shnum, image_visit_section, &(struct image *){ image });
	offset = image->this_module + bpf_core_field_offset(struct module, name);
	return image->this_module && image->symbols && image->symbol_names && offset < image->size &&
	       image->size - offset >= OSNC_MODULE_NAME_SIZE &&
	       bpf_probe_read_kernel_str(name, OSNC_MODULE_NAME_SIZE, (void *)(image->address + offset)) > 0;
}

/* Copies the name of an undefined symbol into a zeroed buffer. Returns 1, 0 for a defined symbol, or -1. */
static __always_inline int image_read_import(const struct image *image, __u64 index, char name[OSNC_ACCESS_FUNCTION])
{
	Elf64_Sym symbol;
	__u64 offset, size;
	long length;

	if (!image_read(image, image->symbols + index * sizeof(symbol), &symbol, sizeof(symbol)))
		return -1;
	if (!index || symbol.st_shndx != SHN_UNDEF)
		return 0;
	offset = image->symbol_names + symbol.st_name;
	if (offset >= image->size)
		return -1;
	size = image->size - offset;
	barrier_var(size);
	if (size > OSNC_ACCESS_FUNCTION)
		size = OSNC_ACCESS_FUNCTION;
	length = bpf_probe_read_kernel_str(name, size, (void *)(image->address + offset));
	/* a truncated name could be that of another symbol */
	if (length == OSNC_ACCESS_FUNCTION)
		name[0] = '?';
	return length > 0 ? 1 : -1;
}

#endif
