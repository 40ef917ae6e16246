// SPDX-License-Identifier: GPL-2.0-or-later
/* A preloaded library that pauses a thread after it has logged a line with the text in OSNC_SLOW_LOG. */
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PAUSE_US 900000

ssize_t write(int fd, const void *data, size_t len)
{
	typeof(write) *next_write = dlsym(RTLD_NEXT, "write");
	const char *text = fd == STDERR_FILENO ? getenv("OSNC_SLOW_LOG") : NULL;
	const ssize_t ret = next_write(fd, data, len);

	if (ret > 0 && text && memmem(data, len, text, strlen(text)))
		usleep(PAUSE_US);
	return ret;
}
