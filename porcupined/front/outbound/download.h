/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The front's end of the download of an MTA-STS policy: see link/download.h. */
#ifndef PORCUPINED_FRONT_OUTBOUND_DOWNLOAD_H
#define PORCUPINED_FRONT_OUTBOUND_DOWNLOAD_H

#include <stdint.h>

struct loop;

/* As dialogue_start(). */
void download_start(struct loop *loop, int server, int core, uint64_t number);

#endif
