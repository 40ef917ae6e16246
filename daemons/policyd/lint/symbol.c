// SPDX-License-Identifier: GPL-2.0-or-later
/* The object maps each name to an object whose keys are the modules that have such a symbol; "" is the kernel. */
#include "daemons/policyd/lint/symbol.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/policyd/access/access.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

/* A module's BTF is far smaller than /proc/kallsyms, and lists its kfuncs. */
static bool module_btf_has_name(const char *module, const char *name)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer btf = { 0 };
	char path[PATH_MAX], wanted[OSNC_ACCESS_FUNCTION + 1] = "";

	snprintf(path, sizeof(path), "/sys/kernel/btf/%s", module);
	snprintf(wanted + 1, sizeof(wanted) - 1, "%s", name);
	if (keel_disk_read(AT_FDCWD, path, &btf) || !btf.len)
		return false;
	return memmem(btf.data, btf.len, wanted, strlen(wanted + 1) + 2);
}

static bool symbol_needs_lookup(const char *name, const char *module)
{
	char path[PATH_MAX];

	if (!module)
		return !access_function_is_helper(name);
	/* A policy usually precedes the modules that it names. */
	snprintf(path, sizeof(path), "/sys/module/%s", module);
	return !access(path, F_OK) && !module_btf_has_name(module, name);
}

void symbols_add(json_t *symbols, const char *name, const char *module)
{
	if (symbol_needs_lookup(name, module))
		json_object_set_new(symbols, name, json_object());
}

/* A line is "ADDRESS TYPE NAME", with "\t[MODULE]" unless the symbol is the kernel's own. */
static void symbols_take_line(json_t *symbols, char *line)
{
	char *name = strrchr(line, ' '), *module;

	if (!name)
		return;
	name++;
	module = name + strcspn(name, "\t\n");
	if (*module)
		*module++ = '\0';
	module += *module == '[';
	module[strcspn(module, "]")] = '\0';
	if (json_object_get(symbols, name))
		json_object_set_new(json_object_get(symbols, name), module, json_true());
}

void symbols_resolve(json_t *symbols)
{
	FILE *file = json_object_size(symbols) ? fopen("/proc/kallsyms", "re") : NULL;
	bool has_lines = false;
	char line[1024];

	while (file && fgets(line, sizeof(line), file)) {
		symbols_take_line(symbols, line);
		has_lines = true;
	}
	if (file)
		fclose(file);
	if (!has_lines)
		json_object_clear(symbols);
}

json_t *symbols_check(const json_t *symbols, const char *name, const char *module, bool may_be_import)
{
	json_t *owners = json_object_get(symbols, name);
	const char *owner = json_object_iter_key(json_object_iter(owners));

	if (!owners || !symbol_needs_lookup(name, module) || json_object_get(owners, module ? module : ""))
		return NULL;
	if (owner && *owner && !module && may_be_import)
		return NULL;
	if (owner && *owner)
		return json_sprintf("%s is in a module: use module=%s", name, owner);
	if (module)
		return json_sprintf("%s has no symbol %s", module, name);
	return json_sprintf("the kernel has no symbol %s, and no helper has this name", name);
}
