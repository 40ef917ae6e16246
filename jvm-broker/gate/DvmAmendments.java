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

	/** A row applies in its scope and in the later ones. */
	enum Scope {
		ALWAYS,
		/** Under a policy of domains, the work needs the rights of the code that has changed the JDK's settings. */
		CONFIGURED,
		/** Only under a SecurityManager, which has checked the caller before. */
		MANAGER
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

		// The method has been checked at its start, and JDK 17 does not check its steps.
		new Row(Scope.MANAGER, FILE, "sun.nio.fs.UnixFileAttributeViews$Basic#setTimes",
			"sun.nio.fs.UnixFileAttributeViews$Posix#setMode", "sun.nio.fs.UnixFileAttributeViews$Posix#setOwners",
			"sun.nio.fs.UnixFileStore#", "sun.nio.fs.UnixFileSystemProvider#copy",
			"sun.nio.fs.UnixFileSystemProvider#getFileStore", "sun.nio.fs.UnixFileSystemProvider#implDelete",
			"sun.nio.fs.UnixPath#toRealPath"),
		new Row(Scope.MANAGER, FILE | OBJECT, "sun.nio.fs.UnixFileSystemProvider#move"),
		new Row(Scope.MANAGER, FILE | SOCKET, "jdk.internal.net.http."),
		new Row(Scope.MANAGER, SOCKET, "java.net.HttpConnectSocketImpl#", "java.net.InetAddress#getHostFromNameService",
			"java.net.InetAddress#getLocalHost", "java.net.SocketPermission#", "java.net.SocksSocketImpl#",
			"sun.net.www.protocol.http.HttpURLConnection#", "sun.rmi.transport.tcp.TCPTransport$AcceptLoop#"),
		new Row(Scope.MANAGER, OBJECT, "com.sun.security.auth.module.",
			"java.lang.management.ManagementFactory#getPlatformMBeanServer", "javax.security.auth.Subject#<init>",
			"javax.security.auth.Subject#readObject", "javax.security.auth.Subject$ClassSet#", "sun.security.jgss."),
		new Row(Scope.MANAGER, READ, "javax.security.auth.login.Configuration#getInstance"),
		// The site is limited or mixed, or JDK 25 has moved its work to another method.
		new Row(Scope.MANAGER, FILE, "java.util.logging.FileHandler#rotate", "java.util.prefs.FileSystemPreferences#syncSpi",
			"jdk.jfr.internal.Repository"),
		new Row(Scope.MANAGER, SOCKET, "sun.security.krb5.KdcComm#send"),
		new Row(Scope.MANAGER, OBJECT, "javax.management.remote.rmi.RMIConnectionImpl#<init>",
			"javax.management.remote.rmi.RMIConnectionImpl#getClassLoaderFor"),
		new Row(Scope.MANAGER, HOME, "com.sun.media.sound.SoftSynthesizer", "javax.swing.UIManager#loadSwingProperties",
			"jdk.internal.agent.", "jdk.internal.jimage.", "jdk.internal.jrtfs.", "jdk.internal.misc.CDS",
			"jdk.internal.module.SystemModuleFinders", "jdk.jfr.internal.jfc.JFC$", "jdk.jfr.internal.jfc.JFC#getPredefined",
			"sun.font."),
		// The JDK's tools read its modules.
		new Row(Scope.MANAGER, HOME, "com.sun.tools.", "jdk.jshell.", "jdk.tools."),
	};

	/** Sites that do not count: the gate makes a check inside them that JDK 17 makes before them, or not at all. */
	static final String[] UNPRIVILEGED = { "jdk.internal.net.http.websocket.OpeningHandshake#send",
		"sun.print.UnixPrintJob#print", "sun.security.pkcs11.SunPKCS11#configure" };
	/** Open sites that count as closed: they only ask whether a file that the caller may read is writable. */
	static final String[] HARMLESS = { "jdk.nio.zipfs.ZipFileSystem#<init>" };

	private DvmAmendments() {}

	static boolean include(String frame, int kind, Scope scope) {
		for (Row row : ROWS)
			if ((row.kinds & kind) != 0 && row.scope.compareTo(scope) <= 0 && DvmJdkWork.startsWithAny(frame, row.frames))
				return true;
		return false;
	}
}
