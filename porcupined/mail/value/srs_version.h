/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognizes an address of the Sender Rewriting Scheme. Pure. */
#ifndef PORCUPINED_MAIL_VALUE_SRS_VERSION_H
#define PORCUPINED_MAIL_VALUE_SRS_VERSION_H

#include <string.h>
#include <strings.h>

/* Returns '0', '1', or 0 for another address. Other forwarders may put '+' or '-' after the version. */
static inline char srs_version(const char *local)
{
	if (strncasecmp(local, "SRS", 3) != 0 || (local[3] != '0' && local[3] != '1'))
		return 0;
	if (!local[4] || !strchr("=+-", local[4]))
		return 0;
	return local[3];
}

#endif
