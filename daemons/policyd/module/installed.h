/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The module files of the running kernel, as depmod(8) has indexed them. Any thread. */
#ifndef POLICYD_MODULE_INSTALLED_H
#define POLICYD_MODULE_INSTALLED_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>

#define INSTALLED_INDEX "modules.dep"

/* The directory that holds the index. */
void installed_directory(char out[PATH_MAX]);
/* Returns an object that maps each module's name to its path; empty without an index. The caller releases it. */
json_t *installed_modules(bool out_of_tree_only);

#endif
