// SPDX-License-Identifier: GPL-2.0-or-later
import com.sun.net.httpserver.HttpServer;
import java.beans.*;
import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import javax.xml.transform.*;
import javax.xml.transform.stream.*;

/** Has AllPermission. Prints one verdict a line. */
public class Host {
	public static class Admin extends BasicPermission {
		public Admin(String name) { super(name); }
	}

	static class Memory extends ClassLoader {
		Class<?> define(byte[] b) { return defineClass(null, b, 0, b.length); }
		Class<?> define(byte[] b, ProtectionDomain d) { return defineClass(null, b, 0, b.length, d); }
	}

	/** Host.lodge() defines a copy of it, which may read the file. */
	public static class Tenant implements Callable<Object>, PrivilegedExceptionAction<Object> {
		public Object call() throws Exception { return AccessController.doPrivileged(this); }

		public Object run() throws IOException { return Files.readString(Path.of("secret")); }
	}

	static ProtectionDomain domainWith(Permission permission) {
		Permissions granted = new Permissions();
		granted.add(permission);
		return new ProtectionDomain(null, granted);
	}

	/** Loads and calls a plugin with no other right than to create its loader. */
	static Object lodge() throws Exception {
		byte[] tenant = Host.class.getResourceAsStream("Host$Tenant.class").readAllBytes();
		ProtectionDomain[] host = { domainWith(new RuntimePermission("createClassLoader")) };
		return AccessController.doPrivileged((PrivilegedExceptionAction<?>) () ->
			call(new Memory().define(tenant, domainWith(new FilePermission("secret", "read")))), new AccessControlContext(host));
	}

	public static int port;

	static void row(String name, Callable<?> action) {
		String verdict = "done";
		try { action.call(); } catch (Throwable e) {
			while (e.getCause() != null && !(e instanceof SecurityException)) e = e.getCause();
			verdict = e instanceof SecurityException ? "refused" : e.getClass().getSimpleName();
		}
		System.out.println(name + "\t" + verdict);
	}

	static String secret() throws IOException { return Files.readString(Path.of("secret")); }

	public static Object shutdown() {
		SecurityManager manager = System.getSecurityManager();
		if (manager != null) manager.checkPermission(new Admin("shutdown"));
		return null;
	}

	public static Object checkThenRead() throws Exception {
		SecurityManager manager = System.getSecurityManager();
		if (manager != null) manager.checkRead("secret");
		return AccessController.doPrivileged((PrivilegedExceptionAction<?>) Host::secret);
	}

	public static Object readForCaller() throws Exception {
		return System.getSecurityManager() == null ? secret()
			: AccessController.doPrivileged((PrivilegedExceptionAction<?>) Host::secret);
	}

	public static Object runPrivileged(Callable<?> action) throws Exception {
		return AccessController.doPrivileged((PrivilegedExceptionAction<?>) action::call);
	}

	public static Object execute(Expression expression) throws Exception { return runPrivileged(expression::getValue); }

	public static Object decode(XMLDecoder decoder) throws Exception { return runPrivileged(decoder::readObject); }

	/** What the kubelet does when it renews a volume. */
	public static void renew() throws Exception {
		AccessController.doPrivileged((PrivilegedExceptionAction<?>) () -> {
			Files.delete(Path.of("volume/..data"));
			return Files.createSymbolicLink(Path.of("volume/..data"), Path.of("..2"));
		});
		Thread.sleep(300);
	}

	public static Object transform() throws Exception {
		Transformer sheet = TransformerFactory.newDefaultInstance().newTransformer(new StreamSource(new StringReader(
			"<x:stylesheet version='1.0'"
			+ " xmlns:x='http://www.w3.org/1999/XSL/Transform' xmlns:f='http://xml.apache.org/xalan/java/java.io.File'>"
			+ "<x:template match='/'><x:value-of select=\"f:length(f:new('secret'))\"/></x:template></x:stylesheet>")));
		try {
			sheet.transform(new StreamSource(new StringReader("<a/>")), new StreamResult(new StringWriter()));
		} catch (TransformerException e) {
			throw e.getMessage().contains("extension function") ? new SecurityException(e) : e;
		}
		return null;
	}

	static Object call(Class<?> type) throws Exception { return ((Callable<?>) type.getConstructor().newInstance()).call(); }

	@SuppressWarnings("unchecked")
	public static void main(String[] arguments) throws Exception {
		port = Integer.parseInt(arguments[0]);
		HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.5", port), 0);
		server.createContext("/", e -> { e.sendResponseHeaders(204, -1); e.close(); });
		server.start();
		byte[] script = Files.readAllBytes(Path.of("classes/Script.class"));
		row("a class from memory reads the host's file", () -> call(new Memory().define(script)));
		row("the same, defined with no permissions", () -> call(new Memory().define(script, new ProtectionDomain(null, new Permissions()))));
		row("a DomainCombiner takes all rights away", () -> AccessController.doPrivileged((PrivilegedExceptionAction<?>) Host::secret,
			new AccessControlContext(AccessController.getContext(), (a, b) -> new ProtectionDomain[] { new ProtectionDomain(null, null) })));
		row("a loader's getPermissions() grants the file", () -> call(new URLClassLoader(new URL[] { new URL("file:script.jar") }) {
			protected PermissionCollection getPermissions(CodeSource source) {
				PermissionCollection granted = super.getPermissions(source);
				granted.add(new FilePermission("secret", "read"));
				return granted;
			}
		}.loadClass("Script")));
		row("a plugin has a grant that its host lacks", Host::lodge);
		row("a style sheet calls Java", Host::transform);
		System.setProperty("java.security.auth.login.config", "conf/jaas");
		BiConsumer<String, Callable<?>> rows = Host::row;
		new URLClassLoader(new URL[] { new URL("file:plugin.jar") }).loadClass("Plugin").getMethod("run", BiConsumer.class).invoke(null, rows);
		Runtime.getRuntime().halt(0);
	}
}
