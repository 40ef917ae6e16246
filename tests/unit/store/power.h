/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Power cuts for the content and size of segment files. Names are taken to be durable at once. */
#ifndef TESTS_UNIT_STORE_POWER_H
#define TESTS_UNIT_STORE_POWER_H

#include "tests/unit/store/fixture.h"

/* From now on, every sync of one of the store's segments keeps a copy of it. The present content counts as synced. */
void power_watch(const struct fixture *f);
/* After the watching process has ended: returns random sectors to their synced content. Returns how many. */
unsigned power_cut(const struct fixture *f, unsigned *seed);

#endif
