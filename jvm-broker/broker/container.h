/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Containers: files with members that the broker reads but cannot write: JDK images, those of unpack.h and embedded.h. */
#ifndef JVM_BROKER_BROKER_CONTAINER_H
#define JVM_BROKER_BROKER_CONTAINER_H

#include "jvm-broker/broker/unpack.h"

/* A test of the first bytes, and failing that a search of all for headers. It unpacks nothing. */
bool container_is_known(const uint8_t *data, size_t len);
/*
 * As unpack_walk, but the visitor gets what is embedded in a large member instead of its parts. Its time and memory have
 * no bound, so the broker calls it through unpacker_walk().
 */
int container_walk(const uint8_t *data, size_t len, uint64_t *budget, unpack_visitor *visit, void *arg,
		   struct keel_buffer *why);
/* By its content, because a link can give a member any name. */
bool container_member_is_class(const struct unpack_member *member);

#endif
