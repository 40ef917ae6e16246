/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks functions up in the running kernel. */
#ifndef POLICYD_LINT_SYMBOL_H
#define POLICYD_LINT_SYMBOL_H

#include <jansson.h>
#include <stdbool.h>

/* Adds a function to @symbols, an object, unless it needs no look-up. @module is NULL for the kernel's own. */
void symbols_add(json_t *symbols, const char *name, const char *module);
/* Reads /proc/kallsyms once for all of them. If it cannot be read, symbols_check() finds no fault. */
void symbols_resolve(json_t *symbols);
/* Returns NULL if the function can match, or else the reason as a new string. An import may be in any module. */
json_t *symbols_check(const json_t *symbols, const char *name, const char *module, bool may_be_import);

#endif
