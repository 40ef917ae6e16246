/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The choice of the shard that stores a body. No I/O and no clock. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_SPREAD_H
#define PORCUPINED_CLUSTER_PLACEMENT_SPREAD_H

#include "porcupined/cluster/placement/report.h"

#define CLUSTER_SPREAD_MAX 16

/* Bucket i of the spread of the accounts of a bucket; 0 is that bucket itself. */
uint16_t cluster_spread_bucket(uint16_t home, unsigned i);
/*
 * The bucket, among the first 'spread', that is to hold a body of that size: home, unless it is busy, slow or full and
 * another is clearly better. Returns -ENOSPC if none has room. Only the sightings' node-wide fields are used.
 */
int cluster_holder_choose(const struct cluster_map *map, const struct cluster_sighting *sightings, uint16_t home,
			  unsigned spread, uint64_t size, uint32_t random);

/* The utilization in thousandths that the CPU time or the delay implies, whichever is higher. */
unsigned cluster_report_pressure(const struct cluster_report *report);

#endif
