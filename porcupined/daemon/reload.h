/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_DAEMON_RELOAD_H
#define PORCUPINED_DAEMON_RELOAD_H

#include "tools/lib/keel/control.h"

/* The verb "reload"; arg is the node. Answers with the refusal, or once every new session gets the new settings. */
void reload_run(struct keel_control_call *call, json_t *request, void *arg);

#endif
