// SPDX-License-Identifier: GPL-2.0-or-later
/* The lists hold patterns of fnmatch(3), in which @(a|b) is a or b, and ?(a) is a or nothing. */
#include "tools/dvm-run/java_allowed.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

static const char *const options[] = {
	"-@(server|client|version|showversion|fullversion|help|h|[?]|X|verify|noverify|esa|dsa)",
	"-@(ea|da|@(en|dis)able?(system)assertions|verbose|splash)?(:*)",
	"--@(version|show-version|full-version|help|help-extra|dry-run|list-modules|show-module-resolution)",
	"--@(add-@(modules|reads|exports|opens)|limit-modules|@(enable|illegal)-native-access|illegal-access)?(=*)",
	"--@(enable-preview|finalization=*|sun-misc-unsafe-memory-access=*)",
	"-X@(mn|ms|mx|ss|minf|maxf)[0-9.]*",
	"-X@(batch|comp|int|mixed|debug|diag|rs|noclassgc|internalversion|check:jni|share:@(auto|on|off))",
	"-X@(log|loggc|verify|showSettings)?(:*)",
	/* A boolean flag names nothing. */
	"-XX:[-+]*",
	/* Flags that name their output */
	"-XX:@(ErrorFile|HeapDumpPath|LogFile|PerfDataSaveFile|ReplayDataFile|AllocateHeapAt)=*",
	"-XX:@(ArchiveClassesAtExit|DumpLoadedClassList|AOTCacheOutput)=*",
	"-XX:@(StartFlightRecording|FlightRecorderOptions)?([=:]*)",
	/* Flags that take keywords or the names of methods */
	"-XX:@(Compile@(Command|CommandFile|Only)|CompilerDirectivesFile|CompilationMode|@(Control|Disable)Intrinsic)=*",
	"-XX:@(AOTMode|NativeMemoryTracking|MetaspaceReclaimPolicy|ShenandoahGC@(Mode|Heuristics))=*",
	"-XX:OnOutOfMemoryError=kill ?(-9 )%p",
	/* The JDK's properties. Those that name a class take it from the class path. */
	"-Djava.@(awt|io|lang|locale|naming|net|nio|protocol|time|util).*",
	"-Djava.@(rmi.server.@(hostname|randomIDs)|security.@(egd|debug|manager|policy|auth.*|krb5.*))?(=*)",
	"-Djdk.@(attach|http|httpclient|https|io|jar|lang|nio|reflect|security|tls|util|xml).*",
	"-Djdk.@(net.hosts.file|serialFilter|trace|trackAllThreads|virtualThreadScheduler.)*",
	"-Dsun.@(awt|io|java2d|jnu|lang|net|nio|reflect|rmi.@(dgc|transport)|security.@(krb5|ssl)|stderr|stdout|zip).*",
	"-Dcom.sun.jndi.ldap.@(connect|read).*",
	NULL,
};

/* Any other property is the application's, or configures a library of the JDK that loads from the class path. */
static const char *const reserved_properties[] = {
	"-D@(java|jdk|sun|com.sun.jndi|jvmci|dvm).*",
	"-D@(file|path).separator*",
	NULL,
};

/* Flags for which a number would be the name of a file or a command */
static const char *const naming_flags[] = { "-XX:@(*File|*Path|Flags|On*Error|AOTCache|AOTConfiguration)=*", NULL };

static const char *const reserved_names[] = { "@(java|javax|jdk|sun|com.sun).*", NULL };
/* GlassFish, JAXB and JAX-WS */
static const char *const released_names[] = { "com.sun.@(enterprise|tools.@(jxc|ws|xjc)).*", NULL };
static const char *const tools[] = { "?(jdk.jartool/)sun.tools.jar.Main", NULL };

static bool list_matches(const char *const *patterns, const char *word)
{
	for (; *patterns; patterns++)
		if (!fnmatch(*patterns, word, FNM_EXTMATCH))
			return true;
	return false;
}

/* -XX:NAME=NUMBER, which may have a fraction, a base or a unit */
static bool flag_is_numeric(const char *word)
{
	const char *at = word + strlen("-XX:");

	while (isalnum((unsigned char)*at) || *at == '_')
		at++;
	if (*at++ != '=')
		return false;
	at += *at == '-';
	if (!isdigit((unsigned char)*at) || at[strspn(at, "0123456789.xXaAbBcCdDeEfFkKmMgGtT")])
		return false;
	return !list_matches(naming_flags, word);
}

bool java_option_is_allowed(const char *word)
{
	if (!strncmp(word, "-D", 2) && !list_matches(reserved_properties, word))
		return true;
	if (!strncmp(word, "-XX:", 4) && flag_is_numeric(word))
		return true;
	return list_matches(options, word);
}

bool java_name_is_reserved(const char *name)
{
	return list_matches(reserved_names, name) && !list_matches(released_names, name);
}

bool java_tool_is_allowed(const char *name)
{
	return list_matches(tools, name);
}
