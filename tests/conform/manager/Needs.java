// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.lang.invoke.*;
import java.lang.management.*;
import java.lang.reflect.Proxy;
import java.net.*;
import java.net.http.*;
import java.nio.*;
import java.nio.channels.*;
import java.nio.file.*;
import java.nio.file.attribute.*;
import java.security.*;
import java.sql.DriverManager;
import java.util.*;
import java.util.concurrent.*;
import java.util.logging.*;
import javax.management.*;
import javax.net.ssl.*;
import javax.security.auth.*;
import javax.security.auth.login.*;
import javax.security.auth.x500.X500Principal;

/**
 * Prints the permissions that each operation needs: it starts with none, and gets each that is refused until it
 * succeeds. This class has AllPermission, and the working directory holds "file".
 */
@SuppressWarnings({ "removal", "deprecation" })
public class Needs {
	interface Operation {
		void run() throws Throwable;
	}

	public interface CounterMBean {
		int getCount();

		void setCount(int count);

		void reset();
	}

	public static class Counter implements CounterMBean {
		public int getCount() { return 0; }

		public void setCount(int count) {}

		public void reset() {}
	}

	static final File FILE = new File("file");
	static final Path PATH = Path.of("file");
	static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
	static final Set<String> seen = new HashSet<>();
	static int port;

	static Permission refusal(Operation operation, Permissions granted) {
		AccessControlContext context = new AccessControlContext(new ProtectionDomain[] { new ProtectionDomain(null, granted) });
		return AccessController.doPrivileged((PrivilegedAction<Permission>) () -> {
			try {
				operation.run();
				return null;
			} catch (Throwable thrown) {
				for (Throwable cause = thrown; cause != null; cause = cause.getCause())
					if (cause instanceof AccessControlException refused)
						return refused.getPermission();
				throw new IllegalStateException(thrown);
			}
		}, context);
	}

	static Set<String> permissionsOf(Operation operation) {
		List<Permission> needed = new ArrayList<>();
		TreeSet<String> texts = new TreeSet<>();
		try {
			for (;;) {
				Permissions granted = new Permissions();
				needed.forEach(granted::add);
				Permission missing = refusal(operation, granted);
				if (missing == null || needed.size() > 12)
					break;
				// A peer's port changes with each attempt.
				boolean accepts = missing instanceof SocketPermission && missing.getActions().startsWith("accept");
				needed.add(accepts ? new SocketPermission("127.0.0.1:1-", "accept") : missing);
				texts.add(needed.get(needed.size() - 1).toString());
			}
		} catch (IllegalStateException failure) {
			failure.printStackTrace();
			texts.add("FAILED " + failure.getCause().getClass());
		}
		return texts;
	}

	/** With -Djava.security.manager=Recorder, the result is the calls of the manager instead. */
	static void needs(String name, Operation operation) {
		Set<String> texts = System.getSecurityManager() instanceof Recorder ? Recorder.callsOf(operation) : permissionsOf(operation);
		if (!seen.add(name))
			throw new AssertionError(name);
		System.out.println(name + "\t" + texts.toString().replace(":" + port, ":PORT").replace(System.getProperty("user.dir"), "HERE")
			.replace(System.getProperty("java.home"), "JDK"));
	}

	static void refuseIf(boolean hidden, Permission permission) {
		if (hidden)
			throw new AccessControlException("hidden", permission);
	}

	static void files() throws IOException {
		needs("File.exists", FILE::exists);
		needs("File.canWrite", FILE::canWrite);
		needs("File.canExecute", FILE::canExecute);
		needs("File.list", () -> new File(".").list());
		needs("File.mkdir", () -> new File("directory").mkdir());
		needs("File.renameTo", () -> new File("directory").renameTo(new File("renamed")));
		needs("File.delete", () -> new File("renamed").delete());
		needs("File.deleteOnExit", () -> new File("absent").deleteOnExit());
		needs("File.getAbsolutePath", FILE::getAbsolutePath);
		needs("File.getCanonicalPath", FILE::getCanonicalPath);
		needs("File.getFreeSpace", FILE::getFreeSpace);
		needs("FileInputStream", () -> new FileInputStream(FILE).close());
		needs("FileInputStream of a descriptor", () -> new FileInputStream(FileDescriptor.in));
		needs("FileOutputStream", () -> new FileOutputStream("out").close());
		needs("FileOutputStream of a descriptor", () -> new FileOutputStream(FileDescriptor.err));
		needs("RandomAccessFile", () -> new RandomAccessFile(FILE, "rw").close());
		needs("Scanner", () -> new Scanner(FILE).close());
		String release = System.getProperty("java.home") + "/release";
		needs("a file of the JDK", () -> refuseIf(!mayRead(release), new AllPermission()));
		needs("Files.readString", () -> Files.readString(PATH));
		needs("Files.writeString", () -> Files.writeString(Path.of("out"), ""));
		needs("Files.exists", () -> Files.exists(PATH));
		needs("Files.size", () -> Files.size(PATH));
		needs("Files.isWritable", () -> Files.isWritable(PATH));
		needs("Files.list", () -> Files.list(Path.of(".")).close());
		needs("Files.copy", () -> Files.copy(PATH, Path.of("copy"), StandardCopyOption.REPLACE_EXISTING));
		needs("Files.move", () -> Files.move(Path.of("copy"), Path.of("moved")));
		needs("Files.delete", () -> Files.delete(Path.of("moved")));
		try (java.nio.file.FileSystem zip = FileSystems.newFileSystem(Path.of("a.zip"), Map.of("create", true))) {
			// The secured JDK 25 needs this permission to change an entry.
			Permission archive = new FilePermission("a.zip", "write");
			needs("Files.copy into a ZIP", () -> {
				AccessController.checkPermission(archive);
				Files.copy(PATH, zip.getPath("copy"), StandardCopyOption.COPY_ATTRIBUTES);
			});
			needs("Files.move into a ZIP", () -> {
				AccessController.checkPermission(archive);
				Files.move(Path.of("out"), zip.getPath("moved"), StandardCopyOption.REPLACE_EXISTING);
			});
		}
		needs("Files.createDirectory", () -> Files.createDirectory(Path.of("made")));
		needs("Files.createSymbolicLink", () -> Files.createSymbolicLink(Path.of("soft"), PATH));
		needs("Files.createLink", () -> Files.createLink(Path.of("hard"), PATH));
		needs("Files.readSymbolicLink", () -> Files.readSymbolicLink(Path.of("soft")));
		needs("a file through a link", () -> Files.readString(Path.of("soft")));
		needs("Files.setLastModifiedTime", () -> Files.setLastModifiedTime(PATH, FileTime.fromMillis(0)));
		needs("Files.getOwner", () -> Files.getOwner(PATH));
		needs("Files.setPosixFilePermissions", () -> Files.setPosixFilePermissions(PATH, PosixFilePermissions.fromString("rw-------")));
		needs("Files.getFileStore", () -> Files.getFileStore(PATH));
		needs("Path.toAbsolutePath", PATH::toAbsolutePath);
		needs("Path.toRealPath", () -> PATH.toRealPath());
		needs("lookupPrincipalByName", () -> FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName("root"));
		needs("WatchService", () -> Path.of("made").register(FileSystems.getDefault().newWatchService(), StandardWatchEventKinds.ENTRY_CREATE));
		needs("file: URL", () -> new URL("file:file").openStream().close());
		needs("Preferences", () -> java.util.prefs.Preferences.userRoot());
		needs("saving preferences", () -> {
			java.util.prefs.Preferences node = java.util.prefs.Preferences.userRoot().node("shop");
			node.put("a", "b");
			node.sync();
			node.removeNode();
			java.util.prefs.Preferences.userRoot().flush();
		});
	}

	static boolean mayRead(String path) {
		try {
			return new File(path).exists();
		} catch (AccessControlException refused) {
			return false;
		}
	}

	static void runtime() {
		needs("getProperty", () -> System.getProperty("a"));
		needs("getProperty by reflection", () -> System.class.getMethod("getProperty", String.class).invoke(null, "a"));
		needs("getProperty by a reference", () -> Optional.of("a").map(System::getProperty));
		needs("Integer.getInteger", () -> Integer.getInteger("a", 1));
		needs("Boolean.getBoolean", () -> Boolean.getBoolean("a"));
		needs("setProperty", () -> System.setProperty("a", "b"));
		needs("clearProperty", () -> System.clearProperty("a"));
		needs("getProperties", System::getProperties);
		needs("getenv", () -> System.getenv("A"));
		needs("getenv of all", System::getenv);
		needs("ProcessBuilder.environment", () -> new ProcessBuilder().environment());
		needs("Locale.setDefault", () -> Locale.setDefault(Locale.getDefault()));
		needs("TimeZone.setDefault", () -> TimeZone.setDefault(null));
		needs("setIO", () -> System.setErr(System.err));
		needs("inheritedChannel", System::inheritedChannel);
		needs("shutdownHooks", () -> Runtime.getRuntime().removeShutdownHook(new Thread()));
		needs("exec", () -> new ProcessBuilder("/bin/true").start().waitFor());
		needs("exec by the search path", () -> Runtime.getRuntime().exec("true").waitFor());
		needs("manageProcess", ProcessHandle::current);
		needs("loadLibrary", () -> {
			try {
				System.loadLibrary("absent");
			} catch (UnsatisfiedLinkError expected) {
			}
		});
		needs("checkExit", () -> System.getSecurityManager().checkExit(3));
		needs("createSecurityManager", SecurityManager::new);
		needs("setSecurityManager", () -> System.setSecurityManager(System.getSecurityManager()));
		needs("accessSystemModules", java.lang.module.ModuleFinder::ofSystem);
		needs("loggerFinder", System.LoggerFinder::getLoggerFinder);
		needs("queuePrintJob", () -> System.getSecurityManager().checkPrintJobAccess());
		needs("charsetProvider", () -> new java.nio.charset.spi.CharsetProvider() {
			public Iterator<java.nio.charset.Charset> charsets() { return null; }

			public java.nio.charset.Charset charsetForName(String name) { return null; }
		});
		needs("fileTypeDetector", () -> new java.nio.file.spi.FileTypeDetector() {
			public String probeContentType(Path path) { return null; }
		});
		needs("localeServiceProvider", () -> new java.util.spi.LocaleServiceProvider() {
			public Locale[] getAvailableLocales() { return null; }
		});
		needs("enableSubclassImplementation", () -> new ObjectInputStream() {});
		needs("enableSubstitution", () -> new ObjectOutputStream(new ByteArrayOutputStream()) { { enableReplaceObject(true); } });
		needs("an ObjectOutputStream with writeUnshared()", () -> new ObjectOutputStream(new ByteArrayOutputStream()) {
			public void writeUnshared(Object object) {}
		});
		needs("Beans.setDesignTime", () -> java.beans.Beans.setDesignTime(false));
		needs("setLog", () -> DriverManager.setLogWriter(null));
	}

	static void classes() throws Exception {
		ClassLoader own = Needs.class.getClassLoader();
		needs("createClassLoader", () -> new ClassLoader() {});
		needs("URLClassLoader", () -> new URLClassLoader(new URL[0]));
		URLClassLoader child = new URLClassLoader(new URL[0]), stranger = new URLClassLoader(new URL[0], null);
		needs("closeClassLoader", child::close);
		needs("the own loader", Needs.class::getClassLoader);
		needs("a platform class's loader", DriverManager.class::getClassLoader);
		needs("the parent", own::getParent);
		needs("a child's parent", child::getParent);
		needs("getSystemClassLoader", ClassLoader::getSystemClassLoader);
		needs("the boot loader", () -> Class.forName("java.lang.String", false, null));
		needs("Module.getClassLoader", () -> Needs.class.getModule().getClassLoader());
		needs("getProtectionDomain", Needs.class::getProtectionDomain);
		needs("own members", Needs.class::getDeclaredMethods);
		needs("public members", String.class::getMethods);
		needs("accessDeclaredMembers", () -> String.class.getDeclaredField("value"));
		needs("setAccessible", () -> Needs.class.getDeclaredField("port").setAccessible(true));
		needs("privateLookupIn", () -> MethodHandles.privateLookupIn(Counter.class, MethodHandles.lookup()));
		needs("a restricted package", () -> own.loadClass("sun.misc.Unsafe"));
		needs("an internal package", () -> own.loadClass("sun.nio.ch.Net"));
		needs("reflectionFactoryAccess", sun.reflect.ReflectionFactory::getReflectionFactory);
		needs("StackWalker", () -> StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE));
		needs("a proxy", () -> Proxy.newProxyInstance(own, new Class<?>[] { Runnable.class }, (a, b, c) -> null));
		needs("a resource", () -> refuseIf(own.getResource("Needs.class") == null, new AllPermission()));
		needs("setContextClassLoader", () -> Thread.currentThread().setContextClassLoader(stranger));
		needs("getContextClassLoader", () -> Thread.currentThread().getContextClassLoader());
		Thread.currentThread().setContextClassLoader(own);
	}

	static void threads() {
		ThreadGroup root = Thread.currentThread().getThreadGroup().getParent();
		Thread system = new Thread(root, "system"), plain = new Thread();
		needs("a thread", () -> new Thread().start());
		needs("a thread in the root group", () -> new Thread(root, "a"));
		needs("a thread with its own loader", () -> new Thread() { public ClassLoader getContextClassLoader() { return null; } });
		needs("interrupt", plain::interrupt);
		needs("interrupt in the root group", system::interrupt);
		needs("the root group", () -> Thread.currentThread().getThreadGroup().getParent());
		needs("getStackTrace", plain::getStackTrace);
		needs("getAllStackTraces", Thread::getAllStackTraces);
		needs("setDefaultUncaughtExceptionHandler", () -> Thread.setDefaultUncaughtExceptionHandler(null));
		needs("shutdown", () -> Executors.newFixedThreadPool(1).shutdown());
		needs("shutdown of a wrapper", () -> Executors.newSingleThreadExecutor().shutdownNow());
		needs("ForkJoinPool", ForkJoinPool::new);
		needs("privilegedThreadFactory", Executors::privilegedThreadFactory);
		needs("a task of the common pool", () -> {
			FutureTask<Boolean> task = new FutureTask<>(() -> mayRead("file"));
			ForkJoinPool.commonPool().execute(task);
			refuseIf(task.get(), new AllPermission());
		});
	}

	static void network() throws Exception {
		com.sun.net.httpserver.HttpServer server = com.sun.net.httpserver.HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
		server.createContext("/", exchange -> {
			exchange.sendResponseHeaders(204, -1);
			exchange.close();
		});
		server.start();
		port = server.getAddress().getPort();
		String url = "http://127.0.0.1:" + port + "/a";
		needs("Socket", () -> new Socket(LOOPBACK, port).close());
		needs("SocketChannel", () -> SocketChannel.open(server.getAddress()).close());
		needs("AsynchronousSocketChannel", () -> AsynchronousSocketChannel.open().connect(server.getAddress()).get());
		needs("ServerSocket", () -> new ServerSocket(0).close());
		needs("DatagramSocket", () -> new DatagramSocket().send(new DatagramPacket(new byte[1], 1, LOOPBACK, port)));
		needs("a lookup", () -> InetAddress.getByName("localhost"));
		needs("HttpURLConnection", () -> new URL(url).openStream().close());
		needs("HttpURLConnection again", () -> new URL(url).openStream().close());
		needs("HttpURLConnection with a URLPermission", () -> {
			AccessController.checkPermission(new URLPermission(url, "GET"));
			new URL(url).openStream().close();
		});
		needs("HttpURLConnection with another header", () -> {
			AccessController.checkPermission(new URLPermission(url, "GET"));
			URLConnection connection = new URL(url).openConnection();
			connection.setRequestProperty("Other", "a");
			connection.getInputStream().close();
		});
		java.net.Proxy proxy = new java.net.Proxy(java.net.Proxy.Type.HTTP, server.getAddress());
		List<URI> asked = new ArrayList<>();
		CookieHandler.setDefault(new CookieManager() {
			public Map<String, List<String>> get(URI uri, Map<String, List<String>> headers) {
				asked.add(uri);
				return Map.of();
			}
		});
		needs("a proxy of the caller's", () -> new URL(url).openConnection(proxy));
		needs("cookies through that proxy", () -> {
			new URL(url).openConnection(proxy).getInputStream().close();
			refuseIf(asked.isEmpty(), new NetPermission("getCookieHandler"));
		});
		CookieHandler.setDefault(null);
		HttpClient client = HttpClient.newHttpClient();
		needs("HttpClient", () -> client.send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.discarding()));
		ServerSocket listener = new ServerSocket(0, 9, LOOPBACK);
		ServerSocketChannel channel = ServerSocketChannel.open().bind(new InetSocketAddress(LOOPBACK, 0), 9);
		AsynchronousServerSocketChannel asynchronous = AsynchronousServerSocketChannel.open().bind(new InetSocketAddress(LOOPBACK, 0), 9);
		List<Object> peers = new ArrayList<>();
		for (int i = 0; i < 3; i++)
			for (SocketAddress address : List.of(listener.getLocalSocketAddress(), channel.getLocalAddress(), asynchronous.getLocalAddress()))
				peers.add(SocketChannel.open(address));
		needs("accept", listener::accept);
		needs("accept on a channel", channel::accept);
		needs("accept asynchronously", () -> asynchronous.accept().get());
		DatagramChannel receiver = DatagramChannel.open().bind(new InetSocketAddress(LOOPBACK, 0));
		receiver.configureBlocking(false);
		needs("receive", () -> {
			AccessController.doPrivileged((PrivilegedExceptionAction<?>) () -> receiver.send(ByteBuffer.allocate(1), receiver.getLocalAddress()));
			refuseIf(receiver.receive(ByteBuffer.allocate(9)) == null, new SocketPermission("127.0.0.1:1-", "accept"));
		});
		needs("a Unix socket", () -> ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of("socket")));
		needs("Authenticator.setDefault", () -> Authenticator.setDefault(null));
		needs("Authenticator.getDefault", Authenticator::getDefault);
		needs("CookieHandler", () -> CookieHandler.setDefault(CookieHandler.getDefault()));
		needs("ProxySelector", () -> ProxySelector.setDefault(ProxySelector.getDefault()));
		needs("ResponseCache", () -> ResponseCache.setDefault(ResponseCache.getDefault()));
		needs("setFactory", () -> HttpURLConnection.setFollowRedirects(true));
		needs("allowHttpTrace", () -> ((HttpURLConnection) new URL(url).openConnection()).setRequestMethod("TRACE"));
		needs("specifyStreamHandler", () -> new URL(null, url, new URLStreamHandler() {
			protected URLConnection openConnection(URL ignored) { return null; }
		}));
		needs("setDefaultSSLContext", () -> SSLContext.setDefault(SSLContext.getDefault()));
		needs("setHostnameVerifier", () -> HttpsURLConnection.setDefaultHostnameVerifier(HttpsURLConnection.getDefaultHostnameVerifier()));
		needs("getSSLSessionContext", () -> SSLContext.getDefault().createSSLEngine().getSession().getSessionContext());
	}

	static void security() {
		Provider provider = new Provider("Mine", "1", "") {};
		needs("getPolicy", Policy::getPolicy);
		Policy policy = Policy.getPolicy();
		needs("setPolicy", () -> Policy.setPolicy(policy));
		needs("createPolicy", () -> Policy.getInstance("JavaPolicy", null));
		needs("createAccessControlContext", () -> new AccessControlContext(AccessController.getContext(), null));
		needs("getDomainCombiner", () -> AccessController.getContext().getDomainCombiner());
		needs("Security.getProperty", () -> Security.getProperty("a"));
		needs("Security.setProperty", () -> Security.setProperty("a", "b"));
		needs("insertProvider.NAME", () -> {
			AccessController.checkPermission(new SecurityPermission("insertProvider.Mine"));
			Security.addProvider(provider);
		});
		needs("removeProvider", () -> Security.removeProvider("Mine"));
		needs("putProviderProperty", () -> provider.put("a", "b"));
		needs("removeProviderProperty", () -> provider.remove("a"));
		needs("clearProviderProperties", provider::clear);
		needs("GuardedObject", () -> new GuardedObject("", new RuntimePermission("own")).getObject());
		Subject subject = new Subject(false, Set.of(new X500Principal("cn=a")), Set.of(), Set.of("secret"));
		needs("a new Subject", () -> new Subject(false, Set.of(new X500Principal("cn=a")), Set.of("a"), Set.of("b")));
		needs("doAs", () -> Subject.doAs(subject, (PrivilegedAction<?>) () -> null));
		needs("doAsPrivileged", () -> Subject.doAsPrivileged(subject, (PrivilegedAction<?>) () -> null, null));
		needs("getSubject", () -> Subject.getSubject(AccessController.getContext()));
		needs("private credentials", () -> subject.getPrivateCredentials().iterator().next());
		needs("private credentials by class", () -> subject.getPrivateCredentials(String.class));
		needs("modifyPrincipals", () -> subject.getPrincipals().add(new X500Principal("cn=b")));
		needs("modifyPublicCredentials", () -> subject.getPublicCredentials().add(""));
		needs("modifyPrivateCredentials", () -> subject.getPrivateCredentials().add(1));
		needs("setReadOnly", subject::setReadOnly);
		needs("getSubjectFromDomainCombiner", () -> new SubjectDomainCombiner(subject).getSubject());
		needs("setLoginConfiguration", () -> Configuration.setConfiguration(null));
		needs("getLoginConfiguration", Configuration::getConfiguration);
		needs("createLoginContext", () -> {
			try {
				new LoginContext("other");
			} catch (LoginException expected) {
			}
		});
	}

	static void management() throws Exception {
		needs("a handler on the root logger", () -> Logger.getLogger("").addHandler(new StreamHandler()));
		needs("an anonymous logger", () -> Logger.getAnonymousLogger().setLevel(Level.OFF));
		needs("LogManager.reset", () -> LogManager.getLogManager().reset());
		needs("getInputArguments", () -> ManagementFactory.getRuntimeMXBean().getInputArguments());
		needs("getSystemProperties", () -> ManagementFactory.getRuntimeMXBean().getSystemProperties());
		needs("getClassPath", () -> ManagementFactory.getRuntimeMXBean().getClassPath());
		needs("dumpAllThreads", () -> ManagementFactory.getThreadMXBean().dumpAllThreads(false, false));
		needs("setVerbose", () -> ManagementFactory.getMemoryMXBean().setVerbose(false));
		needs("getPlatformMBeanServer", ManagementFactory::getPlatformMBeanServer);
		needs("newMBeanServer", MBeanServerFactory::newMBeanServer);
		needs("findMBeanServer", () -> MBeanServerFactory.findMBeanServer(null));
		MBeanServer server = ManagementFactory.getPlatformMBeanServer();
		ObjectName name = new ObjectName("a:b=c");
		needs("registerMBean", () -> server.registerMBean(new Counter(), name));
		needs("getAttribute", () -> server.getAttribute(name, "Count"));
		needs("setAttribute", () -> server.setAttribute(name, new Attribute("Count", 1)));
		needs("invoke by a proxy", () -> JMX.newMBeanProxy(server, name, CounterMBean.class).reset());
		needs("getMBeanInfo", () -> server.getMBeanInfo(name));
		needs("unregisterMBean", () -> server.unregisterMBean(name));
		needs("the arguments over JMX", () -> server.getAttribute(new ObjectName("java.lang:type=Runtime"), "InputArguments"));
		needs("accessFlightRecorder", () -> jdk.jfr.FlightRecorder.removeListener(new jdk.jfr.FlightRecorderListener() {}));
		needs("listenToAllAWTEvents", () -> java.awt.Toolkit.getDefaultToolkit().getAWTEventListeners());
	}

	public static void main(String[] arguments) {
		try {
			files();
			runtime();
			classes();
			threads();
			network();
			security();
			management();
		} catch (Throwable failure) {
			failure.printStackTrace();
			Runtime.getRuntime().halt(1);
		}
		Runtime.getRuntime().halt(0);
	}
}
