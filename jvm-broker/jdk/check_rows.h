/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The notation of the tables of checks. */
#ifndef JVM_BROKER_JDK_CHECK_ROWS_H
#define JVM_BROKER_JDK_CHECK_ROWS_H

#include "jvm-broker/jdk/rows.h"

#define CHECKS "DvmChecks."
#define KEPT "DvmKept."
#define RUNTIME(name) "java.lang.RuntimePermission " name

#define CHECK(member, parameters, permission) ENTRY_WITH(member, parameters, CHECKS "check", "c", permission)
#define CHECK_ALWAYS(member, parameters, permission) \
	ENTRY_WITH(member, parameters, CHECKS "checkAlways", "c", permission)
#define CHECK_FACTORY(member) ENTRY(member, "(", CHECKS "checkFactory", "")

/* An object of the class keeps the access control context of its creator. */
#define KEEPS_CONTEXT ADD_FIELD(JDK_MANAGER_FIELD), EXIT("<init>", "(", KEPT "keep", "t")

#endif
