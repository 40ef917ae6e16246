/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Saves the files of node/tally_file.h while the node runs, since a power cut leaves no time for that. */
#ifndef PORCUPINED_JOBS_TALLY_SAVE_H
#define PORCUPINED_JOBS_TALLY_SAVE_H

#include "porcupined/node/scheduler.h"

extern const struct job_type tally_save_job;

#endif
