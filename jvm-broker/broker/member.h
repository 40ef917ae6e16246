/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One class of a served file: verified, and in rewrite mode instrumented or replaced. */
#ifndef JVM_BROKER_BROKER_MEMBER_H
#define JVM_BROKER_BROKER_MEMBER_H

#include "jvm-broker/archive/jar.h"
#include "jvm-broker/broker/jar.h"
#include "jvm-broker/change/entry.h"

struct member_result {
	struct change change;
	bool drop;                       /* it must not be served, and no replacement exists */
	bool newer;                      /* its version is above that of the clients' Java */
	struct classfile_text certifier; /* if not empty, a class name: its package needs the embedded certifier */
};

/* The part of a class whose file is not named after it */
extern const struct archive_part member_unnamed;

/*
 * Processes the class in 'content', replacing the content if the class changes. part: the entry's name and release.
 * in_archive: a certifier can be added next to it. The result is valid until the hand's next entry.
 */
struct member_result member_process(const struct jar_maker *maker, struct entry_hand *hand,
				    const struct archive_part *part, bool in_archive, struct entry_content *content);

#endif
