/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The loops of hostile-front, and its attempts on the lanes. */
#ifndef TESTS_FAULT_HOSTILE_LANE_H
#define TESTS_FAULT_HOSTILE_LANE_H

/* Starts a thread for each lane on which the core passes clients. */
void hostile_loops_start(void);
/* Sends a request that names the lane. Returns the result of the next request. */
long hostile_lane_try(unsigned lane);
/* A loop writes requests for far more replies than the core queues, before it polls again. Returns their number. */
long hostile_flood_try(void);
/* A loop has the core fill its lane, and never reads it again. */
long hostile_stall_try(void);
/* Requests many connections to the milter at that path, with the replies on the first loop's lane. */
long hostile_hoard_try(const char *path);
/* Asks one of the core's readers for "WATCH LSN COUNT". Returns whether a message has come. */
long hostile_reader_try(char *argument);

#endif
