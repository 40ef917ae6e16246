// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.util.HashMap;

/** The places where JDK 17 raises or changes its access control context. jvm-broker/jdk/Derive.java prints the rows. */
final class DvmSites {
	/**
	 * A row is a kind, a method, and those calls of the method's action that lead to a checked operation or a new thread.
	 *
	 *   closed   the action captures no value, so only the JDK and its settings choose the target
	 *   open     the action captures a value, which may come from the caller
	 *   limited  doPrivileged() has a list of permissions
	 *   mixed    the method also makes one of the calls outside the action, or does not create the action
	 *   context  the action runs in a given context
	 *
	 * The first two kinds take effect by themselves, and a limited site does for a read below java.home. Each other
	 * row has an entry in DvmAmendments or in tests/conform/manager/contexts.
	 */
	private static final String ROWS = """
		context com.sun.beans.decoder.DocumentHandler#parse
		open com.sun.imageio.stream.StreamCloser#addToQueue Thread
		closed com.sun.java.accessibility.util.EventQueueMonitor#maybeInitialize EventQueueMonitor
		open com.sun.java.swing.plaf.gtk.Metacity#getXMLDoc openStream
		mixed com.sun.java.swing.plaf.gtk.Metacity$Privileged#doPrivileged
		open com.sun.jmx.mbeanserver.JmxMBeanServer#initialize registerMBean
		context com.sun.jmx.mbeanserver.MBeanInstantiator#getClassLoader
		open com.sun.jmx.remote.internal.ArrayNotificationBuffer#addNotificationListener addNotificationListener
		open com.sun.jmx.remote.internal.ArrayNotificationBuffer#isInstanceOf isInstanceOf
		open com.sun.jmx.remote.internal.ArrayNotificationBuffer#queryNames queryNames
		open com.sun.jmx.remote.internal.ArrayNotificationBuffer#removeNotificationListener removeNotificationListener
		context com.sun.jmx.remote.internal.ClientNotifForwarder$NotifFetcher#setContextClassLoader
		open com.sun.jmx.remote.internal.ServerNotifForwarder#addNotificationListener isInstanceOf
		open com.sun.jmx.remote.internal.ServerNotifForwarder#checkMBeanPermission getObjectInstance
		mixed com.sun.jmx.remote.security.JMXPluggableAuthenticator#<init> JMXPluggableAuthenticator$FileLoginConfig LoginContext
		context com.sun.jmx.remote.security.SubjectDelegator#delegatedContext checkPermission
		closed com.sun.jndi.dns.DNSDatagramSocketFactory#findFirstFreePort DatagramSocket
		context com.sun.jndi.ldap.LdapBindingEnumeration#createItem decodeObject
		closed com.sun.jndi.ldap.LdapPoolManager#<clinit> newSystemThread
		context com.sun.jndi.ldap.LdapSearchEnumeration#createItem decodeObject
		mixed com.sun.media.sound.JSSecurityManager#loadProperties loadPropertiesImpl
		open com.sun.media.sound.SoftSynthesizer#getDefaultSoundbank FileInputStream FileOutputStream isDirectory isFile mkdirs
		open com.sun.naming.internal.VersionHelper#getJavaHomeConfStream newInputStream
		open com.sun.naming.internal.VersionHelper$InputStreamEnumeration#getNextElement openStream
		closed com.sun.org.apache.xml.internal.security.Init#init getResourceAsStream
		mixed com.sun.rowset.CachedRowSetImpl#<init> getInstance
		open com.sun.rowset.internal.WebRowSetXmlReader#getSchemaPrivileged getSchema
		open java.awt.Desktop#moveToTrash checkFileValidation
		context java.awt.EventQueue#dispatchEvent dispatchEventImpl doIntersectionPrivilege
		open java.awt.EventQueue#initDispatchThread EventDispatchThread
		open java.awt.Font#createFont0 FileOutputStream createTempFile delete
		open java.awt.KeyboardFocusManager#clearGlobalFocusOwnerPriv clearGlobalFocusOwner
		open java.awt.KeyboardFocusManager#setGlobalCurrentFocusCycleRootPriv setGlobalCurrentFocusCycleRoot
		open java.awt.Toolkit#initAssistiveTechnologies FileInputStream
		context java.beans.EventHandler#invoke
		context java.beans.Statement#invoke
		context java.beans.XMLDecoder#parsingComplete parse
		open java.io.FilePermission#init getCanonicalPath
		context java.io.ObjectInputStream$ValidationList#doCallbacks validateObject
		context java.io.ObjectStreamClass#newInstance
		context java.lang.ClassLoader#checkPackageAccess
		mixed java.lang.ProcessHandleImpl#<clinit> Thread
		open java.lang.ProcessImpl#<init> initStreams
		limited java.lang.System$LoggerFinder#accessProvider getLoggerFinder
		open java.lang.invoke.InvokerBytecodeGenerator#maybeDump FileOutputStream mkdirs
		open java.lang.management.ManagementFactory#addMXBean registerMBean
		mixed java.lang.module.ModuleFinder#ofSystem ofSystem
		open java.lang.ref.Finalizer#forkSecondaryFinalizer Thread
		open java.lang.reflect.ProxyGenerator#generateProxyClass createDirectories write
		open java.net.AbstractPlainSocketImpl#getInputStream SocketInputStream
		open java.net.AbstractPlainSocketImpl#getOutputStream SocketOutputStream
		open java.net.HttpConnectSocketImpl#privilegedDoTunnel doTunnel
		open java.net.SocksSocketImpl#privilegedConnect superConnectServer
		context java.net.URLClassLoader#findClass defineClass getResource
		context java.net.URLClassLoader#findResource findResource
		context java.net.URLClassLoader#getPermissions
		context java.net.URLClassLoader#next
		context java.security.AccessController#doPrivileged
		context java.security.AccessController#doPrivilegedWithCombiner
		context java.security.KeyStore$Builder#getKeyStore
		context java.security.KeyStore$Builder$FileBuilder#getKeyStore run0
		context java.security.ProtectionDomain$JavaSecurityAccessImpl#doIntersectionPrivilege
		closed java.security.Security#<clinit> initialize
		limited java.time.chrono.HijrahChronology#readConfigProperties newInputStream
		limited java.time.chrono.HijrahChronology#registerCustomChrono isDirectory list
		context java.util.Calendar#readObject readObject
		closed java.util.Currency#<clinit> FileReader exists
		open java.util.ResourceBundle#loadBundleFromProviders getBundle
		open java.util.ResourceBundle$Control#newBundle0 getInputStream
		open java.util.ResourceBundle$ResourceBundleProviderHelper#loadPropertyResourceBundle findResource openStream
		context java.util.ServiceLoader$LazyClassPathLookupIterator#hasNext
		context java.util.ServiceLoader$LazyClassPathLookupIterator#next
		context java.util.ServiceLoader$ProviderImpl#invokeFactoryMethod
		context java.util.ServiceLoader$ProviderImpl#newInstance
		context java.util.concurrent.Executors$PrivilegedCallable#call
		context java.util.concurrent.Executors$PrivilegedCallableUsingCurrentClassLoader#call
		context java.util.concurrent.Executors$PrivilegedThreadFactory#run
		context java.util.concurrent.ForkJoinPool$DefaultCommonPoolForkJoinWorkerThreadFactory#newThread
		context java.util.concurrent.ForkJoinPool$DefaultForkJoinWorkerThreadFactory#newThread
		open java.util.logging.FileHandler#publish rotate
		closed java.util.logging.LogManager#<clinit> LogManager
		context java.util.logging.LogManager#addConfigurationListener
		open java.util.logging.LogManager#ensureLogManagerInitialized readPrimordialConfiguration
		mixed java.util.logging.LogManager#initStatic
		open java.util.logging.LogManager#loadLoggerHandlers createLoggerHandlers
		mixed java.util.prefs.FileSystemPreferences#<clinit> FileSystemPreferences
		open java.util.prefs.FileSystemPreferences#<init> exists
		open java.util.prefs.FileSystemPreferences#childrenNamesSpi isDirectory listFiles
		open java.util.prefs.FileSystemPreferences#loadCache FileInputStream lastModified renameTo
		open java.util.prefs.FileSystemPreferences#removeNodeSpi delete exists listFiles
		closed java.util.prefs.FileSystemPreferences#setupSystemRoot canWrite createNewFile exists getCanonicalPath lastModified mkdirs
		closed java.util.prefs.FileSystemPreferences#setupUserRoot canWrite createNewFile exists getCanonicalPath lastModified mkdirs
		open java.util.prefs.FileSystemPreferences#sync lastModified setLastModified
		open java.util.prefs.FileSystemPreferences#syncSpi syncSpiPrivileged
		open java.util.prefs.FileSystemPreferences#writeBackCache FileOutputStream exists exportMap mkdirs renameTo
		closed javax.crypto.JceSecurity#<clinit> setupJurisdictionPolicies
		open javax.crypto.ProviderVerifier#verify getJarFile
		open javax.imageio.spi.IIORegistry#registerInstalledProviders registerServiceProvider
		context javax.imageio.spi.SubRegistry#clear
		open javax.management.loading.MLet#setMBeanServer getClassLoaderRepository
		context javax.management.modelmbean.RequiredModelMBean#findRMMBMethod
		context javax.management.modelmbean.RequiredModelMBean#getAttribute
		context javax.management.modelmbean.RequiredModelMBean#invoke
		context javax.management.modelmbean.RequiredModelMBean#invokeMethod
		context javax.management.modelmbean.RequiredModelMBean#loadClass getClassLoaderRepository
		context javax.management.modelmbean.RequiredModelMBean#resolveMethod
		context javax.management.monitor.Monitor$MonitorTask#run
		context javax.management.remote.rmi.RMIConnectionImpl#<init> getClassLoaderRepository
		context javax.management.remote.rmi.RMIConnectionImpl#doPrivilegedOperation doOperation
		context javax.management.remote.rmi.RMIConnectionImpl#fetchNotifications fetchNotifs
		context javax.management.remote.rmi.RMIConnectionImpl#getClassLoader getClassLoader
		context javax.management.remote.rmi.RMIConnectionImpl#getClassLoaderFor getClassLoaderFor
		context javax.management.remote.rmi.RMIConnectionImpl#unwrap get
		open javax.security.auth.Subject#createContext SubjectDomainCombiner
		context javax.security.auth.Subject#doAs
		context javax.security.auth.Subject#doAsPrivileged
		context javax.security.auth.login.Configuration#getConfiguration
		context javax.security.auth.login.LoginContext#invokePriv invoke
		context javax.security.auth.login.LoginContext$SecureCallbackHandler#handle
		context javax.swing.ImageIcon#createNoPermsComponent ImageIcon
		mixed javax.swing.PopupFactory#getPopup
		context javax.swing.RepaintManager#paintDirtyRegions paintImmediately
		context javax.swing.RepaintManager#run
		context javax.swing.RepaintManager#validateInvalidComponents
		context javax.swing.Timer#post invokeLater
		open javax.swing.TimerQueue#startIfNeeded Thread
		context javax.swing.TransferHandler$TransferAction#actionPerformed actionPerformedImpl doIntersectionPrivilege
		context javax.swing.UIDefaults$ProxyLazyValue#createValue
		mixed javax.swing.UIManager#<clinit>
		mixed javax.swing.UIManager#loadSwingProperties FileInputStream exists
		mixed javax.swing.plaf.basic.BasicLookAndFeel#uninitialize
		mixed javax.swing.plaf.basic.BasicLookAndFeel$AWTEventHelper#<init>
		mixed javax.swing.plaf.metal.MetalLookAndFeel#isWindows
		context javax.xml.transform.TransformerException#getLocationAsString
		context javax.xml.validation.SchemaFactoryFinder#isSchemaLanguageSupportedBy
		context javax.xml.xpath.XPathFactoryFinder#isObjectModelSupportedBy
		context jdk.dynalink.BiClassValue#getRetentionDirection
		context jdk.dynalink.DynamicLinkerFactory#getThreadContextClassLoader
		context jdk.dynalink.beans.CallerSensitiveDynamicMethod#getTarget
		context jdk.dynalink.beans.CheckRestrictedPackage#isRestrictedClass
		context jdk.dynalink.beans.ClassString#isVisibleFrom
		context jdk.dynalink.beans.OverloadedDynamicMethod#getCallSiteClassLoader
		open jdk.internal.jrtfs.JrtFileSystemProvider#newJrtFsLoader JrtFileSystemProvider$JrtFsLoader
		closed jdk.internal.jrtfs.SystemImage#<clinit> findHome isRegularFile
		open jdk.internal.loader.BootLoader$PackageHelper#getManifest JarInputStream newInputStream
		open jdk.internal.loader.BootLoader$PackageHelper#toFileURL isRegularFile
		mixed jdk.internal.loader.BuiltinClassLoader#findClassInModuleOrNull defineClass
		mixed jdk.internal.loader.BuiltinClassLoader#findClassOnClassPathOrNull defineClass getResource
		mixed jdk.internal.loader.BuiltinClassLoader#findResourceOnClassPath findResource
		context jdk.internal.loader.Loader#findClassInModuleOrNull
		context jdk.internal.loader.Loader#findResource
		open jdk.internal.loader.NativeLibraries#loadLibrary exists getCanonicalPath
		open jdk.internal.loader.NativeLibraries$NativeLibraryImpl#throwExceptionIfFail exists
		context jdk.internal.loader.URLClassPath#getLoader URLClassPath$FileLoader
		context jdk.internal.loader.URLClassPath$JarLoader#ensureOpen getJarFile getJarIndex
		context jdk.internal.loader.URLClassPath$JarLoader#getResource
		limited jdk.internal.logger.BootstrapLogger$BootstrapExecutors#newThread newThread
		context jdk.internal.logger.BootstrapLogger$LogEvent#log
		mixed jdk.internal.misc.InnocuousThread#newSystemThread createThread
		mixed jdk.internal.misc.InnocuousThread#newThread createThread
		open jdk.internal.net.http.HttpRequestImpl#getAddress InetSocketAddress
		open jdk.internal.net.http.PlainHttpConnection#connectAsync connect resolveAddress
		context jdk.internal.net.http.PrivilegedExecutor$PrivilegedRunnable#run
		context jdk.internal.net.http.RequestPublishers$FilePublisher#createInputStream newInputStream
		context jdk.internal.net.http.ResponseSubscribers$PathSubscriber#close
		context jdk.internal.net.http.ResponseSubscribers$PathSubscriber#onSubscribe open
		open jdk.internal.net.http.websocket.OpeningHandshake#send sendAsync
		open jdk.internal.platform.CgroupUtil#readAllLinesPrivileged readAllLines
		open jdk.internal.platform.CgroupUtil#readFilePrivileged lines
		open jdk.internal.platform.CgroupUtil#readStringValue newBufferedReader
		context jdk.jfr.internal.Control#combine
		context jdk.jfr.internal.Control#getValue
		context jdk.jfr.internal.Control#setValue
		context jdk.jfr.internal.RequestEngine$RequestHook#executeSecure
		context jdk.jfr.internal.SecuritySupport$SecureRecorderListener#recorderInitialized
		context jdk.jfr.internal.SecuritySupport$SecureRecorderListener#recordingStateChanged
		context jdk.jfr.internal.ShutdownHook#makeDumpOnExitPath WriteableUserPath
		context jdk.jfr.internal.WriteableUserPath#doPrivilegedIO
		context jdk.jfr.internal.consumer.AbstractEventStream#run execute
		limited jdk.management.jfr.FlightRecorderMXBeanImpl#addNotificationListener addListener
		limited jdk.management.jfr.FlightRecorderMXBeanImpl#getEventTypes getEventTypes
		limited jdk.management.jfr.FlightRecorderMXBeanImpl#getRecorder getFlightRecorder
		limited jdk.management.jfr.FlightRecorderMXBeanImpl#newRecording Recording
		context jdk.management.jfr.FlightRecorderMXBeanImpl$MXBeanListener#recordingStateChanged
		open jdk.nio.zipfs.ZipFileSystem#<init> isWritable
		open jdk.nio.zipfs.ZipFileSystem#close deleteIfExists sync
		open jdk.nio.zipfs.ZipFileSystem#initGroup readAttributes
		open jdk.nio.zipfs.ZipFileSystem#initOwner getOwner
		open jdk.nio.zipfs.ZipFileSystemProvider#removeFileSystem toRealPath
		open jdk.xml.internal.SecuritySupport#doesFileExist exists
		open jdk.xml.internal.SecuritySupport#getFileInputStream FileInputStream
		open jdk.xml.internal.SecuritySupport#getLastModified lastModified
		open jdk.xml.internal.SecuritySupport#isDirectory isDirectory
		open jdk.xml.internal.SecuritySupport#isFileExists exists
		open sun.awt.AWTAutoShutdown#activateBlockerThread Thread
		open sun.awt.AppContext#run remove
		open sun.awt.AppContext#stopEventDispatchThreads Thread
		open sun.awt.DebugSettings#loadProperties loadFileProperties
		open sun.awt.FontConfiguration#fontFilesArePresent exists
		closed sun.awt.PlatformGraphicsInfo#getDefaultHeadlessProperty exists
		open sun.awt.UNIXToolkit#shouldDisableSystemTray getGnomeShellMajorVersion
		open sun.awt.X11.XToolkit#<init> Thread
		open sun.awt.X11.XToolkit#init Thread
		mixed sun.awt.X11GraphicsDevice#setDisplayMode Thread setDisplayMode
		open sun.awt.X11GraphicsEnvironment#_isDisplayLocal getAllByName
		open sun.awt.datatransfer.DataTransferer#castToFiles castToFile getCanonicalPath isFileInWebstartedCache isForbiddenToRead
		open sun.awt.datatransfer.DataTransferer#removeSuspectedData exists isFileInWebstartedCache isForbiddenToRead
		open sun.awt.image.ImageFetcher#createFetchers ImageFetcher
		context sun.awt.image.ImageWatched$WeakLink#update
		closed sun.awt.screencast.TokenStorage#<clinit> setupPath
		closed sun.awt.util.PerformanceLogger#<clinit> FileWriter createNewFile
		closed sun.font.CreatedFontTracker$TempFileDeletionHook#init Thread runHooks
		open sun.font.FileFont#getPublicFileName getCanonicalPath
		open sun.font.FileFont$CreatedFontFileDisposerRecord#dispose delete length
		open sun.font.SunFontManager#<init> FileInputStream createFontConfiguration exists initCompositeFonts registerFontDir registerFontDirs registerFontsInDir
		open sun.font.SunFontManager#createFont2D Thread delete length
		open sun.font.SunFontManager#findFontFromPlatformMap exists
		open sun.font.SunFontManager#getFontFilesFromPath list
		open sun.font.SunFontManager#getPathName exists
		open sun.font.SunFontManager#loadFontFiles registerFontsOnPath
		open sun.font.SunFontManager#loadFonts gotFontsFromPlatform registerFontDirs registerFontsOnPath registerOtherFontFiles
		open sun.font.SunFontManager#register1dot0Fonts registerFontsInDir
		open sun.font.SunFontManager#run delete
		open sun.font.TrueTypeFont#open RandomAccessFile
		open sun.font.Type1Font#getBuffer RandomAccessFile
		open sun.font.Type1Font#readFile RandomAccessFile
		open sun.font.Type1Font$T1DisposerRecord#dispose delete
		closed sun.java2d.Disposer#<clinit> Thread
		closed sun.java2d.loops.GraphicsPrimitive#getTraceOutputFile FileOutputStream
		closed sun.java2d.loops.GraphicsPrimitive$TraceReporter#setShutdownHook Thread
		open sun.java2d.marlin.RendererStats$RendererStatsHolder#<init> Thread
		open sun.java2d.opengl.OGLRenderQueue#<init> OGLRenderQueue$QueueFlusher
		open sun.management.ManagementFactoryHelper#addMBean registerMBean
		open sun.management.ManagementFactoryHelper#unregisterMBean unregisterMBean
		closed sun.net.NetProperties#<clinit> loadDefaultProperties
		mixed sun.net.NetworkClient#doConnect Socket
		open sun.net.dns.ResolverConfigurationImpl#getSearchList resolvconf
		open sun.net.dns.ResolverConfigurationImpl#loadConfig resolvconf
		mixed sun.net.ftp.impl.FtpClient#doConnect Socket
		mixed sun.net.ftp.impl.FtpClient#openPassiveDataConnection Socket
		open sun.net.ftp.impl.FtpClient#privilegedGetAllByName getAllByName
		closed sun.net.ftp.impl.FtpClient#privilegedLocalHost getLocalHost
		closed sun.net.www.MimeTable$DefaultInstanceHolder#getDefaultInstance MimeTable
		open sun.net.www.http.HttpClient#privilegedOpenServer openServer
		open sun.net.www.http.KeepAliveCache#put newSystemThread
		closed sun.net.www.http.KeepAliveStream#queueForCleanup newSystemThread
		mixed sun.net.www.protocol.http.HttpURLConnection#followRedirect followRedirect0
		open sun.net.www.protocol.http.HttpURLConnection#getHostAndPort getByName
		open sun.net.www.protocol.http.HttpURLConnection#getHttpProxyAuthentication getByName
		mixed sun.net.www.protocol.http.HttpURLConnection#getInputStream getInputStream0
		mixed sun.net.www.protocol.http.HttpURLConnection#getOutputStream getOutputStream0
		open sun.net.www.protocol.http.HttpURLConnection#hostsEqual getByName
		mixed sun.net.www.protocol.http.HttpURLConnection#plainConnect plainConnect0
		open sun.net.www.protocol.http.ntlm.NTLMAuthentication#init0 getHostName getLocalHost
		open sun.net.www.protocol.jar.URLJarFile#retrieve URLJarFile copy createTempFile delete deleteOnExit
		context sun.nio.ch.AsynchronousChannelGroupImpl#run
		open sun.nio.ch.AsynchronousChannelGroupImpl#startInternalThread defaultThreadFactory
		open sun.nio.ch.ThreadPool#defaultThreadFactory newThread
		context sun.nio.ch.UnixAsynchronousServerSocketChannelImpl#finishAccept
		open sun.nio.fs.AbstractPoller#start Thread
		open sun.nio.fs.MimeTypesFileTypeDetector#loadMimeTypes readAllLines
		open sun.nio.fs.UnixFileStore#checkIfFeaturePresent loadProperties
		open sun.print.CUPSPrinter#getAllPrinters getOutputStream
		open sun.print.CUPSPrinter#getDefaultPrinter getOutputStream
		open sun.print.IPPPrintService#opGetAttributes getOutputStream
		open sun.print.PSPrinterJob#abortDoc delete exists
		open sun.print.PSPrinterJob#endDoc delete exec exists printExecCmd
		closed sun.print.PSPrinterJob#initStatic initProps
		mixed sun.print.PSPrinterJob#startDoc FileOutputStream createTempFile deleteOnExit
		open sun.print.PrintServiceLookupProvider#<init> Thread
		open sun.print.PrintServiceLookupProvider#execCmd FileReader createTempFile delete exec
		mixed sun.print.RasterPrinterJob#pageDialog getPrintService showNoPrintService
		mixed sun.print.RasterPrinterJob#printDialog getPrintService lookupPrintServices showNoPrintService
		open sun.print.ServiceDialog$IconRadioButton#<init> ImageIcon
		open sun.print.UnixPrintJob#print FileOutputStream createTempFile delete deleteOnExit exec exists printExecCmd
		mixed sun.rmi.registry.RegistryImpl#<init> setup
		open sun.rmi.registry.RegistryImpl#checkAccess ServerSocket getByName
		context sun.rmi.registry.RegistryImpl#createRegistry RegistryImpl
		closed sun.rmi.runtime.Log$LoggerLog#<clinit> Log$InternalStreamHandler
		open sun.rmi.runtime.RuntimeUtil#newThread Thread
		context sun.rmi.server.LoaderHandler#lookupLoader LoaderHandler$Loader
		open sun.rmi.transport.DGCClient$EndpointEntry#<init> Thread
		context sun.rmi.transport.DGCClient$EndpointEntry$RenewCleanThread#run makeCleanCalls makeDirtyCall
		context sun.rmi.transport.DGCImpl#<clinit> Target
		closed sun.rmi.transport.GC$Daemon#create newSystemThread
		open sun.rmi.transport.ObjectTable#incrementKeepAliveCount Thread
		context sun.rmi.transport.Target#refSetRemove Thread unreferenced
		context sun.rmi.transport.Transport#serviceCall dispatch
		context sun.rmi.transport.Transport#setContextClassLoader
		open sun.rmi.transport.tcp.ConnectionAcceptor#startNewAcceptor Thread
		open sun.rmi.transport.tcp.TCPEndpoint$FQDN#getFQDN Thread
		open sun.rmi.transport.tcp.TCPTransport#listen Thread
		open sun.rmi.transport.tcp.TCPTransport#newThread Thread
		context sun.rmi.transport.tcp.TCPTransport$ConnectionHandler#run run0
		open sun.security.jca.ProviderConfig#checkSunPKCS11Solaris exists
		open sun.security.jgss.GSSUtil#searchSubject getPrivateCredentials
		open sun.security.jgss.krb5.Krb5AcceptCredential#getInstance getServiceCreds
		open sun.security.jgss.krb5.Krb5Context#initSecContext getPrivateCredentials getServiceTicket
		open sun.security.jgss.krb5.Krb5InitCredential#getTgt getInitialTicket
		open sun.security.krb5.Config#fileExists exists
		limited sun.security.krb5.Config#loadConfigFile exists readConfigFileLines
		mixed sun.security.krb5.KdcComm#send close getInstance receive send
		open sun.security.krb5.internal.ccache.FileCredentialsCache#exec exec
		open sun.security.pkcs11.SunPKCS11#configure Config SunPKCS11
		mixed sun.security.provider.ConfigFile$Spi#<init> init
		open sun.security.provider.ConfigFile$Spi#engineRefresh init
		open sun.security.provider.NativePRNG#initIO NativePRNG$RandomIO canRead getDeviceFile
		open sun.security.provider.NativePRNG$RandomIO#implSetSeed FileOutputStream
		open sun.security.provider.PolicyFile#getPermissions canonicalizeCodebase
		open sun.security.provider.PolicyFile#initPolicyFile exists fileToEncodedURL getCanonicalPath init initDefaultPolicy toURI
		open sun.security.provider.SeedGenerator#getSystemEntropy iterator newDirectoryStream
		open sun.security.provider.SeedGenerator$ThreadedSeedGenerator#<init> Thread
		open sun.security.provider.SeedGenerator$URLSeedGenerator#init getDeviceFile getInputStream openStream
		open sun.security.ssl.SSLContextImpl$DefaultManagersHolder#getKeyManagers FileInputStream
		context sun.security.ssl.SSLEngineImpl$DelegatedTask#run dispatch
		context sun.security.ssl.TransportContext$NotifyHandshake#run
		open sun.security.ssl.TrustManagerFactoryImpl#getFileInputStream FileInputStream exists
		open sun.security.ssl.TrustStoreManager$TrustAnchorManager#loadKeyStore FileInputStream
		closed sun.security.ssl.TrustStoreManager$TrustStoreDescriptor#createInstance canRead isFile lastModified
		closed sun.security.util.AnchorCertificates#<clinit> FileInputStream
		closed sun.security.util.DomainName$Rules#getPubSuffixStream FileInputStream
		closed sun.security.util.UntrustedCertificates#<clinit> FileInputStream
		closed sun.util.calendar.ZoneInfoFile#<clinit> FileInputStream
		open sun.util.resources.Bundles#loadBundleFromProviders getBundle
		""";

	/** The last kind of site that counts. */
	enum Reach { CLOSED, OPEN, LIMITED, MIXED }

	private static final HashMap<String, String[]> bySite = new HashMap<>();

	static {
		for (String line : ROWS.split("\n")) {
			String[] row = line.split(" ");
			if (DvmJdkWork.startsWithAny(row[1], DvmAmendments.UNPRIVILEGED))
				continue;
			if (DvmJdkWork.startsWithAny(row[1], DvmAmendments.HARMLESS))
				row[0] = "closed";
			if (!row[0].equals("context"))
				bySite.put(row[1], row);
		}
	}

	private DvmSites() {}

	/** The numbers of anonymous classes differ between releases. */
	private static String withoutNumbers(String type) {
		int end = type.length();
		for (int at; (at = type.lastIndexOf('$', end - 2)) > 0 && Character.isDigit(type.charAt(at + 1));)
			end = at;
		return type.substring(0, end);
	}

	/** A lambda counts as the method that holds it. */
	static String siteOf(StackFrame frame) {
		String method = frame.getMethodName();
		if (method.startsWith("lambda$"))
			method = method.substring("lambda$".length(), method.indexOf('$', "lambda$".length()));
		return withoutNumbers(frame.getDeclaringClass().getName()) + "#" + switch (method) {
		case "static" -> "<clinit>";
		case "new" -> "<init>";
		default -> method;
		};
	}

	private static String labelOf(StackFrame callee) {
		if (!callee.getMethodName().equals("<init>"))
			return callee.getMethodName();
		String type = withoutNumbers(callee.getDeclaringClass().getName());
		return type.substring(type.lastIndexOf('.') + 1);
	}

	private static Reach reachOf(String[] row) {
		return switch (row[0]) {
		case "closed" -> Reach.CLOSED;
		case "open" -> Reach.OPEN;
		case "limited" -> Reach.LIMITED;
		default -> Reach.MIXED;
		};
	}

	/** Whether JDK 17 makes the call from the one frame to the other inside doPrivileged(). */
	static boolean isPrivileged(StackFrame caller, StackFrame callee, Reach reach) {
		String[] row = bySite.get(siteOf(caller));
		if (row == null || reachOf(row).compareTo(reach) > 0)
			return false;
		String label = labelOf(callee);
		for (int i = 2; i < row.length; i++)
			if (row[i].equals(label))
				return true;
		return callee.getDeclaringClass() == java.security.AccessController.class; // before JDK 24
	}
}
