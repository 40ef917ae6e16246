// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/heap.h"

#include <malloc.h>

#define TRIM_PERIOD_TICKS 20 /* a page that is needed again costs a fault */

void keel_heap_tick(void)
{
	static unsigned ticks;

	if (++ticks < TRIM_PERIOD_TICKS)
		return;
	ticks = 0;
#ifdef __GLIBC__ /* musl lacks the call */
	malloc_trim(0);
#endif
}
