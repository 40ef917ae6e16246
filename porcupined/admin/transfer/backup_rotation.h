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
#define BACKUP_ROTATION_BYTES_MIN \
	(UINT64_C(256) << 20) /* that a manual run verifies on average, however soon it follows */

static inline uint64_t backup_rotation_age(uint64_t salt, uint64_t now)
{
	return (now + salt % BACKUP_ROTATION_SECONDS) % BACKUP_ROTATION_SECONDS;
}

/* previous is the Unix time of the previous backup. */
static inline bool backup_rotation_is_due(uint64_t salt, uint64_t previous, uint64_t now)
{
	return now < previous || backup_rotation_age(salt, now) < now - previous;
}

/* Whether a manual run verifies the file in any case. size is the bytes of the previous backup. */
static inline bool backup_rotation_is_in_minimum(uint64_t salt, uint64_t size, uint64_t now)
{
	if (size <= BACKUP_ROTATION_BYTES_MIN)
		return true;
	return backup_rotation_age(salt, now) < BACKUP_ROTATION_SECONDS * BACKUP_ROTATION_BYTES_MIN / size;
}

#endif
