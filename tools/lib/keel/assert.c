// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/assert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

/* Bypasses keel_log(), so that a test of a pure directory links this file alone. systemd logs standard error too. */
void keel_assert_fail(const char *condition, const char *file, int line, const char *function)
{
	char thread[16] = "";

	prctl(PR_GET_NAME, thread);
	dprintf(STDERR_FILENO, "%s: assertion failed at %s:%d in %s(), thread \"%s\": %s\n",
		program_invocation_short_name, file, line, function, thread, condition);
	abort();
}
