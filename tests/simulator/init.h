/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Process 1 of a simulation: it starts the scenario, runs the network, and sees every exit through. */
#pragma once

/* The command begins with its whole environment, as NAME=VALUE. Exits with the command's status. */
_Noreturn void init_run(char **command);
