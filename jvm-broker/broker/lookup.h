/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers a request with one or more orders. Files that describe another file (checksums, OpenPGP signatures, Gradle
 * module metadata, attestations) must describe what the broker serves, so that file is ordered too.
 */
#ifndef JVM_BROKER_BROKER_LOOKUP_H
#define JVM_BROKER_BROKER_LOOKUP_H

#include "jvm-broker/broker/order.h"

/* Like orders_get. The caller keeps its reference to the site until done is called. */
void lookup_start(struct orders *orders, struct site *site, const struct path *path, bool revalidate, order_done *done,
		  void *arg);

#endif
