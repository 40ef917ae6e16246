// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/memory.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

long memory_left = -1, memory_live;
const char *memory_leak;

void *__wrap_realloc(void *p, size_t n);
void __wrap_free(void *p);

static void look_for_secrets(const void *p)
{
	if (memmem(p, malloc_usable_size((void *)p), "sesame", 6) ||
	    memmem(p, malloc_usable_size((void *)p), "c2VzYW1l", 8))
		memory_leak = "a password in memory that was given back";
}

void *__wrap_realloc(void *p, size_t n)
{
	void *q;

	if (memory_left == 0)
		return NULL;
	if (memory_left > 0)
		memory_left--;
	q = malloc(n);
	if (!q)
		return NULL;
	memory_live++;
	if (p) {
		memcpy(q, p, malloc_usable_size(p) < n ? malloc_usable_size(p) : n);
		__wrap_free(p);
	}
	return q;
}

void __wrap_free(void *p)
{
	if (!p)
		return;
	look_for_secrets(p);
	memory_live--;
	__real_free(p);
}
