# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,backup_schedule,tests/unit/jobs/backup_schedule.c porcupined/jobs/backup_record.c,jansson,))
