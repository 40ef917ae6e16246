/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For SYSTEMD=0. There is no journal, so the log goes to the standard error. */
#ifndef KEEL_STANDALONE_SD_JOURNAL_H
#define KEEL_STANDALONE_SD_JOURNAL_H

#include <errno.h>
#include <sys/uio.h>
#include <syslog.h>

static inline int sd_journal_sendv(const struct iovec *fields, int count)
{
	return -ENOENT;
}

#endif
