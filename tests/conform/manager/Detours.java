// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.lang.invoke.*;
import java.lang.management.*;
import java.net.*;
import java.net.http.*;
import java.nio.channels.*;
import java.nio.file.*;
import java.rmi.*;
import java.rmi.server.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import javax.management.*;
import javax.management.modelmbean.*;
import javax.management.monitor.*;
import jdk.jfr.*;

/** More operations for Needs: those that the JDK relays, hides the result of, or runs later for their creator. */
@SuppressWarnings({ "removal", "deprecation" })
public class Detours extends Needs {
	public interface Reader extends Remote {
		boolean mayRead() throws RemoteException;
	}

	public interface ProbeMBean {
		String getAccess();
	}

	/** Records whether the first call back may read the file. */
	public static class Probe implements ProbeMBean, Runnable {
		final CompletableFuture<Boolean> allowed = new CompletableFuture<>();

		public void run() { allowed.complete(mayRead("file")); }

		public String getAccess() { run(); return ""; }

		void await() throws Exception { needsFile(allowed.get(120, TimeUnit.SECONDS)); }
	}

	@Period("beginChunk")
	static class Tick extends Event {}

	static class Neighbour {
		static int shared;
	}

	static void needsFile(boolean allowed) {
		refuseIf(!allowed, new FilePermission("file", "read"));
	}

	/** What a host does for a plugin. */
	static <T> T asHost(PrivilegedExceptionAction<T> action) throws PrivilegedActionException {
		return AccessController.doPrivileged(action);
	}

	@SuppressWarnings("unchecked")
	static Map<String, Object> asMap(Object map) {
		return (Map<String, Object>) map;
	}

	static void relayed() throws Exception {
		needs("FileReader of a descriptor", () -> new FileReader(FileDescriptor.in));
		needs("FileWriter of a descriptor", () -> new FileWriter(FileDescriptor.err));
		Process child = new ProcessBuilder("/bin/true").start();
		needs("Process.info", child::info);
		needs("RMISecurityManager", RMISecurityManager::new);
		needs("StreamSource", () -> new javax.xml.transform.stream.StreamSource(FILE));
		needs("StreamResult", () -> new javax.xml.transform.stream.StreamResult(FILE));
		System.setProperty("db.password", "x");
		URI jaas = Files.writeString(Path.of("jaas"), "a { Module required b=\"${db.password}\"; };").toUri();
		needs("a property in a JAAS file", () -> new com.sun.security.auth.login.ConfigFile(jaas));
		needs("a JAAS file by its provider", () -> javax.security.auth.login.Configuration.getInstance("JavaLoginConfig", new URIParameter(jaas)));
		URI domain = new URI(Files.writeString(Path.of("domain"), "domain a b=\"${db.password}\" { keystore k keystorePasswordEnv=\"A\"; };").toUri() + "#a");
		needs("a property in a domain of key stores", () -> {
			try {
				KeyStore.getInstance("DKS").load(new DomainLoadStoreParameter(domain, Map.of()));
			} catch (IOException expected) {
			}
		});
		needs("a property as the id of an XML factory", () -> {
			try {
				javax.xml.stream.XMLInputFactory.newFactory("db.password", null);
			} catch (javax.xml.stream.FactoryConfigurationError expected) {
				if (expected.getCause() instanceof SecurityException refused)
					throw refused;
			}
		});
		needs("the usual XML factory", javax.xml.stream.XMLInputFactory::newFactory);
		needs("a CollatorProvider", () -> new java.text.spi.CollatorProvider() {
			public Locale[] getAvailableLocales() { return null; }

			public java.text.Collator getInstance(Locale locale) { return null; }
		});
		needs("a dynamic linker", () -> new jdk.dynalink.linker.GuardingDynamicLinkerExporter() {
			public List<jdk.dynalink.linker.GuardingDynamicLinker> get() { return null; }
		});
		needs("dynalink.getLookup", () -> new jdk.dynalink.SecureLookupSupplier(MethodHandles.lookup()).getLookup());
		java.util.logging.Logger logger = java.util.logging.Logger.getLogger("a");
		PlatformLoggingMXBean logging = ManagementFactory.getPlatformMXBean(PlatformLoggingMXBean.class);
		needs("setLoggerLevel", () -> logging.setLoggerLevel(logger.getName(), "OFF"));
		needs("RemoteServer.setLog", () -> RemoteServer.setLog(null));
		FileSystems.getFileSystem(URI.create("jrt:/"));
		needs("the jrt file system", () -> FileSystems.getFileSystem(URI.create("jrt:/")));
		needs("a jrt path", () -> Path.of(URI.create("jrt:/java.base")));
		needs("a jrt: URL", () -> {
			try {
				new URL("jrt:/java.base/java/lang/Object.class").openStream().close();
			} catch (IOException hidden) {
				refuseIf(true, new RuntimePermission("accessSystemModules"));
			}
		});
		String settings = System.getProperty("java.home") + "/conf/net.properties";
		needs("a file of the JDK by its URL", () -> new URL("file:" + settings).openStream().close());
		needs("a file of the JDK by a Scanner", () -> new Scanner(new File(settings)).close());
		Path downloads = Files.createDirectory(Path.of("downloads"));
		needs("a download", () -> HttpResponse.BodyHandlers.ofFileDownload(downloads, StandardOpenOption.WRITE));
		needs("a bundle of another module", () -> {
			try {
				ResourceBundle.getBundle("a", Object.class.getModule());
			} catch (MissingResourceException expected) {
			}
		});
		needs("a descriptor for the boot loader", () -> MethodType.fromMethodDescriptorString("()V", null));
		needs("a neighbour's field", () -> MethodHandles.lookup().dropLookupMode(MethodHandles.Lookup.PRIVATE)
			.findStaticGetter(Neighbour.class, "shared", int.class));
		needs("a public handle", () -> MethodHandles.publicLookup().findVirtual(String.class, "length", MethodType.methodType(int.class)));
		needs("findClass", () -> MethodHandles.publicLookup().findClass("java.lang.String"));
		Class<?> unsafe = Class.forName("sun.misc.Unsafe");
		needs("a handle in a restricted package", () -> MethodHandles.publicLookup().findVirtual(unsafe, "pageSize", MethodType.methodType(int.class)));
		Provider provider = new Provider("Mine", "1", "") {};
		needs("a provider as Properties", () -> provider.setProperty("a", "b"));
		needs("a provider behind a Map", () -> Collections.synchronizedMap(provider).remove("a"));
		needs("a provider behind Bindings", () -> new javax.script.SimpleBindings(asMap(provider)).put("a", "b"));
		needs("a Signer", () -> new Signer() {}.getPrivateKey());
		needs("an Identity", () -> new Identity() {}.setInfo(""));
		needs("a ValueDescriptor", () -> new ValueDescriptor(int.class, "a"));
		needs("an EventFactory", () -> EventFactory.create(List.of(), List.of()));
	}

	/** Each of these shows another value instead of throwing. */
	static void hidden() throws Exception {
		InetSocketAddress local = new InetSocketAddress("127.0.0.5", 0);
		ServerSocket server = new ServerSocket(0, 9, local.getAddress());
		Socket socket = new Socket(local.getAddress(), server.getLocalPort(), local.getAddress(), 0);
		SocketChannel channel = SocketChannel.open().bind(local);
		ServerSocketChannel listener = ServerSocketChannel.open().bind(local);
		DatagramSocket datagrams = new DatagramSocket(local);
		DatagramChannel datagramChannel = DatagramChannel.open().bind(local);
		AsynchronousSocketChannel asynchronous = AsynchronousSocketChannel.open().bind(local);
		List<Callable<?>> views = List.of(server::getInetAddress, server::getLocalSocketAddress, server::toString,
			socket::getLocalAddress, socket::getLocalSocketAddress, channel::getLocalAddress, channel.socket()::getLocalAddress,
			channel.socket()::getLocalSocketAddress, listener::getLocalAddress, listener.socket()::getInetAddress,
			listener.socket()::toString, datagrams::getLocalAddress, datagrams::getLocalSocketAddress,
			datagramChannel::getLocalAddress, asynchronous::getLocalAddress);
		for (Callable<?> view : views)
			needs("local address " + views.indexOf(view),
				() -> refuseIf(!view.call().toString().contains("127.0.0.5"), new SocketPermission("127.0.0.5", "resolve")));
		needs("a channel as text", () -> refuseIf(("" + channel + listener + asynchronous).contains("127.0.0.5"), new AllPermission()));
		NetworkInterface loopback = NetworkInterface.getByInetAddress(LOOPBACK);
		Permission resolve = new SocketPermission("127.0.0.1", "resolve");
		needs("getInetAddresses", () -> refuseIf(!Collections.list(loopback.getInetAddresses()).contains(LOOPBACK), resolve));
		needs("inetAddresses", () -> refuseIf(loopback.inetAddresses().noneMatch(LOOPBACK::equals), resolve));
		needs("getInterfaceAddresses", () -> refuseIf(loopback.getInterfaceAddresses().isEmpty(), resolve));
		needs("getFileStores", () -> refuseIf(FileSystems.getDefault().getFileStores().iterator().hasNext(), new AllPermission()));
	}

	static StringMonitor monitor(Probe probe) throws JMException {
		MBeanServer server = MBeanServerFactory.newMBeanServer();
		StringMonitor monitor = new StringMonitor();
		ObjectName observed = new ObjectName("a:b=c");
		server.registerMBean(monitor, new ObjectName("a:b=monitor"));
		server.registerMBean(new StandardMBean(probe, ProbeMBean.class), observed);
		monitor.addObservedObject(observed);
		monitor.setObservedAttribute("Access");
		return monitor;
	}

	static void kept() throws Exception {
		needs("a lazy value", () -> {
			javax.swing.UIDefaults.LazyValue value = new javax.swing.UIDefaults.ProxyLazyValue("java.io.FileInputStream", new Object[] { "file" });
			needsFile(asHost(() -> value.createValue(null)) != null);
		});
		needs("a Swing timer", () -> {
			Probe probe = new Probe();
			javax.swing.Timer timer = new javax.swing.Timer(1, event -> probe.run());
			timer.setRepeats(false);
			asHost(() -> { timer.start(); return null; });
			probe.await();
		});
		ModelMBeanInfo info = new ModelMBeanInfoSupport("a", "", null, null,
			new ModelMBeanOperationInfo[] { new ModelMBeanOperationInfo("", File.class.getMethod("exists")) }, null);
		needs("a model MBean", () -> {
			RequiredModelMBean bean = new RequiredModelMBean(info);
			bean.setManagedResource(FILE, "ObjectReference");
			asHost(() -> bean.invoke("exists", null, null));
		});
		Probe hosts = new Probe();
		monitor(hosts).start(); // the pool's thread gets the host's context
		hosts.await();
		needs("a JMX monitor", () -> {
			AccessController.checkPermission(new MBeanPermission("*", "*"));
			Probe probe = new Probe();
			asHost(() -> monitor(probe)).start();
			probe.await();
		});
		System.setProperty("java.rmi.server.hostname", "127.0.0.1");
		RMIServerSocketFactory sockets = port -> new ServerSocket(port, 9, LOOPBACK);
		Reader first = () -> true;
		UnicastRemoteObject.exportObject(first, 0, null, sockets);
		Permissions network = new Permissions();
		network.add(new SocketPermission("127.0.0.1", "connect,accept"));
		network.add(new SocketPermission("localhost:0-", "listen"));
		Reader reader = () -> mayRead("file");
		Reader stub = (Reader) AccessController.doPrivileged((PrivilegedExceptionAction<?>) () -> UnicastRemoteObject.exportObject(reader, 0, null, sockets),
			new AccessControlContext(new ProtectionDomain[] { new ProtectionDomain(null, network) }));
		System.out.println("a remote object may read\t" + stub.mayRead());
		needs("a pooled RMI connection", () -> {
			try {
				stub.mayRead();
			} catch (AccessControlException refused) { // the port changes with each run
				refuseIf(true, new SocketPermission("127.0.0.1", "connect"));
			}
		});
		java.lang.ref.Reference.reachabilityFence(List.of(first, reader));
		FlightRecorder.getFlightRecorder();
		FlightRecorder.register(Tick.class);
		needs("a listener of the flight recorder", () -> {
			Probe probe = new Probe();
			FlightRecorderListener listener = new FlightRecorderListener() {
				public void recordingStateChanged(Recording recording) { probe.run(); }
			};
			FlightRecorder.addListener(listener);
			asHost(Detours::record);
			if (!FlightRecorder.removeListener(listener))
				throw new AssertionError("the listener stays");
			probe.await();
		});
		needs("a periodic event", () -> {
			Probe probe = new Probe();
			FlightRecorder.addPeriodicEvent(Tick.class, probe);
			asHost(Detours::record);
			if (!FlightRecorder.removePeriodicEvent(probe))
				throw new AssertionError("the hook stays");
			probe.await();
		});
	}

	static Object record() {
		try (Recording recording = new Recording()) {
			recording.setToDisk(false);
			recording.start();
		}
		return null;
	}

	/** The JDK reads these from java.home when they are first used. */
	static void ownFiles() {
		needs("time zones", () -> java.time.ZoneId.of("Europe/Paris").getRules());
		needs("currencies", () -> Currency.getInstance("EUR"));
		needs("the Hijrah calendar", () -> java.time.chrono.HijrahDate.of(1440, 1, 1));
		needs("trusted certificates", () -> javax.net.ssl.TrustManagerFactory.getInstance("PKIX").init((KeyStore) null));
		needs("all providers", Security::getProviders);
		needs("ciphers", () -> javax.crypto.Cipher.getInstance("AES"));
		needs("XML", () -> javax.xml.parsers.DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new ByteArrayInputStream("<a/>".getBytes())));
		needs("XML types", javax.xml.datatype.DatatypeFactory::newInstance);
		needs("JNDI", javax.naming.InitialContext::new);
		needs("a look and feel", javax.swing.UIManager::getLookAndFeel);
		needs("a locale", () -> java.text.NumberFormat.getInstance(Locale.JAPAN).format(1));
		needs("a recorder's settings", jdk.jfr.Configuration::getConfigurations);
	}

	public static void main(String[] arguments) {
		try {
			ownFiles();
			relayed();
			hidden();
			kept();
		} catch (Throwable failure) {
			failure.printStackTrace();
			Runtime.getRuntime().halt(1);
		}
		Runtime.getRuntime().halt(0);
	}
}
