/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For SYSTEMD=0. These return what libsystemd does in a process that systemd has not started. */
#ifndef KEEL_STANDALONE_SD_DAEMON_H
#define KEEL_STANDALONE_SD_DAEMON_H

static inline int sd_notify(int unset_environment, const char *state)
{
	return 0;
}

static inline int sd_notifyf(int unset_environment, const char *format, ...)
{
	return 0;
}

#endif
