/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINECTL_PROGRESS_H
#define PORCUPINECTL_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* Redraws a line that starts with 'what' on a terminal. Elsewhere it prints one every 10 s, and only if 'logged'. */
void progress_show(const char *what, uint64_t done, uint64_t total, bool logged);
/* Erases that line, before any other output. */
void progress_clear(void);

#endif
