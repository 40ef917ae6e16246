/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which of a backup's older files a run verifies. A file's random salt gives it an instant in each week, and a run takes
 * the files whose instant has passed since the previous run. That needs no state, and suits any schedule.
 */
#ifndef PORCUPINED_ADMIN_TRANSFER_BACKUP_ROTATION_H
#define PORCUPINED_ADMIN_TRANSFER_BACKUP_ROTATION_H

#include <stdbool.h>
#include <stdint.h>

#define BACKUP_ROTATION_SECONDS (UINT64_C(7) * 86400)
#define BACKUP_ROTATION_BYTES_MIN (UINT64_C(256) << 20) /* that a run verifies on average, however soon it follows */

/* size and previous are the bytes and the Unix time of the previous backup. */
static inline bool backup_rotation_selects(uint64_t salt, uint64_t size, uint64_t previous, uint64_t now)
{
	const uint64_t since_instant = (now + salt % BACKUP_ROTATION_SECONDS) % BACKUP_ROTATION_SECONDS;

	if (size <= BACKUP_ROTATION_BYTES_MIN || now < previous)
		return true;
	if (since_instant < now - previous)
		return true;
	return since_instant < BACKUP_ROTATION_SECONDS * BACKUP_ROTATION_BYTES_MIN / size;
}

#endif
