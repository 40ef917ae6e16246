// SPDX-License-Identifier: GPL-2.0-or-later
/* What openat() without a mode becomes under _FORTIFY_SOURCE. libc's own would pass by liar.c. */
#include <fcntl.h>

int fortified_openat(int at, const char *path, int flags) __asm__("__openat_2");

int fortified_openat(int at, const char *path, int flags)
{
	return openat(at, path, flags, 0);
}
