/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The notation of the tables of checks, for the releases without a SecurityManager. A CHECK counts only if the method's
 * direct caller is not the JDK, so it sits on the public method. tests/conform/manager/omitted lists the checks that
 * have no row.
 */
#ifndef JVM_BROKER_JDK_CHECKS_ROWS_H
#define JVM_BROKER_JDK_CHECKS_ROWS_H

#include "jvm-broker/jdk/rows.h"

#define CHECKS "DvmChecks."
#define CLASSES "DvmClassChecks."
#define HIDING "DvmHiding."
#define KEPT "DvmKept."
#define NETWORK "DvmNetworkChecks."
#define OBJECTS "DvmObjectChecks."
#define THREADS "DvmThreadChecks."

#define LOGGING "java.util.logging.LoggingPermission control "
#define PROPERTY(name) "java.util.PropertyPermission " name " read"
#define RUNTIME(name) "java.lang.RuntimePermission " name

#define CHECK(member, parameters, permission) ENTRY_WITH(member, parameters, CHECKS "check", "c", permission)
#define CHECK_ALWAYS(member, parameters, permission) \
	ENTRY_WITH(member, parameters, CHECKS "checkAlways", "c", permission)
#define CHECK_FACTORY(member) ENTRY(member, "(", CHECKS "checkFactory", "")

/* An object of the class keeps the access control context of its creator. */
#define KEEPS_CONTEXT ADD_FIELD(JDK_MANAGER_FIELD), EXIT("<init>", "(", KEPT "keep", "t")

#define CHECK_TABLE(rows) \
	{ \
		JDK_25, rows, KEEL_COUNT(rows), .has_checks = true \
	}

#endif
