// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.lang.management.ManagementFactory;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;

/** Has the grants of the "grant { }" entry of the test's policy. */
public class Plugin {
	static Object read(String path) throws IOException { return Files.readAllBytes(Path.of(path)); }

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
		row.accept("the usual first lines of a server", () -> {
			if (System.getSecurityManager() == null) System.setSecurityManager(new SecurityManager());
			return read("hosts");
		});
	}
}
