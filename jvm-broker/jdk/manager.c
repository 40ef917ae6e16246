// SPDX-License-Identifier: GPL-2.0-or-later
/* The hooks in SecurityManager, AccessController, Policy and Subject. */
#include "jvm-broker/jdk/rows.h"

#define API "DvmManagerHooks."
#define OBJECT "Ljava/lang/Object;"
#define RUNTIME(name) "java.lang.RuntimePermission " name

/* clang-format off */
static const struct jdk_hook observing[] = {
	CLASS("java.base/java/lang/System"),
	FIELD("security"),
	ENTRY("setSecurityManager", "(", "DvmManager.replacing", "0"),
	CLASS("java.base/java/security/AccessController"),
	ENTRY("checkPermission", "(" PERMISSION, API "checking", "0"),
	CLASS("java.base/java/security/AccessControlContext"),
	ENTRY("checkPermission", "(" PERMISSION, API "checkingIn", "0t"),
	CLASS("java.base/java/security/ProtectionDomain"),
	EXIT("impliesWithAltFilePerm", "(" PERMISSION, "DvmVerdict.judge", "rt0"),
	CLASS("java.base/java/security/Policy"),
	ENTRY("setPolicy", "(", API "policyReplacing", ""),
	CLASS("java.base/java/security/Permission"),
	GUARDED,
	CLASS("java.base/java/lang/VirtualThread"),
	ENTRY_IN(JDK_21, "<init>", "(", "DvmPoolHooks.virtualThreadCreating", "3"),
	CLASS("java.base/java/util/concurrent/CompletableFuture$TaskSubmitter"),
	ENTRY("<init>", "(", "DvmPoolHooks.delaying", "10"),
	/* With a manager, a style sheet cannot call Java. Later releases have that default. */
	CLASS("java.xml/com/sun/org/apache/xalan/internal/xsltc/trax/TransformerFactoryImpl"),
	GUARDED,
};

static const struct jdk_hook providing[] = {
	CLASS("java.base/java/lang/System"),
	BODY("setSecurityManager", "(", "DvmManager.install", "0"),
	CLASS("java.base/java/lang/Class"),
	FIELD("protectionDomain"),
	CLASS("java.base/java/lang/ThreadGroup"),
	FIELD("parent"),
	CLASS("java.base/java/lang/SecurityManager"),
	BODY("checkPermission", "(" PERMISSION ")", API "check", "0"),
	BODY("checkPermission", "(" PERMISSION OBJECT, API "checkIn", "01"),
	BODY_WITH("checkCreateClassLoader", "()", API "named", "tc", RUNTIME("createClassLoader")),
	BODY("checkAccess", "(Ljava/lang/Thread;", API "thread", "t0"),
	BODY("checkAccess", "(Ljava/lang/ThreadGroup;", API "group", "t0"),
	BODY("checkExit", "(I", API "exit", "t0"),
	BODY("checkExec", "(" STRING, API "execute", "t0"),
	BODY_WITH("checkLink", "(" STRING, API "suffixed", "tc0", RUNTIME("loadLibrary.")),
	BODY_WITH("checkRead", "(" DESCRIPTOR, API "descriptor", "tc0", RUNTIME("readFileDescriptor")),
	BODY_WITH("checkRead", "(" STRING ")", API "file", "tc0", "read"),
	BODY("checkRead", "(" STRING OBJECT, API "readIn", "t01"),
	BODY_WITH("checkWrite", "(" DESCRIPTOR, API "descriptor", "tc0", RUNTIME("writeFileDescriptor")),
	BODY_WITH("checkWrite", "(" STRING, API "file", "tc0", "write"),
	BODY_WITH("checkDelete", "(" STRING, API "file", "tc0", "delete"),
	BODY("checkConnect", "(" STRING "I)", API "connect", "t01"),
	BODY("checkConnect", "(" STRING "I" OBJECT, API "connectWith", "t012"),
	BODY("checkListen", "(I", API "listen", "t0"),
	BODY("checkAccept", "(" STRING "I", API "accept", "t01"),
	BODY("checkMulticast", "(" ADDRESS, API "multicast", "t0"),
	BODY_WITH("checkPropertiesAccess", "()", API "named", "tc", "java.util.PropertyPermission * read,write"),
	BODY("checkPropertyAccess", "(" STRING, API "property", "t0"),
	BODY_WITH("checkPrintJobAccess", "()", API "named", "tc", RUNTIME("queuePrintJob")),
	BODY("checkPackageAccess", "(" STRING, API "packageAccess", "t0"),
	BODY("checkPackageDefinition", "(" STRING, API "packageDefinition", "t0"),
	BODY_WITH("checkSetFactory", "()", API "named", "tc", RUNTIME("setFactory")),
	BODY_WITH("checkSecurityAccess", "(" STRING, API "suffixed", "tc0", "java.security.SecurityPermission "),
	CLASS("java.base/java/security/AccessController"),
	BODY("checkPermission", "(" PERMISSION, API "check", "0"),
	CLASS("java.base/java/security/AccessControlContext"),
	ADD_FIELD(JDK_MANAGER_FIELD),
	BODY("checkPermission", "(" PERMISSION, API "checkIn", "0t"),
	CLASS("java.base/java/security/Policy"),
	EXIT("getPolicy", "()", API "policy", "r"),
	BODY("setPolicy", "(", API "setPolicy", "0"),
	BODY("getInstance", "(" STRING "Ljava/security/Policy$Parameters;)", API "createPolicy", "01"),
	BODY("getPermissions", "(Ljava/security/ProtectionDomain;", API "permissionsOf", "t0"),
	BODY("implies", "(", API "implies", "t01"),
	CLASS("java.base/java/security/Permission"),
	BODY("checkGuard", "(", API "guard", "t"),
	CLASS("java.base/java/security/Security"),
	EXIT("setProperty", "(" STRING, "DvmChecks.securityPropertySet", "0"),
	CLASS("java.base/javax/security/auth/Subject"),
	BODY("getSubject", "(" CONTEXT, "DvmObjectChecks.subjectOf", "0"),
	EXIT("current", "()", "DvmObjectChecks.subjectInherited", "r"),
	ENTRY("callAs", "(" SUBJECT, "DvmPrivilegeHooks.callingAs", "10"),
	CLASS("java.base/java/net/URLClassLoader"),
	EXIT("getPermissions", "(", "DvmClassChecks.permissionsAssigned", "r0"),
	CLASS("java.base/java/util/concurrent/DelayScheduler$ScheduledForkJoinTask"),
	FIELD("nextDelay"),
	CLASS("java.base/java/util/concurrent/Executors"),
	EXIT("privilegedCallable", "(", "DvmThreadChecks.privilegedCallable", "r"),
	EXIT("privilegedCallableUsingCurrentClassLoader", "(", "DvmThreadChecks.privilegedCallable", "r"),
	EXIT("privilegedThreadFactory", "(", "DvmThreadChecks.privilegedFactory", "r"),
};
/* clang-format on */

const struct jdk_table jdk_observing_hooks = { JDK_17 | JDK_21, observing, KEEL_COUNT(observing) };
const struct jdk_table jdk_providing_hooks = { JDK_25, providing, KEEL_COUNT(providing) };
