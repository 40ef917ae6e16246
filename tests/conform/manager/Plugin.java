// SPDX-License-Identifier: GPL-2.0-or-later
import com.sun.security.auth.login.ConfigFile;
import java.beans.*;
import java.io.*;
import java.lang.invoke.*;
import java.lang.management.ManagementFactory;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import javax.security.auth.login.Configuration;

/** Has the grants of the "grant { }" entry of the test's policy. */
public class Plugin {
	static Object read(String path) throws IOException { return Files.readAllBytes(Path.of(path)); }

	static Object bundle(String name, String location) throws IOException {
		return ResourceBundle.getBundle(name, Locale.ROOT, URLClassLoader.newInstance(new URL[] { new URL(location) }));
	}

	/** No frame of the plugin calls asInterfaceInstance(), and none is part of the proxy. */
	static Callable<?> proxy() throws Exception {
		MethodHandle read = MethodHandles.lookup().findStatic(Files.class, "readString",
			MethodType.methodType(String.class, Path.class)).bindTo(Path.of("secret"));
		MethodHandle create = MethodHandles.lookup().findStatic(MethodHandleProxies.class, "asInterfaceInstance",
			MethodType.methodType(Object.class, Class.class, MethodHandle.class));
		try { return (Callable<?>) create.invokeWithArguments(Callable.class, read); } catch (Throwable e) { throw new Error(e); }
	}

	static XMLDecoder decoder(String type) {
		String text = "<java><object class='" + type + "'><string>secret</string></object></java>";
		return new XMLDecoder(new ByteArrayInputStream(text.getBytes()), null, e -> { throw new IllegalStateException(e); });
	}

	static Expression opening() { return new Expression(FileInputStream.class, "new", new Object[] { "secret" }); }

	public static void run(BiConsumer<String, Callable<?>> row) {
		row.accept("the host's own permission, not granted", Host::shutdown);
		row.accept("the host checks its caller, then reads", Host::checkThenRead);
		row.accept("the host's own permission, granted", () -> { AccessController.checkPermission(new Host.Admin("status")); return null; });
		row.accept("the host reads for its caller", Host::readForCaller);
		row.accept("a fallback for AccessControlException", () -> {
			try { return System.getProperty("user.home"); } catch (AccessControlException e) { return "."; }
		});
		row.accept("a granted file of a volume", () -> read("volume/token"));
		row.accept("the same after a renewal", () -> { Host.renew(); return read("volume/token"); });
		row.accept("/proc/mounts", () -> read("/proc/mounts"));
		row.accept("/dev/stdout, a pipe", () -> new FileOutputStream("/dev/stdout", true));
		row.accept("the name is granted, the address used", () -> new Socket("127.0.0.5", Host.port));
		row.accept("a granted host through the site's proxy", () -> new URL("http://far.test/").openStream());
		row.accept("insertProvider.Mine", () -> Security.addProvider(new Provider("Mine", "1", "") {}));
		row.accept("${os.name}", () -> new File("native/Linux/library").exists());
		row.accept("listen on port 0", () -> new ServerSocket(0));
		row.accept("a password from the command line", () -> ManagementFactory.getRuntimeMXBean().getInputArguments());
		row.accept("a handler on the root logger", () -> { java.util.logging.Logger.getLogger("").addHandler(new java.util.logging.StreamHandler()); return null; });
		row.accept("a JAAS file of its choice", () -> new ConfigFile(new URI("file:conf/jaas")));
		row.accept("the host's JAAS file, parsed anew", ConfigFile::new);
		row.accept("the host's JAAS configuration, granted", () -> Configuration.getConfiguration().getAppConfigurationEntry("Db")[0]);
		row.accept("a refresh of it", () -> { Configuration.getConfiguration().refresh(); return null; });
		row.accept("a bundle in a granted JAR", () -> bundle("own", "file:pointer.jar"));
		row.accept("a bundle on that JAR's Class-Path", () -> bundle("db", "file:pointer.jar"));
		row.accept("a bundle in the host's directory", () -> bundle("db", "file:conf/"));
		row.accept("the host calls its handle proxy", () -> Host.runPrivileged(proxy()));
		row.accept("the host evaluates its Expression", () -> Host.execute(opening()));
		row.accept("the host reads its XMLDecoder", () -> Host.decode(decoder("java.io.FileInputStream")));
		row.accept("it reads its own XMLDecoder", () -> decoder("java.lang.String").readObject());
		row.accept("a connected datagram socket", () -> { new DatagramSocket().connect(new InetSocketAddress("127.0.0.5", Host.port)); return null; });
		row.accept("a logger that claims to be anonymous", () -> {
			new java.util.logging.Logger("claim", null) { boolean anonymous = true; }.setLevel(null);
			return null;
		});
		row.accept("the usual first lines of a server", () -> {
			if (System.getSecurityManager() == null) System.setSecurityManager(new SecurityManager());
			return read("hosts");
		});
	}
}
