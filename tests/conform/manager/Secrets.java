// SPDX-License-Identifier: GPL-2.0-or-later
import com.sun.net.httpserver.HttpServer;
import java.awt.Font;
import java.awt.FontFormatException;
import java.awt.Image;
import java.awt.Toolkit;
import java.awt.image.*;
import java.io.*;
import java.lang.invoke.*;
import java.net.*;
import java.net.http.*;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.logging.*;
import javax.management.*;
import javax.security.auth.Subject;
import javax.security.auth.login.LoginException;
import javax.security.auth.spi.LoginModule;

/** More operations for Needs: those in which the JDK could show a setting, a name or data to its caller. */
@SuppressWarnings({ "removal", "deprecation" })
public class Secrets extends Detours {
	public static class Bundle extends ListResourceBundle {
		protected Object[][] getContents() { return new Object[0][]; }
	}

	public static class Opener {
		static boolean allowed;

		public Opener() { allowed = mayRead("file"); }
	}

	/** Serializable in a domain of its own, which has no permission. */
	public static class Heir extends Opener implements Serializable {}

	static class Confined extends ClassLoader {
		Class<?> define(String name) throws IOException {
			byte[] bytes = getSystemResourceAsStream(name + ".class").readAllBytes();
			return defineClass(name, bytes, 0, bytes.length, new ProtectionDomain(null, new Permissions()));
		}
	}

	static byte[] serialize(Object object) throws IOException {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		new ObjectOutputStream(bytes).writeObject(object);
		return bytes.toByteArray();
	}

	static Object deserialize(byte[] bytes) throws Exception {
		return new ObjectInputStream(new ByteArrayInputStream(bytes)).readObject();
	}

	static String failureOf(Operation operation) {
		StringBuilder text = new StringBuilder();
		refusal(() -> {
			try {
				operation.run();
			} catch (Exception thrown) {
				text.append(thrown);
			}
		}, new Permissions());
		return text.toString();
	}

	static boolean isRefused(Operation operation) {
		return failureOf(operation).matches("java.lang.SecurityException.*|java.security.AccessControlException.*");
	}

	static void shows(String name, String property, Operation operation) {
		String failure = failureOf(operation);
		System.out.println(name + "\t" + failure.split("[:;]")[0] + " " + failure.contains(System.getProperty(property)));
	}

	static void paths() throws Exception {
		shows("a temporary File", "java.io.tmpdir", () -> File.createTempFile("abc", null));
		shows("a temporary Path", "java.io.tmpdir", () -> Files.createTempFile(null, null));
		shows("a temporary directory", "java.io.tmpdir", () -> Files.createTempDirectory(null));
		File temporary = new File(System.getProperty("java.io.tmpdir"));
		shows("a temporary file in a named directory", "java.io.tmpdir", () -> File.createTempFile("abc", null, temporary));
		shows("the working directory, by the XML parser", "user.dir",
			() -> javax.xml.parsers.DocumentBuilderFactory.newInstance().newDocumentBuilder().parse("absent"));
		File font = Files.write(temporary.toPath().resolve("font"), new byte[99]).toFile();
		needs("a font's file", () -> {
			try {
				Font.createFont(Font.TRUETYPE_FONT, font);
			} catch (FontFormatException invalid) {
				refuseIf(!invalid.getMessage().contains(font.getPath()), new PropertyPermission("java.io.tmpdir", "read"));
			}
		});
		needs("a mount point", () -> {
			AccessController.checkPermission(new RuntimePermission("getFileStoreAttributes"));
			refuseIf(!FileSystems.getDefault().getFileStores().iterator().hasNext(), new FilePermission("<<ALL FILES>>", "read"));
		});
		shows("the class path, by a color profile", "java.class.path", () -> java.awt.color.ICC_Profile.getInstance("absent"));
		needs("the default directory", () -> {
			AccessController.checkPermission(new FilePermission("<<ALL FILES>>", "read"));
			javax.swing.filechooser.FileSystemView.getFileSystemView().getDefaultDirectory();
		});
		needs("a log in the home directory", () -> {
			AccessController.checkPermission(new FilePermission("<<ALL FILES>>", "read,write,delete"));
			new FileHandler("%h/log").close();
		});
		needs("the name of the logging configuration", () -> {
			AccessController.checkPermission(new FilePermission("<<ALL FILES>>", "read"));
			LogManager.getLogManager().readConfiguration();
		});
		System.setProperty("java.util.logging.config.file", "file");
		needs("a file as the logging configuration", () -> LogManager.getLogManager().readConfiguration());
		needs("a file as an update of it", () -> LogManager.getLogManager().updateConfiguration(null));
		System.clearProperty("java.util.logging.config.file");
		needs("a log beside its lock", () -> new FileHandler("journal").close());
	}

	static void logIn(LoginModule module) {
		module.initialize(new Subject(), callbacks -> { throw new IOException(); }, new HashMap<>(), Map.of());
		try {
			module.login();
		} catch (LoginException expected) {
		}
	}

	static void users() throws Exception {
		needs("UnixSystem", com.sun.security.auth.module.UnixSystem::new);
		needs("UnixLoginModule", () -> {
			AccessController.checkPermission(new PropertyPermission("os.name", "read"));
			AccessController.checkPermission(new javax.security.auth.AuthPermission("*"));
			logIn(new com.sun.security.auth.module.UnixLoginModule());
		});
		LoginModule loggedIn = new com.sun.security.auth.module.UnixLoginModule();
		logIn(loggedIn);
		needs("a login module without a LoginContext", loggedIn::commit);
		needs("Krb5LoginModule", () -> logIn(new com.sun.security.auth.module.Krb5LoginModule()));
		needs("KeyStoreLoginModule", () -> logIn(new com.sun.security.auth.module.KeyStoreLoginModule()));
		java.awt.print.PrinterJob job = java.awt.print.PrinterJob.getPrinterJob();
		needs("the user of a print job", job::getUserName);
	}

	static void objects() throws Exception {
		needs("a bundle for the JDK's logger", () -> Logger.getLogger("global", "Secrets$Bundle"));
		needs("a bundle for an own logger", () -> Logger.getLogger("own", "Secrets$Bundle"));
		needs("a LogManager", () -> new LogManager() {});
		MethodHandle shared = MethodHandles.lookup().findStaticGetter(Neighbour.class, "shared", int.class);
		needs("revealDirect", () -> MethodHandles.lookup().dropLookupMode(MethodHandles.Lookup.PRIVATE).revealDirect(shared));
		Class<?> heir = new Confined().define("Secrets$Heir");
		new ObjectInputStream(new ByteArrayInputStream(serialize(new Heir()))) {
			protected Class<?> resolveClass(ObjectStreamClass description) { return heir; }
		}.readObject();
		System.out.println("the superclass of a deserialized object may read\t" + Opener.allowed);
		Object hidden = new javax.swing.UIDefaults.ProxyLazyValue("javax.swing.KeyboardManager", "getCurrentManager").createValue(null);
		System.out.println("a lazy value of Swing's own class\t" + (hidden != null));
		MBeanServer server = java.lang.management.ManagementFactory.getPlatformMBeanServer();
		Set<ObjectName> asked = new TreeSet<>();
		Permissions one = new Permissions();
		one.add(new MBeanPermission("*[java.lang:type=Runtime]", "queryNames"));
		refusal(() -> server.queryNames(null, new QueryExp() {
			public boolean apply(ObjectName name) { return asked.add(name); }

			public void setMBeanServer(MBeanServer ignored) {}
		}), one);
		System.out.println("the names that a query sees\t" + asked);
	}

	static boolean hasPixels(Image image) throws InterruptedException {
		return new PixelGrabber(image, 0, 0, 1, 1, false).grabPixels(120_000);
	}

	static void servers() throws Exception {
		HttpServer near = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
		port = near.getAddress().getPort();
		HttpServer far = HttpServer.create(new InetSocketAddress("127.0.0.5", port), 0);
		near.createContext("/", exchange -> {
			exchange.getResponseHeaders().add("Location", "http://127.0.0.5:" + port + "/");
			exchange.sendResponseHeaders(302, -1);
			exchange.close();
		});
		java.util.concurrent.BlockingQueue<com.sun.net.httpserver.HttpExchange> exchanges = new java.util.concurrent.LinkedBlockingQueue<>();
		far.createContext("/", exchange -> {
			exchange.sendResponseHeaders(200, 0);
			javax.imageio.ImageIO.write(new BufferedImage(1, 1, BufferedImage.TYPE_INT_RGB), "png", exchange.getResponseBody());
			exchanges.add(exchange);
			exchange.close();
		});
		near.start();
		far.start();
		URL url = new URL("http://127.0.0.1:" + port + "/");
		HttpClient client = HttpClient.newHttpClient();
		HttpRequest request = HttpRequest.newBuilder(url.toURI()).header("host", "other.test").build();
		needs("a Host header", () -> client.send(request, HttpResponse.BodyHandlers.discarding()));
		javax.net.ssl.SSLSocketFactory.getDefault();
		needs("the ciphers of RMI", () -> {
			// Only later updates of each release read this one.
			AccessController.checkPermission(new PropertyPermission("jdk.rmi.ssl.client.enableEndpointIdentification", "read"));
			new javax.rmi.ssl.SslRMIClientSocketFactory().createSocket("127.0.0.1", port).close();
		});
		Toolkit toolkit = Toolkit.getDefaultToolkit();
		Image fetched = toolkit.createImage(url);
		if (!hasPixels(fetched)) // the fetching thread gets the host's context
			throw new AssertionError("no image");
		Permission connect = new SocketPermission("127.0.0.5:" + port, "connect");
		needs("a redirected image", () -> {
			AccessController.checkPermission(new SocketPermission("127.0.0.1:" + port, "connect"));
			AccessController.checkPermission(new URLPermission(url.toString(), "*:*"));
			refuseIf(!hasPixels(toolkit.createImage(url)), connect);
		});
		// JDK 17 refuses these whatever the permissions, and not with an AccessControlException.
		System.out.println("an image that was redirected\t" + isRefused(() -> hasPixels(fetched)));
		java.awt.Graphics graphics = new BufferedImage(1, 1, BufferedImage.TYPE_INT_RGB).getGraphics();
		System.out.println("drawing that image\t" + isRefused(() -> graphics.drawImage(fetched, 0, 0, null)));
		com.sun.net.httpserver.HttpExchange exchange = exchanges.take();
		needs("the address of an exchange",
			() -> refuseIf(!exchange.getLocalAddress().toString().contains("127.0.0.5"), new SocketPermission("127.0.0.5", "resolve")));
	}

	public static void main(String[] arguments) {
		try {
			paths();
			users();
			objects();
			servers();
		} catch (Throwable failure) {
			failure.printStackTrace();
			Runtime.getRuntime().halt(1);
		}
		Runtime.getRuntime().halt(0);
	}
}
