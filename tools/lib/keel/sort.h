/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef KEEL_SORT_H
#define KEEL_SORT_H

#include <stdlib.h>

/* qsort() for an array that may be NULL when it is empty, as the data of a buffer is. */
static inline void keel_sort(void *elements, size_t n, size_t size, int (*compare)(const void *a, const void *b))
{
	if (n > 1)
		qsort(elements, n, size, compare);
}

#endif
