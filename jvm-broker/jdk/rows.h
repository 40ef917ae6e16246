/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The notation of the hook tables. */
#ifndef JVM_BROKER_JDK_ROWS_H
#define JVM_BROKER_JDK_ROWS_H

#include "jvm-broker/jdk/hooks.h"
#include "tools/lib/keel/cleanup.h"

/* clang-format off */
#define CLASS(name) { JDK_HOOK_CLASS, 0, name, "", NULL, NULL }
#define ENTRY_IN(releases, member, parameters, hook, arguments) \
	{ JDK_HOOK_ENTRY, releases, member, parameters, hook, arguments }
#define ENTRY(member, parameters, hook, arguments) ENTRY_IN(JDK_ALL, member, parameters, hook, arguments)
#define EXIT(member, parameters, hook, arguments) { JDK_HOOK_EXIT, JDK_ALL, member, parameters, hook, arguments }
#define CALL_IN(releases, member, parameters, callee, hook) { JDK_HOOK_CALL, releases, member, parameters, hook, "", callee }
#define CALL_FROM(member, parameters, callee, hook) CALL_IN(JDK_ALL, member, parameters, callee, hook)
#define CALL(member, callee, hook) CALL_FROM(member, "(", callee, hook)
#define EXEMPT(member) { JDK_HOOK_EXEMPT, 0, member, "(", NULL, NULL }
#define COMPLETE(type) { JDK_HOOK_COMPLETE, 0, "", type, NULL, NULL }
#define FIELD(member) { JDK_HOOK_FIELD, JDK_ALL, member, "", NULL, NULL }
#define ADD_FIELD(name) { JDK_HOOK_ADD_FIELD, JDK_ALL, name, "", NULL, NULL }
#define EXPORT(name, hook) { JDK_HOOK_EXPORT, JDK_ALL, name, "(I)V", hook, "0" }
#define GUARDED { JDK_HOOK_GUARDED, JDK_ALL, "", "", NULL, NULL }
#define BODY(member, parameters, hook, arguments) { JDK_HOOK_BODY, JDK_ALL, member, parameters, hook, arguments }
#define BODY_WITH(member, parameters, hook, arguments, constant) \
	{ JDK_HOOK_BODY, JDK_ALL, member, parameters, hook, arguments, constant }
#define ENTRY_WITH(member, parameters, hook, arguments, constant) \
	{ JDK_HOOK_ENTRY, JDK_ALL, member, parameters, hook, arguments, constant }
#define EXIT_WITH(member, parameters, hook, arguments, constant) \
	{ JDK_HOOK_EXIT, JDK_ALL, member, parameters, hook, arguments, constant }
#define AROUND(member, parameters, hook) { JDK_HOOK_AROUND, JDK_ALL, member, parameters, hook, "" }

/* clang-format on */

#define ACTION "Ljava/security/PrivilegedAction;"
#define ADDRESS "Ljava/net/InetAddress;"
#define CONTEXT "Ljava/security/AccessControlContext;"
#define DESCRIPTOR "Ljava/io/FileDescriptor;"
#define FAMILY "Ljava/net/ProtocolFamily;"
#define FORK_JOIN_TASK "Ljava/util/concurrent/ForkJoinTask;"
#define JAVA_CLASS "Ljava/lang/Class;"
#define PATH "Ljava/nio/file/Path;"
#define SOCKET_ADDRESS "Ljava/net/SocketAddress;"
#define STRING "Ljava/lang/String;"
#define SUBJECT "Ljavax/security/auth/Subject;"
#define THROWING_ACTION "Ljava/security/PrivilegedExceptionAction;"
#define UNIX_PATH "Lsun/nio/fs/UnixPath;"
#define PERMISSION "Ljava/security/Permission;"
#define URL "Ljava/net/URL;"

#endif
