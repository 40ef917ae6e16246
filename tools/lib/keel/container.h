/* SPDX-License-Identifier: GPL-2.0-or-later */
/* From an embedded member to the structure that contains it. Pure. */
#ifndef KEEL_CONTAINER_H
#define KEEL_CONTAINER_H

#include <stddef.h>

/* pointer must point to the member's type or to void; anything else does not compile. The result is not const. */
#define KEEL_CONTAINER_OF(pointer, type, member)                                                            \
	({                                                                                                  \
		_Static_assert(__builtin_types_compatible_p(__typeof__(*(pointer)),                         \
							    __typeof__(((type *)0)->member)) ||             \
				       __builtin_types_compatible_p(__typeof__(*(pointer)), void),          \
			       "the pointer does not have the type of the member");                         \
		(type *)(void *)((char *)(pointer) - offsetof(type, member));                               \
	})

#endif
