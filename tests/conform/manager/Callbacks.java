// SPDX-License-Identifier: GPL-2.0-or-later
import java.awt.image.*;
import java.io.*;
import java.lang.management.ManagementFactory;
import java.net.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.rmi.Remote;
import java.rmi.server.*;
import java.security.KeyStore;
import java.util.*;
import java.util.concurrent.*;
import java.util.logging.LogManager;
import javax.imageio.spi.*;
import javax.imageio.stream.ImageInputStream;
import javax.management.NotificationEmitter;
import javax.net.ssl.*;
import javax.security.auth.login.*;
import javax.swing.*;
import jdk.jfr.*;
import jdk.jfr.consumer.EventStream;
import jdk.management.jfr.FlightRecorderMXBean;

/**
 * Each public method registers a callback, as Novice or as this class, and then makes the JDK call it. The callback reads
 * a file and has no frame of Novice, so only a saved context can refuse it.
 */
public class Callbacks {
	static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
	static final char[] PASSWORD = "example".toCharArray();
	static volatile Callbacks running;

	final CompletableFuture<String> verdict = new CompletableFuture<>();
	boolean isNovice;
	/** The JDK refers to some callbacks weakly. */
	Object retained;

	<T> T register(Callable<T> action) throws Exception {
		return isNovice ? Novice.call(action) : action.call();
	}

	interface Step { void run() throws Exception; }

	void perform(Step step) throws Exception {
		register(() -> {
			step.run();
			return null;
		});
	}

	boolean probe() {
		return verdict.complete(FirstUse.verdict(new File("secret")::exists));
	}

	static class Validated implements Serializable {
		private void readObject(ObjectInputStream input) throws Exception {
			running.perform(() -> input.registerValidation(running::probe, 0));
		}
	}

	static byte[] serialized(Object object) throws IOException {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		try (ObjectOutputStream output = new ObjectOutputStream(bytes)) {
			output.writeObject(object);
		}
		return bytes.toByteArray();
	}

	public void validation() throws Exception {
		new ObjectInputStream(new ByteArrayInputStream(serialized(new Validated()))).readObject();
	}

	public void keyStore() throws Exception {
		var protection = new KeyStore.CallbackHandlerProtection(callbacks -> probe());
		FirstUse.verdict(register(() -> KeyStore.Builder.newInstance("JCEKS", null, protection))::getKeyStore);
	}

	public void keyStoreFile() throws Exception {
		var protection = new KeyStore.CallbackHandlerProtection(callbacks -> probe());
		FirstUse.verdict(register(() -> KeyStore.Builder.newInstance(new File("spool/keys"), protection))::getKeyStore);
	}

	public void login() throws Exception {
		var configuration = new javax.security.auth.login.Configuration() {
			public AppConfigurationEntry[] getAppConfigurationEntry(String name) {
				return new AppConfigurationEntry[] { new AppConfigurationEntry("com.sun.security.auth.module.KeyStoreLoginModule",
					AppConfigurationEntry.LoginModuleControlFlag.REQUIRED, Map.of("keyStoreURL", "file:spool/keys")) };
			}
		};
		try {
			register(() -> new LoginContext("site", null, callbacks -> probe(), configuration)).login();
		} catch (LoginException unanswered) {
			unanswered.printStackTrace();
		}
	}

	public void locator() {
		class Locator extends org.xml.sax.helpers.LocatorImpl implements javax.xml.transform.SourceLocator {
			public String getSystemId() { return "" + probe(); }
		}
		new javax.xml.transform.TransformerException("", new Locator()).getLocationAsString();
	}

	static SSLContext tls() throws Exception {
		KeyStore store = KeyStore.getInstance(new File("spool/keys"), PASSWORD);
		KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
		TrustManagerFactory trust = TrustManagerFactory.getInstance("SunX509");
		SSLContext context = SSLContext.getInstance("TLS");
		keys.init(store, PASSWORD);
		trust.init(store);
		context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
		return context;
	}

	public void handshakeListener() throws Exception {
		ServerSocket server = tls().getServerSocketFactory().createServerSocket(0, 1, LOOPBACK);
		new Thread(new FutureTask<>(() -> server.accept().getInputStream().read())).start();
		SSLSocket client = (SSLSocket) tls().getSocketFactory().createSocket(LOOPBACK, server.getLocalPort());
		HandshakeCompletedListener listener = event -> probe();
		client.addHandshakeCompletedListener(listener);
		client.removeHandshakeCompletedListener(listener);
		perform(() -> client.addHandshakeCompletedListener(listener));
		client.startHandshake();
	}

	public void handshakeTask() throws Exception {
		SSLEngine client = tls().createSSLEngine(), server = register(tls()::createSSLEngine);
		SSLParameters parameters = new SSLParameters();
		ByteBuffer hello = ByteBuffer.allocate(65536);
		parameters.setApplicationProtocols(new String[] { "true" });
		client.setSSLParameters(parameters);
		client.setUseClientMode(true);
		client.wrap(ByteBuffer.allocate(0), hello);
		server.setUseClientMode(false);
		server.setHandshakeApplicationProtocolSelector((engine, offered) -> "" + probe());
		server.unwrap(hello.flip(), ByteBuffer.allocate(65536));
		server.getDelegatedTask().run();
	}

	public void loggingListener() throws Exception {
		Runnable listener = this::probe;
		register(() -> LogManager.getLogManager().addConfigurationListener(listener)).readConfiguration();
		LogManager.getLogManager().removeConfigurationListener(listener);
	}

	static void record(Recording recording) {
		recording.start();
		recording.stop();
	}

	public void recordingStream() throws Exception {
		Path file = Path.of("spool/recording");
		Recording recording = new Recording();
		recording.enable("jdk.JVMInformation");
		perform(() -> recording.setDestination(file.toAbsolutePath()));
		record(recording);
		EventStream stream = register(() -> EventStream.openFile(file));
		stream.onEvent(event -> probe());
		stream.start();
	}

	public void recordingListener() throws Exception {
		var recorder = (NotificationEmitter) ManagementFactory.getPlatformMXBean(FlightRecorderMXBean.class);
		javax.management.NotificationListener listener = (notification, handback) -> probe();
		perform(() -> recorder.addNotificationListener(listener, null, null));
		record(new Recording());
		recorder.removeNotificationListener(listener);
	}

	public static class Setting extends SettingControl {
		public String combine(Set<String> values) { return ""; }

		public String getValue() { return ""; }

		public void setValue(String value) {
			if (value.equals("probe"))
				running.probe();
		}
	}

	static class NoviceEvent extends Event {
		@SettingDefinition
		public boolean own(Setting setting) { return true; }
	}

	static class HostEvent extends NoviceEvent {}

	public void recordingSetting() throws Exception {
		Class<? extends Event> type = isNovice ? NoviceEvent.class : HostEvent.class;
		Recording recording = new Recording();
		perform(() -> FlightRecorder.register(type));
		recording.enable(type).with("own", "probe");
		record(recording);
	}

	public void imageProvider() throws Exception {
		ServiceRegistry registry = new ServiceRegistry(List.<Class<?>>of(ImageInputStreamSpi.class).iterator());
		perform(() -> registry.registerServiceProvider(new ImageInputStreamSpi() {
			public String getDescription(Locale locale) { return ""; }

			public ImageInputStream createInputStreamInstance(Object input, boolean caches, File directory) { return null; }

			public void onDeregistration(ServiceRegistry from, Class<?> category) { probe(); }
		}));
		registry.deregisterAll();
	}

	public void imageObserver() throws Exception {
		ByteArrayOutputStream png = new ByteArrayOutputStream();
		javax.imageio.ImageIO.write(FirstUse.image(), "png", png);
		java.awt.Toolkit toolkit = java.awt.Toolkit.getDefaultToolkit();
		ImageObserver observer = (image, flags, x, y, width, height) -> probe();
		retained = observer;
		register(() -> toolkit.prepareImage(toolkit.createImage(png.toByteArray()), -1, -1, observer));
	}

	/** The window is created by this class, and has been painted before the panel begins to probe. */
	void inWindow(boolean paints) throws Exception {
		class Panel extends JPanel {
			boolean probes;

			public boolean isValidateRoot() { return true; }

			public void validate() {
				if (probes && !paints)
					probe();
			}

			public void paintImmediately(int x, int y, int width, int height) {
				if (probes && paints)
					probe();
			}
		}
		Panel panel = register(Panel::new);
		SwingUtilities.invokeAndWait(() -> {
			JWindow window = new JWindow();
			RepaintManager manager = RepaintManager.currentManager(panel);
			window.add(panel);
			window.setSize(50, 50);
			window.setVisible(true);
			manager.paintDirtyRegions();
			panel.probes = true;
			manager.addInvalidComponent(panel);
			manager.validateInvalidComponents();
			panel.repaint();
			manager.paintDirtyRegions();
			window.dispose();
		});
	}

	public void painting() throws Exception { inWindow(true); }

	public void layout() throws Exception { inWindow(false); }

	/** Reading the stub takes a lease, which the collection of that copy returns. */
	void lease(Remote stub) throws Exception {
		new ObjectInputStream(new ByteArrayInputStream(serialized(stub))).readObject();
		for (int i = 0; i < 600 && !verdict.isDone(); i++) {
			System.gc();
			Thread.sleep(100);
		}
	}

	public void unreferenced() throws Exception {
		class Service implements Remote, Unreferenced {
			public void unreferenced() { probe(); }
		}
		retained = new Service();
		lease(register(() -> UnicastRemoteObject.exportObject((Remote) retained, 0, null, port -> new ServerSocket(0, 9, LOOPBACK))));
	}

	/** Probes when the named thread first reads from it. */
	static class Watched extends Socket {
		final Callbacks owner = running;
		final String thread;

		Watched(String thread) { this.thread = thread; }

		public InputStream getInputStream() throws IOException {
			return new FilterInputStream(super.getInputStream()) {
				public int read(byte[] bytes, int start, int length) throws IOException {
					if (Thread.currentThread().getName().contains("RenewClean") && Runtime.version().feature() >= 25)
						System.getProperty("javax.rmi.ssl.client.enabledProtocols"); // as SslRMIClientSocketFactory does
					if (Thread.currentThread().getName().contains(thread))
						owner.probe();
					return super.read(bytes, start, length);
				}
			};
		}
	}

	void watch(String thread) throws Exception {
		retained = new Remote() {};
		lease(UnicastRemoteObject.exportObject((Remote) retained, 0, (RMIClientSocketFactory & Serializable) (host, port) -> {
			Socket socket = new Watched(thread);
			socket.connect(new InetSocketAddress(host, port));
			return socket;
		}, port -> new ServerSocket(0, 9, LOOPBACK) {
			public Socket accept() throws IOException {
				Socket socket = new Watched(thread);
				implAccept(socket);
				return socket;
			}
		}));
	}

	public void remoteConnection() throws Exception { watch("TCP Connection"); }

	public void remoteLease() throws Exception { watch("RenewClean"); }

	/** The test counts the files that the JVM writes at its exit. */
	public void dumpOnExit() throws Exception {
		FlightRecorder.getFlightRecorder();
		Recording recording = register(Recording::new);
		recording.setDumpOnExit(true);
		recording.start();
		register(this::probe);
	}

	public static void main(String[] names) {
		for (String name : names) {
			for (String registrant : new String[] { "novice", "host" }) {
				running = new Callbacks();
				running.isNovice = registrant.equals("novice");
				try {
					Callbacks.class.getMethod(name).invoke(running);
					System.out.println(name + ": " + registrant + "\t" + running.verdict.get(60, TimeUnit.SECONDS));
				} catch (Exception e) {
					e.printStackTrace();
					System.exit(1);
				}
			}
		}
		System.exit(0);
	}
}
