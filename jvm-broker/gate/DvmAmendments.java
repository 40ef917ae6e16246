// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

/**
 * The facts about the JDK's own work that do not follow from DvmSites. A frame is a prefix of "class#method". A read
 * below a class initializer needs no row.
 */
final class DvmAmendments {
	/** The kinds of work, as bits. HOME is a read below java.home, and CHANGE any operation on a file but a read. */
	static final int HOME = 1, ELSEWHERE = 2, CHANGE = 4, SOCKET = 8, URL = 16, OBJECT = 32, THREAD = 64;
	static final int READ = HOME | ELSEWHERE, FILE = READ | CHANGE;

	/** The first two are for a policy of domains, and the others for a SecurityManager. */
	enum Scope {
		/** The work needs no rights. */
		ALWAYS,
		/** The work needs the rights of the code that has changed the JDK's settings. It includes the rows of ALWAYS. */
		CONFIGURED,
		/** JDK 17 does the work inside doPrivileged(). The manager is asked, but the callers do not count. */
		MANAGER,
		/** The work is a step of an operation that has its own check. JDK 17 does not ask the manager again. */
		UNCHECKED;

		boolean includes(Scope other) {
			return other == this || this == CONFIGURED && other == ALWAYS;
		}
	}

	private static final class Row {
		final Scope scope;
		final int kinds;
		final String[] frames;

		Row(Scope scope, int kinds, String... frames) {
			this.scope = scope;
			this.kinds = kinds;
			this.frames = frames;
		}
	}

	private static final Row[] ROWS = {
		// These sites are open, but capture only a name from the JDK or from a property, which DvmNamedFiles checks.
		new Row(Scope.ALWAYS, READ, "java.util.logging.LogManager", "jdk.internal.platform.", "sun.awt.FontConfiguration",
			"sun.font.FcFontConfiguration", "sun.net.dns.", "sun.nio.fs.MimeTypesFileTypeDetector",
			"sun.security.ssl.TrustStoreManager"),
		// The loading of the library has its own check.
		new Row(Scope.ALWAYS, READ, "jdk.internal.loader.NativeLibraries"),
		// The gate checks system calls. JDK 17 checks above them, and so needs no site for these.
		new Row(Scope.ALWAYS, READ, "sun.nio.fs.LinuxFileStore#findMountEntry", "sun.nio.fs.UnixUriUtils"),
		// The JVM resolves the JAR of a class from a class-data archive, before any loader has opened it.
		new Row(Scope.ALWAYS, READ, "jdk.internal.loader.ClassLoaders#toFileURL"),
		// Path.register() was checked. A refusal would end the service's thread, and the caller would wait forever.
		new Row(Scope.ALWAYS, READ, "sun.nio.fs.LinuxWatchService$Poller#implRegister"),
		// File.deleteOnExit() was checked.
		new Row(Scope.ALWAYS, FILE, "java.io.DeleteOnExitHook#"),
		// The work of these threads carries its own context.
		new Row(Scope.ALWAYS, THREAD, "java.awt.EventQueue#initDispatchThread", "javax.swing.TimerQueue#startIfNeeded",
			"sun.awt.X11.XToolkit#init"),
		// At the exit, this thread closes the log handlers of all code.
		new Row(Scope.ALWAYS, THREAD, "java.util.logging.LogManager$Cleaner#<init>"),

		// The operator names these files and hosts in settings. JDK 17 has no closed site for them.
		new Row(Scope.CONFIGURED, READ, "com.sun.media.sound.JSSecurityManager#loadProperties",
			"java.net.InetAddress$HostsFile", "javax.security.auth.login.Configuration#getConfiguration",
			"jdk.xml.internal.JdkXmlConfig", "jdk.xml.internal.SecuritySupport#readConfig", "sun.security.jca.Provider",
			"sun.security.krb5.Config"),
		new Row(Scope.CONFIGURED, FILE | SOCKET, "java.util.logging.LogManager#loadLoggerHandlers"),

		// The gate checks system calls and lookups. JDK 17 checks above them, or not at all.
		new Row(Scope.UNCHECKED, READ, "jdk.internal.loader.ClassLoaders#toFileURL", "sun.nio.fs.LinuxFileStore#findMountEntry",
			"sun.nio.fs.LinuxWatchService$Poller#implRegister", "sun.nio.fs.UnixUriUtils"),
		new Row(Scope.UNCHECKED, FILE, "sun.nio.fs.UnixFileAttributeViews$Basic#setTimes",
			"sun.nio.fs.UnixFileAttributeViews$Posix#setMode", "sun.nio.fs.UnixFileAttributeViews$Posix#setOwners",
			"sun.nio.fs.UnixFileStore#", "sun.nio.fs.UnixFileSystemProvider#copy",
			"sun.nio.fs.UnixFileSystemProvider#getFileStore", "sun.nio.fs.UnixFileSystemProvider#implDelete",
			"sun.nio.fs.UnixPath#toRealPath"),
		new Row(Scope.UNCHECKED, FILE | OBJECT, "sun.nio.fs.UnixFileSystemProvider#move"),
		new Row(Scope.UNCHECKED, SOCKET, "java.net.SocketPermission#", "java.net.SocksSocketImpl#"),
		// JDK 17 catches a refusal in these lookups, also one for the hosts file. A hook hides their result instead.
		new Row(Scope.UNCHECKED, READ | SOCKET, "java.net.InetAddress#getHostFromNameService",
			"java.net.InetAddress#getLocalHost"),
		new Row(Scope.UNCHECKED, OBJECT, "javax.security.auth.Subject#<init>", "javax.security.auth.Subject#readObject",
			"javax.security.auth.Subject$ClassSet#"),

		// The request has been checked at its start. JDK 17 then raises its rights, in part by limited sites.
		new Row(Scope.MANAGER, FILE | SOCKET, "jdk.internal.net.http."),
		new Row(Scope.MANAGER, SOCKET, "java.net.HttpConnectSocketImpl#", "sun.net.www.protocol.http.HttpURLConnection#",
			"sun.rmi.transport.tcp.TCPTransport$AcceptLoop#"),
		new Row(Scope.MANAGER, OBJECT, "java.lang.management.ManagementFactory#getPlatformMBeanServer",
			"javax.security.auth.login.LoginContext#dvm$invoke", "sun.security.jgss."),
		// The site is limited or mixed, or JDK 25 has moved its work to another method.
		new Row(Scope.MANAGER, READ, "com.sun.media.sound.JSSecurityManager#loadProperties",
			"javax.security.auth.login.Configuration#getConfiguration", "javax.security.auth.login.Configuration#getInstance",
			"jdk.internal.platform.", "jdk.xml.internal.JdkXmlConfig", "jdk.xml.internal.SecuritySupport#readConfig",
			"sun.font.FcFontConfiguration", "sun.security.jca.Provider", "sun.security.krb5.Config",
			"sun.security.ssl.TrustStoreManager"),
		new Row(Scope.MANAGER, FILE, "java.util.logging.FileHandler#synchronousPostWriteHook",
			"java.util.prefs.FileSystemPreferences#syncSpi", "jdk.jfr.internal.Repository"),
		new Row(Scope.MANAGER, THREAD, "java.util.logging.LogManager$Cleaner#<init>"),
		new Row(Scope.MANAGER, SOCKET, "sun.security.krb5.KdcComm#send"),
		new Row(Scope.MANAGER, OBJECT, "javax.management.remote.rmi.RMIConnectionImpl#<init>",
			"javax.management.remote.rmi.RMIConnectionImpl#getClassLoaderFor"),
		new Row(Scope.MANAGER, HOME, "com.sun.media.sound.SoftSynthesizer", "javax.swing.UIManager#loadSwingProperties",
			"jdk.internal.agent.", "jdk.internal.jimage.", "jdk.internal.jrtfs.", "jdk.internal.misc.CDS",
			"jdk.internal.module.SystemModuleFinders", "jdk.jfr.internal.jfc.JFC$", "jdk.jfr.internal.jfc.JFC#getPredefined",
			"sun.font."),
	};

	/** Sites that do not count: the gate makes a check inside them that JDK 17 makes before them, or not at all. */
	static final String[] UNPRIVILEGED = { "jdk.internal.net.http.websocket.OpeningHandshake#send",
		"sun.print.UnixPrintJob#print", "sun.security.pkcs11.SunPKCS11#configure" };
	/** Open sites that count as closed: they only ask whether a file that the caller may read is writable. */
	static final String[] HARMLESS = { "jdk.nio.zipfs.ZipFileSystem#<init>" };

	private DvmAmendments() {}

	static boolean include(String frame, int kind, Scope scope) {
		for (Row row : ROWS)
			if ((row.kinds & kind) != 0 && scope.includes(row.scope) && DvmJdkWork.startsWithAny(frame, row.frames))
				return true;
		return false;
	}
}
