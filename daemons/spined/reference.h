/* SPDX-License-Identifier: GPL-2.0-or-later */
/* References between the symbols of an object file, which libbpf resolves but does not report. For the reader only. */
#ifndef SPINED_REFERENCE_H
#define SPINED_REFERENCE_H

#include "daemons/spined/object.h"

/* Whether the function or map @from refers to the symbol @to, or to any symbol if @to is NULL. */
bool reference_exists(const struct object_order *order, const char *from, const char *to);

#endif
