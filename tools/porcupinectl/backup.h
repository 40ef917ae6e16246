/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The option --then of backup: the operator's own step, whose outcome is that of the backup. */
#ifndef PORCUPINECTL_BACKUP_H
#define PORCUPINECTL_BACKUP_H

#include "tools/porcupinectl/command.h"

/* Follows a good answer, which a refusal replaces if the step fails. Returns as ask_daemon(). */
int backup_step_run(const struct global *global, const char *command, json_t *request, json_t **answer);

#endif
