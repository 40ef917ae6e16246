// SPDX-License-Identifier: GPL-2.0-or-later
import java.awt.image.BufferedImage;
import java.io.*;
import java.lang.management.ManagementFactory;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import javax.management.remote.*;
import javax.naming.InitialContext;
import javax.xml.crypto.dsig.*;

/**
 * A class without rights is the first to use a part of the JDK, and then this class, which has all, uses it. The name of
 * a use lists the packages of its privileged sites. The arguments select the uses; without any, the names are printed.
 */
public class FirstUse {
	static final Map<String, Callable<Object>> USES = new LinkedHashMap<>();

	static {
		USES.put("com.sun.imageio.stream javax.imageio.spi", () -> javax.imageio.ImageIO.write(image(), "png", new ByteArrayOutputStream()));
		USES.put("com.sun.jmx.mbeanserver", () -> javax.management.MBeanServerFactory.newMBeanServer().getMBeanCount());
		USES.put("com.sun.jmx.remote.internal com.sun.jmx.remote.security", () -> JMXConnectorServerFactory
			.newJMXConnectorServer(new JMXServiceURL("service:jmx:rmi://127.0.0.1"), null, null).isActive());
		USES.put("com.sun.jndi.dns sun.net.dns", () -> new InitialContext(new Hashtable<>(Map.of("java.naming.factory.initial",
			"com.sun.jndi.dns.DnsContextFactory", "java.naming.provider.url", "dns://127.0.0.1/test"))).getNameInNamespace());
		USES.put("com.sun.media.sound", () -> javax.sound.midi.MidiSystem.getSynthesizer().getMaxPolyphony());
		USES.put("com.sun.naming.internal", () -> new InitialContext() != null);
		USES.put("com.sun.org.apache.xml.internal.security", () -> XMLSignatureFactory.getInstance().newCanonicalizationMethod(
			CanonicalizationMethod.EXCLUSIVE, (javax.xml.crypto.dsig.spec.C14NMethodParameterSpec) null).getAlgorithm());
		USES.put("com.sun.rowset com.sun.rowset.internal", () -> javax.sql.rowset.RowSetProvider.newFactory().createWebRowSet().size());
		USES.put("java.awt sun.awt", () -> later(java.awt.EventQueue::invokeLater));
		USES.put("java.io java.lang java.lang.ref", () -> {
			System.runFinalization();
			return new FilePermission("a", "read").getActions();
		});
		USES.put("java.lang.invoke java.lang.reflect", () -> java.lang.reflect.Proxy.newProxyInstance(
			FirstUse.class.getClassLoader(), new Class<?>[] { Runnable.class }, (proxy, method, values) -> "proxy").toString());
		USES.put("java.lang.management sun.management jdk.internal.platform jdk.management.jfr",
			() -> ManagementFactory.getOperatingSystemMXBean().getName());
		USES.put("java.lang.module jdk.internal.jrtfs", () -> Files.exists(Path.of(URI.create("jrt:/java.base"))));
		USES.put("java.net sun.net", () -> new Socket().isBound() + " " + InetAddress.getLocalHost().isLoopbackAddress());
		USES.put("java.security sun.security.jca sun.security.pkcs11", () -> Security.getProviders().length);
		USES.put("java.time.chrono", () -> java.time.chrono.HijrahDate.of(1440, 1, 1));
		USES.put("java.util sun.util.resources", () -> Currency.getInstance(Locale.JAPAN).getDisplayName(Locale.GERMAN));
		USES.put("java.util.logging jdk.internal.logger", () -> {
			for (int i = 0; i < 9; i++)
				System.getLogger("first").log(System.Logger.Level.INFO, "a line that fills the log");
			return java.util.logging.Logger.getLogger("").getHandlers().length;
		});
		USES.put("java.util.prefs", () -> java.util.prefs.Preferences.userRoot().get("a", "b"));
		USES.put("javax.crypto", () -> javax.crypto.Cipher.getMaxAllowedKeyLength("AES"));
		USES.put("javax.security.auth", () -> new javax.security.auth.Subject().getPrivateCredentials(String.class));
		USES.put("javax.swing javax.swing.plaf.basic javax.swing.plaf.metal", () -> new javax.swing.JButton("a").getText());
		USES.put("jdk.internal.loader", () -> FirstUse.class.getResource("Novice.class").openStream().read());
		USES.put("jdk.internal.misc sun.nio.ch", () -> java.nio.channels.AsynchronousSocketChannel.open().isOpen());
		USES.put("jdk.internal.net.http jdk.internal.net.http.websocket",
			() -> java.net.http.HttpClient.newHttpClient().newWebSocketBuilder() != null);
		USES.put("jdk.nio.zipfs", () -> Files.exists(FileSystems.newFileSystem(Path.of("novice.jar")).getPath("Novice.class")));
		USES.put("jdk.xml.internal", () -> javax.xml.parsers.DocumentBuilderFactory.newInstance().newDocumentBuilder()
			.parse(new ByteArrayInputStream("<a/>".getBytes())).getFirstChild().getNodeName());
		USES.put("sun.awt.datatransfer", () -> java.awt.datatransfer.SystemFlavorMap.getDefaultFlavorMap().getFlavorsForNatives(null).isEmpty());
		USES.put("sun.awt.image", () -> new javax.swing.ImageIcon(new byte[1]).getIconWidth());
		USES.put("sun.font sun.java2d sun.java2d.loops sun.java2d.marlin", () -> {
			image().createGraphics().drawString("a", 1, 9);
			return new java.awt.BasicStroke().createStrokedShape(new java.awt.Rectangle(1, 1)).getBounds();
		});
		USES.put("sun.net.ftp.impl sun.net.www.http sun.net.www.protocol.http",
			() -> new URL("ftp://127.0.0.1/").openConnection().getUseCaches() && new URL("http://127.0.0.1/").openConnection().getUseCaches());
		USES.put("sun.net.www", () -> URLConnection.guessContentTypeFromName("a.site"));
		USES.put("sun.net.www.protocol.jar", () -> new URL("jar:file:novice.jar!/Novice.class").openStream().read());
		USES.put("sun.nio.fs", () -> Files.probeContentType(Path.of("a.html")) + (FileSystems.getDefault().newWatchService() != null));
		USES.put("sun.print", () -> javax.print.StreamPrintServiceFactory.lookupStreamPrintServiceFactories(null, null).length);
		USES.put("sun.rmi.registry sun.rmi.runtime sun.rmi.transport sun.rmi.transport.tcp",
			() -> java.rmi.registry.LocateRegistry.getRegistry("127.0.0.1") != null);
		USES.put("sun.security.jgss sun.security.jgss.krb5", () -> org.ietf.jgss.GSSManager.getInstance().getMechs().length);
		USES.put("sun.security.krb5", () -> new javax.security.auth.kerberos.KerberosPrincipal("ada").getRealm());
		USES.put("sun.security.provider", () -> SecureRandom.getInstance("DRBG").generateSeed(1).length + new SecureRandom().getAlgorithm());
		USES.put("sun.security.ssl sun.security.util", () -> javax.net.ssl.SSLContext.getDefault().createSSLEngine().getUseClientMode());
		USES.put("sun.util.calendar", () -> TimeZone.getTimeZone("Asia/Tokyo").getRawOffset());

		USES.put("com.sun.java.accessibility.util", () -> com.sun.java.accessibility.util.EventQueueMonitor.isGUIInitialized());
		USES.put("javax.management.loading", () -> register(type("javax.management.loading.MLet").getConstructor().newInstance()));
		USES.put("sun.awt.X11", () -> java.awt.Toolkit.getDefaultToolkit().getScreenSize());

		// The public API reaches these classes only with a peer, a desktop session or a graphics card.
		USES.put("com.sun.java.swing.plaf.gtk", () -> field("com.sun.java.swing.plaf.gtk.Metacity", "INSTANCE") != null);
		USES.put("com.sun.jndi.ldap", () -> field("com.sun.jndi.ldap.LdapPoolManager", "idleTimeout"));
		USES.put("sun.awt.screencast", () -> field("sun.awt.screencast.TokenStorage", "PROP_FILENAME"));
		USES.put("sun.awt.util", () -> field("sun.awt.util.PerformanceLogger", "logWriter") instanceof FileWriter);
		USES.put("sun.java2d.opengl", () -> member(() -> type("sun.java2d.opengl.OGLRenderQueue")
			.getMethod("getInstance")).invoke(null) != null);
		USES.put("sun.net.www.protocol.http.ntlm", () -> {
			Constructor<?> constructor = member(() -> Arrays.stream(type("sun.net.www.protocol.http.ntlm.NTLMAuthentication")
				.getConstructors()).filter(each -> each.getParameterTypes()[1] == URL.class).findAny().get());
			Object[] arguments = { false, new URL("http://127.0.0.1/"), new PasswordAuthentication("ada", new char[1]), "key" };
			return constructor.newInstance(Arrays.copyOf(arguments, constructor.getParameterCount())) != null;
		});
		USES.put("sun.security.krb5.internal.ccache", () -> member(() -> type("sun.security.krb5.internal.ccache.FileCredentialsCache")
			.getMethod("checkValidation", String.class)).invoke(null, "secret") != null);
	}

	static Class<?> type(String name) throws ClassNotFoundException {
		return Class.forName(name, false, FirstUse.class.getClassLoader());
	}

	/** Opens a member with the rights of this class. Its class is initialized only when the caller uses it. */
	@SuppressWarnings("removal")
	static <T extends AccessibleObject> T member(Callable<T> lookup) throws PrivilegedActionException {
		return AccessController.doPrivileged((PrivilegedExceptionAction<T>) () -> {
			T member = lookup.call();
			member.setAccessible(true);
			return member;
		});
	}

	static Object field(String type, String name) throws Exception {
		return member(() -> type(type).getDeclaredField(name)).get(null);
	}

	static Object register(Object bean) throws Exception {
		return javax.management.MBeanServerFactory.newMBeanServer().registerMBean(bean, null).getObjectName();
	}

	static BufferedImage image() {
		return new BufferedImage(9, 9, BufferedImage.TYPE_INT_RGB);
	}

	static Object later(Executor executor) throws Exception {
		FutureTask<Boolean> task = new FutureTask<>(new File("secret")::exists);
		executor.execute(task);
		return task.get();
	}

	static String verdict(Callable<?> use) {
		try {
			return "done " + use.call();
		} catch (Throwable thrown) {
			thrown.printStackTrace();
			for (Throwable cause = thrown; cause != null; cause = cause.getCause())
				if (cause instanceof SecurityException)
					return "refused";
			return thrown.getClass().getName();
		}
	}

	public static void main(String[] names) {
		if (names.length == 0)
			USES.keySet().forEach(System.out::println);
		for (String name : names) {
			System.out.println(name + "\t" + verdict(() -> Novice.call(USES.get(name))));
			System.out.println(name + ", then the host\t" + verdict(USES.get(name)));
		}
		System.exit(0);
	}
}

class Novice {
	static <T> T call(Callable<T> action) throws Exception {
		return action.call();
	}
}
