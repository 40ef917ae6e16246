// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.util.HashSet;
import java.util.Set;

/**
 * The JDK's methods that call a checked method for their caller: JDK 17 has no doPrivileged() in between. A check that
 * counts only for a direct caller looks past them. tests/conform/manager/unrelayed lists the other such calls.
 */
final class DvmRelays {
	/** Each entry is "class#method,method...". */
	private static final String[] RELAYS = {
		// Properties and variables that the caller names
		"com.sun.security.auth.login.ConfigFile#<init>", "java.security.KeyStore#load,store",
		"java.security.KeyStoreSpi#engineLoad", "sun.security.provider.DomainKeyStore$DKS#engineLoad,engineStore",
		"sun.security.provider.ConfigFile#<init>",
		"sun.security.provider.ConfigFile$Spi#<init>,expand,init,parseLoginEntry,readConfig",
		"sun.security.provider.DomainKeyStore#engineLoad,engineStore,getBuilders",
		"sun.security.provider.PolicyParser#expand,parseDomainEntry,parseProperties,read",
		"sun.security.util.PropertyExpander#expand",
		// The working and the home directory
		"javax.swing.filechooser.FileSystemView#getHomeDirectory", "javax.xml.parsers.DocumentBuilder#parse",
		"javax.xml.parsers.SAXParser#parse", "javax.xml.transform.stream.StreamResult#<init>,setSystemId",
		"javax.xml.transform.stream.StreamSource#<init>,setSystemId", "jdk.nio.zipfs.ZipPath#toUri",
		"java.util.logging.FileHandler#<init>,generate,openFiles",
		"java.util.logging.LogManager#getConfigurationFileName,readConfiguration,updateConfiguration",
		// The user's name
		"sun.print.IPPPrintService#getDefaultAttributeValue,getSupportedAttributeValues", "sun.print.RasterPrinterJob#getUserName",
		"sun.print.UnixPrintService#getDefaultAttributeValue,getSupportedAttributeValues",
		// Descriptors, processes and threads
		"java.io.FileReader#<init>", "java.io.FileWriter#<init>", "java.lang.Process#info", "java.lang.Thread#enumerate",
		"java.lang.ThreadBuilders$PlatformThreadBuilder#start,unstarted",
		"java.lang.ThreadBuilders$PlatformThreadFactory#newThread", "java.rmi.RMISecurityManager#<init>",
		// Searches for method handles
		"java.lang.invoke.MethodHandles$Lookup#bind,findClass,findConstructor,findGetter,findSetter,findSpecial,findStatic",
		"java.lang.invoke.MethodHandles$Lookup#findStaticGetter,findStaticSetter,findStaticVarHandle,findVarHandle,findVirtual",
		"java.lang.invoke.MethodHandles$Lookup#getDirectConstructor,getDirectField,getDirectMethod,getFieldVarHandle",
		"java.lang.invoke.MethodHandles$Lookup#getDirectMethodNoRestrictInvokeSpecial,resolveOrFail",
		// Providers
		"java.text.spi.BreakIteratorProvider#<init>", "java.text.spi.CollatorProvider#<init>",
		"java.text.spi.DateFormatProvider#<init>", "java.text.spi.DateFormatSymbolsProvider#<init>",
		"java.text.spi.DecimalFormatSymbolsProvider#<init>", "java.text.spi.NumberFormatProvider#<init>",
		"java.util.spi.CalendarDataProvider#<init>", "java.util.spi.CalendarNameProvider#<init>",
		"java.util.spi.CurrencyNameProvider#<init>", "java.util.spi.LocaleNameProvider#<init>",
		"java.util.spi.TimeZoneNameProvider#<init>", "sun.security.pkcs11.P11KeyStore#engineLoad,login",
		// The run-time image
		"java.net.URL#getContent,openStream", "java.net.URLConnection#getContent",
		"java.nio.file.FileSystems#getFileSystem,newFileSystem", "java.nio.file.Path#of", "java.nio.file.Paths#get",
		// Local addresses
		"java.net.DatagramSocket#getLocalAddress,getLocalSocketAddress", "java.net.ServerSocket#getLocalSocketAddress",
		"java.net.Socket#getLocalSocketAddress", "sun.security.ssl.BaseSSLSocketImpl#getLocalAddress,getLocalSocketAddress",
		"sun.security.ssl.SSLSocketImpl#getLocalSocketAddress",
		// The session key of a SASL exchange
		"com.sun.security.sasl.gsskerb.GssKrb5Base#getNegotiatedProperty",
		"com.sun.security.sasl.gsskerb.GssKrb5Server#getNegotiatedProperty",
		// Logging and management
		"java.rmi.server.RemoteServer#setLog", "java.util.logging.Logging#setLoggerLevel",
		"java.util.logging.MemoryHandler#close", "java.util.logging.SocketHandler#close",
		"javax.management.DefaultLoaderRepository#loadClass,loadClassWithout",
		"javax.management.loading.DefaultLoaderRepository#load,loadClass,loadClassWithout",
		"jdk.internal.net.http.common.ImmutableExtendedSSLSession#getSessionContext",
		"jdk.internal.net.http.common.ImmutableSSLSession#getSessionContext", "sun.rmi.runtime.Log$LoggerLog#setOutputStream",
		// The desktop
		"java.awt.Dialog#<init>", "java.awt.Toolkit#getPrintJob,getSystemSelection", "java.awt.TrayIcon#getSize",
		"java.awt.print.PrinterJob#lookupPrintServices", "javax.swing.FocusManager#setCurrentManager",
		"javax.swing.DelegatingDefaultFocusManager#clearGlobalFocusOwner,setGlobalCurrentFocusCycleRoot",
		"javax.swing.JDialog#<init>", "javax.swing.JTable#print", "javax.swing.text.JTextComponent#print",
	};

	/** These never work for the JDK itself, so the check counts whichever methods lead to them. */
	private static final String[] UNPRIVILEGED = {
		"com.sun.security.auth.module.KeyStoreLoginModule#logoutInternal,processOptions",
		"com.sun.security.auth.module.Krb5LoginModule#login,promptForName", "com.sun.security.auth.module.UnixLoginModule#login",
		"java.awt.Window#readObject", "java.awt.color.ICC_Profile#getProfileFile",
		"javax.swing.plaf.basic.BasicFileChooserUI$ApproveSelectionAction#actionPerformed",
		"sun.awt.X11.XFileDialogPeer#setDirectory", "sun.awt.shell.ShellFolderManager#get",
		"sun.net.httpserver.ExchangeImpl#getLocalAddress", "sun.security.pkcs11.Token#ensureLoggedIn",
	};

	private static final Set<String> classes = new HashSet<>();
	private static final Set<String> frames = framesOf(RELAYS), unprivileged = framesOf(UNPRIVILEGED);

	private DvmRelays() {}

	private static Set<String> framesOf(String[] entries) {
		Set<String> names = new HashSet<>();
		for (String entry : entries) {
			String type = entry.substring(0, entry.indexOf('#'));
			classes.add(type);
			for (String method : entry.substring(type.length() + 1).split(","))
				names.add(type.concat("#").concat(method));
		}
		return names;
	}

	static boolean areIn(Class<?> type) {
		return classes.contains(type.getName());
	}

	static boolean include(StackFrame frame) {
		return frames.contains(DvmJdkWork.nameOf(frame));
	}

	static boolean isUnprivileged(StackFrame frame) {
		return unprivileged.contains(DvmJdkWork.nameOf(frame));
	}
}
