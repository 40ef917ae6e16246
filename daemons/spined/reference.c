// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/reference.h"

#include <gelf.h>
#include <string.h>

struct symbols {
	Elf *elf;
	Elf_Data *table;
	size_t names; /* index of their string section */
};

static bool symbols_open(struct symbols *symbols)
{
	GElf_Shdr header;

	for (Elf_Scn *section = elf_nextscn(symbols->elf, NULL); section;
	     section = elf_nextscn(symbols->elf, section)) {
		if (!gelf_getshdr(section, &header) || header.sh_type != SHT_SYMTAB)
			continue;
		symbols->table = elf_getdata(section, NULL);
		symbols->names = header.sh_link;
	}
	return symbols->table;
}

static bool symbol_is_named(const struct symbols *symbols, const GElf_Sym *symbol, const char *name)
{
	const char *own = elf_strptr(symbols->elf, symbols->names, symbol->st_name);

	return own && !strcmp(own, name);
}

static bool symbols_find(const struct symbols *symbols, const char *name, GElf_Sym *symbol)
{
	for (int i = 0; gelf_getsym(symbols->table, i, symbol); i++)
		if (symbol_is_named(symbols, symbol, name))
			return true;
	return false;
}

static bool relocations_refer(const struct symbols *symbols, Elf_Data *relocations, const GElf_Sym *from,
			      const char *to)
{
	GElf_Rel relocation;
	GElf_Sym target;

	for (int i = 0; gelf_getrel(relocations, i, &relocation); i++) {
		if (relocation.r_offset < from->st_value || relocation.r_offset - from->st_value >= from->st_size)
			continue;
		if (!to)
			return true;
		if (gelf_getsym(symbols->table, (int)GELF_R_SYM(relocation.r_info), &target) &&
		    symbol_is_named(symbols, &target, to))
			return true;
	}
	return false;
}

bool reference_exists(const struct object_order *order, const char *from, const char *to)
{
	struct symbols symbols = { .elf = elf_memory((char *)(uintptr_t)order->data, order->n) };
	Elf_Scn *section = NULL;
	bool found = false;
	GElf_Shdr header;
	GElf_Sym source;

	if (symbols.elf && symbols_open(&symbols) && symbols_find(&symbols, from, &source))
		section = elf_nextscn(symbols.elf, NULL);
	for (; section && !found; section = elf_nextscn(symbols.elf, section))
		if (gelf_getshdr(section, &header) && header.sh_type == SHT_REL && header.sh_info == source.st_shndx)
			found = relocations_refer(&symbols, elf_getdata(section, NULL), &source, to);
	elf_end(symbols.elf);
	return found;
}
