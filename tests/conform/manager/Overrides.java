// SPDX-License-Identifier: GPL-2.0-or-later
import com.sun.net.httpserver.HttpServer;
import java.io.*;
import java.net.*;
import java.net.http.*;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import javax.security.auth.login.*;
import javax.xml.transform.TransformerFactory;
import javax.xml.transform.stream.StreamSource;
import javax.xml.xpath.XPathFactory;

/** Tries each operation under managers that refuse in one method, whatever the policy grants. */
@SuppressWarnings("removal")
public class Overrides {
	static final Map<String, SecurityManager> managers = new LinkedHashMap<>();
	static final Map<String, Callable<?>> operations = new LinkedHashMap<>();
	static int port, proxyPort;

	static class Lenient extends SecurityManager {
		@Override public void checkPermission(Permission permission) {}

		@Override public void checkPermission(Permission permission, Object context) { checkPermission(permission); }

		static void refuseIf(boolean condition) {
			if (condition)
				throw new SecurityException();
		}
	}

	static void managers() {
		managers.put("nothing", new Lenient());
		managers.put("a port", new Lenient() {
			@Override public void checkConnect(String host, int to) { refuseIf(to == port); }
		});
		managers.put("the proxy", new Lenient() {
			@Override public void checkConnect(String host, int to) { refuseIf(to == proxyPort); }
		});
		managers.put("an address", new Lenient() {
			@Override public void checkConnect(String host, int to) { refuseIf(host.equals("127.0.0.1") && to != proxyPort); }
		});
		managers.put("a name", new Lenient() {
			@Override public void checkConnect(String host, int to) { refuseIf(host.equals("site.test") && to != -1); }
		});
		managers.put("SocketPermission", new Lenient() {
			@Override public void checkPermission(Permission permission) {
				refuseIf(permission instanceof SocketPermission && permission.getActions().contains("connect"));
			}
		});
		managers.put("URLPermission", new Lenient() {
			@Override public void checkPermission(Permission permission) { refuseIf(permission instanceof URLPermission); }
		});
		managers.put("reading", new Lenient() {
			@Override public void checkRead(String file) { refuseIf(file.contains("data")); }
		});
		managers.put("writing", new Lenient() {
			@Override public void checkWrite(String file) { refuseIf(file.contains("data")); }
		});
	}

	static Object fetch(URLConnection connection, boolean keepsAlive) throws IOException {
		connection.setRequestProperty("Connection", keepsAlive ? "keep-alive" : "close");
		try (InputStream in = connection.getInputStream()) {
			return in.readAllBytes();
		}
	}

	static Object resource(String location, String name) throws IOException {
		try (URLClassLoader loader = new URLClassLoader(new URL[] { new URL(location) }, null)) {
			Lenient.refuseIf(loader.getResource(name) == null);
			return null;
		}
	}

	static Object send(HttpRequest.Builder request, HttpResponse.BodyHandler<?> handler) throws Exception {
		return HttpClient.newHttpClient().send(request.build(), handler);
	}

	static void operations(String site) {
		URI page = URI.create(site + "page");
		operations.put("a socket", () -> new Socket("site.test", port));
		operations.put("a URL", () -> fetch(page.toURL().openConnection(), false));
		operations.put("a pooled connection", () -> {
			SecurityManager manager = System.getSecurityManager();
			System.setSecurityManager(managers.get("nothing"));
			fetch(page.toURL().openConnection(), true);
			System.setSecurityManager(manager);
			return fetch(page.toURL().openConnection(), false);
		});
		operations.put("a redirect", () -> fetch(new URL("http://localhost:" + proxyPort + "/moved").openConnection(), false));
		operations.put("the site's proxy", () -> fetch(new URL("http://far.test:" + port + "/").openConnection(), false));
		operations.put("a remote class path", () -> resource(site, "page"));
		operations.put("HttpClient", () -> send(HttpRequest.newBuilder(page), HttpResponse.BodyHandlers.discarding()));
		operations.put("a download", () -> send(HttpRequest.newBuilder(page), HttpResponse.BodyHandlers.ofFile(Path.of("data/page"))));
		operations.put("a local class path", () -> resource("file:data/", "file"));
		operations.put("a trust store", () -> {
			// Each attempt names a new file, because the JDK keeps the last one.
			System.setProperty("javax.net.ssl.trustStore", "data/store" + System.nanoTime());
			javax.net.ssl.TrustManagerFactory.getInstance("PKIX").init((java.security.KeyStore) null);
			System.clearProperty("javax.net.ssl.trustStore");
			return null;
		});
	}

	static void threads() {
		Map<String, Callable<?>> creators = new LinkedHashMap<>();
		creators.put("a thread", Thread::new);
		creators.put("an executor", () -> Executors.newSingleThreadExecutor().submit(() -> 1).get());
		creators.put("a timer", java.util.Timer::new);
		creators.put("a watch service", () -> FileSystems.getDefault().newWatchService());
		Map<String, SecurityManager> rules = Map.of("no threads", new Lenient() {
			@Override public void checkAccess(ThreadGroup group) { refuseIf(true); }
		}, "no changes of threads", new Lenient() {
			@Override public void checkAccess(Thread thread) { refuseIf(thread != Thread.currentThread()); }
		}, "any thread", new Lenient());
		rules.forEach((rule, manager) -> creators.forEach((name, creator) -> attempt(rule, manager, name, creator)));
	}

	static Object sleepInVirtualThread() throws Exception {
		ExecutorService executor = (ExecutorService) Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
		return executor.submit(() -> {
			Thread.sleep(1);
			return null;
		}).get();
	}

	static void privilegedWork() {
		SecurityManager manager = new Lenient() {
			void refuseUnlessPrivileged() {
				for (Class<?> type : getClassContext()) {
					if (type == AccessController.class)
						return;
					refuseIf(type == Overrides.class);
				}
			}

			@Override public void checkRead(String file) { refuseUnlessPrivileged(); }

			@Override public void checkAccess(ThreadGroup group) { refuseUnlessPrivileged(); }
		};
		Map<String, Callable<?>> work = new LinkedHashMap<>();
		work.put("a file", () -> new File("data").exists());
		work.put("a thread", () -> new Thread());
		work.put("time zones", () -> java.time.ZoneId.of("Europe/Paris").getRules());
		work.put("a watch service", () -> FileSystems.getDefault().newWatchService());
		work.put("the common pool", () -> {
			CountDownLatch done = new CountDownLatch(1);
			ForkJoinPool.commonPool().execute(done::countDown);
			done.await();
			return null;
		});
		work.put("a virtual thread", () -> Runtime.version().feature() < 21 ? null : sleepInVirtualThread());
		work.forEach((name, operation) -> attempt("only privileged", manager, name, operation));
	}

	static void loaders() {
		SecurityManager manager = new Lenient() {
			@Override public void checkCreateClassLoader() { refuseIf(true); }
		};
		String sheet = "<stylesheet version='1.0' xmlns='http://www.w3.org/1999/XSL/Transform'/>";
		attempt("no loaders", manager, "the factory", () -> URLClassLoader.newInstance(new URL[0]));
		attempt("no loaders", manager, "a style sheet",
			() -> TransformerFactory.newInstance().newTransformer(new StreamSource(new StringReader(sheet))));
	}

	static void properties() throws IOException {
		SecurityManager manager = new Lenient() {
			@Override public void checkPropertyAccess(String name) { refuseIf(name.equals("secret")); }
		};
		System.setProperty("secret", "example");
		URI file = Files.writeString(Path.of("data/login"), "entry { Module required copy=\"${secret}\"; };").toUri();
		attempt("no secret", manager, "a login configuration",
			() -> Configuration.getInstance("JavaLoginConfig", new java.security.URIParameter(file)));
		attempt("no secret", manager, "XPath", () -> {
			String value = XPathFactory.newInstance().newXPath().evaluate("system-property('secret')", (Object) null);
			Lenient.refuseIf(value.isEmpty());
			return null;
		});
	}

	static void logins() {
		// The manager enforces only one permission, which this context lacks.
		AccessControlContext plugin = new AccessControlContext(new ProtectionDomain[] { new ProtectionDomain(null, null) });
		SecurityManager manager = new Lenient() {
			@Override public void checkPermission(Permission permission) {
				if (permission.getName().equals("modifyPrincipals"))
					AccessController.checkPermission(permission);
			}
		};
		Configuration unix = new Configuration() {
			@Override public AppConfigurationEntry[] getAppConfigurationEntry(String name) {
				return new AppConfigurationEntry[] { new AppConfigurationEntry("com.sun.security.auth.module.UnixLoginModule",
					AppConfigurationEntry.LoginModuleControlFlag.REQUIRED, Map.of()) };
			}
		};
		Configuration.setConfiguration(unix);
		for (Configuration supplied : new Configuration[] { null, unix }) {
			PrivilegedExceptionAction<Object> login = () -> {
				new LoginContext("unix", null, null, supplied).login();
				return null;
			};
			attempt("no principals", manager, supplied == null ? "the site's login" : "the caller's login",
				() -> AccessController.doPrivileged(login, plugin));
		}
	}

	static void attempt(String rule, SecurityManager manager, String name, Callable<?> operation) {
		// JDK 17 checks a pooled connection only by its address. The secured JDK 25 checks the name too.
		if (rule.equals("a name") && name.equals("a pooled connection"))
			return;
		System.setSecurityManager(manager);
		String verdict = verdict(operation);
		System.setSecurityManager(managers.get("nothing"));
		System.out.println(rule + ": " + name + "\t" + verdict);
	}

	static int serve() throws IOException {
		HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
		server.createContext("/", exchange -> {
			boolean isMoved = exchange.getRequestURI().getPath().equals("/moved");
			exchange.getResponseHeaders().add("Location", "http://site.test:" + port + "/page");
			exchange.getResponseHeaders().add("Connection",
				Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("Connection"), "close"));
			exchange.sendResponseHeaders(isMoved ? 302 : 200, -1);
			exchange.close();
		});
		server.start();
		return server.getAddress().getPort();
	}

	static String verdict(Callable<?> operation) {
		try {
			operation.call();
			return "done";
		} catch (Throwable thrown) {
			for (Throwable cause = thrown; cause != null; cause = cause.getCause())
				if (cause instanceof SecurityException || String.valueOf(cause.getMessage()).contains("SecurityException"))
					return "refused";
			thrown.printStackTrace();
			return thrown.toString();
		}
	}

	public static void main(String[] arguments) throws Exception {
		port = serve();
		proxyPort = serve();
		System.setProperty("http.proxyHost", "127.0.0.1");
		System.setProperty("http.proxyPort", "" + proxyPort);
		System.setProperty("http.nonProxyHosts", "site.test|localhost");
		Files.writeString(Files.createDirectory(Path.of("data")).resolve("file"), "");
		managers();
		privilegedWork(); // first, while the shared threads and data do not exist
		operations("http://site.test:" + port + "/");
		managers.forEach((rule, manager) -> operations.forEach((name, operation) -> attempt(rule, manager, name, operation)));
		threads();
		loaders();
		properties();
		logins();
		Runtime.getRuntime().halt(0);
	}
}
