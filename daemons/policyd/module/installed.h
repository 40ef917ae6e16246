/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The module files of the running kernel. Any thread. */
#ifndef POLICYD_MODULE_INSTALLED_H
#define POLICYD_MODULE_INSTALLED_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>

#define INSTALLED_INDEX "modules.dep"

/* The directory that holds the modules and their index. */
void installed_directory(char out[PATH_MAX]);
/* Returns an object that maps each indexed module's name to its path; empty without an index. The caller releases it. */
json_t *installed_modules(void);
/* Whether the file name is that of a module, plain or compressed. */
bool installed_name_is_module(const char *name);
/* Visits the out-of-tree modules, indexed or not, and the directories that can hold one. */
void installed_walk(void (*visit)(const char *path, bool is_directory, void *arg), void *arg);

#endif
