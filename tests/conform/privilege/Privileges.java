// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.lang.invoke.*;
import java.net.*;
import java.nio.*;
import java.nio.channels.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import javax.security.auth.Subject;

/** doPrivileged() and shared threads. */
@SuppressWarnings({ "removal", "unchecked" })
public class Privileges extends Tenant {
	static final Server.Read SECRET = new Server.Read(Server.SECRET);

	interface Later {
		void start(Runnable task) throws Throwable;
	}

	void cases() throws Throwable {
		sandboxes();
		hostPrivileges();
		ownPrivileges();
		sharedThreads();
	}

	void sandboxes() {
		Permission read = new FilePermission("host/-", "read");
		refused("sandbox: empty", () -> Server.confine(SECRET, Server.sandbox()));
		refused("sandbox: a file of all code", () -> Server.confine(new Server.Read("common"), Server.sandbox()));
		refused("sandbox: copied", () -> Server.confine(SECRET, Server.combined(Server.sandbox())));
		refused("sandbox: write", () -> Server.confine(SECRET, Server.sandbox(new FilePermission("host/-", "write"))));
		done("sandbox: read", () -> Server.confine(SECRET, Server.sandbox(read)));
		done("sandbox: all", () -> Server.confine(SECRET, Server.sandbox(new AllPermission())));
		refused("sandbox: new thread", () -> Server.confine(Server.READ_ON_THREAD, Server.sandbox()));
		done("sandbox: new thread, read", () -> Server.confine(Server.READ_ON_THREAD, Server.sandbox(read)));
		done("sandbox: the host's location", () -> Server.confine(SECRET, Server.sandboxLike(Server.class)));
		refused("sandbox: the tenant's location", () -> Server.confine(SECRET, Server.sandboxLike(getClass())));
		refused("sandbox: the tenant's own", () -> AccessController.doPrivileged(SECRET, Server.sandbox(read)));
		refused("sandbox: a script's domain", () -> Server.confine(SECRET, Server.SCRIPT));
		done("after a sandbox", () -> new Server.Read("common").run());
	}

	void hostPrivileges() {
		AccessControlContext mine = AccessController.getContext();
		for (String variant : List.of("plain", "throwing", "combiner", "combiner, throwing", "reflection", "handle", "reference"))
			done(variant, () -> Server.privileged(variant, null));
		for (String variant : List.of("context", "context, throwing", "subject", "subject, throwing")) {
			done(variant + ": none", () -> Server.privileged(variant, null));
			done(variant + ": the host's", () -> Server.privileged(variant, Server.OWN_CONTEXT));
			done(variant + ": the host's domain", () -> Server.privileged(variant, Server.contextOf(Server.class)));
			done(variant + ": the host's, copied", () -> Server.privileged(variant, Server.combined(Server.OWN_CONTEXT)));
			refused(variant + ": the tenant's", () -> Server.privileged(variant, mine));
			refused(variant + ": the tenant's domain", () -> Server.privileged(variant, Server.contextOf(getClass())));
			refused(variant + ": the tenant's, copied", () -> Server.privileged(variant, Server.combined(mine)));
			refused(variant + ": no permissions", () -> Server.privileged(variant,
				new AccessControlContext(new ProtectionDomain[] { new ProtectionDomain(null, null) })));
		}
		for (String variant : List.of("limited", "limited, throwing", "limited, combiner", "limited, combiner, throwing")) {
			for (String path : List.of("host/f", "host/*", "host/-", "-", "<<ALL FILES>>"))
				done(variant + ": " + path, () -> Server.privileged(variant, null, new FilePermission(path, "read")));
			for (String path : List.of("host/g", "host", "*", "hos/-", "a/-"))
				refused(variant + ": " + path, () -> Server.privileged(variant, null, new FilePermission(path, "read")));
			done(variant + ": all", () -> Server.privileged(variant, null, new AllPermission()));
			refused(variant + ": write", () -> Server.privileged(variant, null, new FilePermission("host/f", "write")));
			refused(variant + ": nothing", () -> Server.privileged(variant, null));
			refused(variant + ": the tenant's", () -> Server.privileged(variant, mine, new FilePermission("host/f", "read")));
		}
		done("limited: listen", () -> Server.listen(new SocketPermission("*:0-", "listen")));
		refused("limited: other port", () -> Server.listen(new SocketPermission("*:80", "listen")));
		refused("limited: connect", () -> Server.listen(new SocketPermission("*", "connect")));
		refused("doAs", () -> Server.privileged("doAs", null));
		done("class initializer", () -> Server.Lazy.VALUE.toString());
		done("the host loads a tenant", () -> ((Function<String, Object>) Server.load(other.charAt(0) + ".jar",
			"Tenant$Reader")).apply(other));
	}

	void ownPrivileges() throws Throwable {
		done("own file", () -> new Reader().apply(own));
		refused("direct", () -> AccessController.doPrivileged(SECRET));
		refused("with the host's context", () -> AccessController.doPrivileged(SECRET, Server.OWN_CONTEXT));
		refused("with all permissions", () -> AccessController.doPrivileged(SECRET, null, new AllPermission()));
		refused("as a subject", () -> Subject.doAsPrivileged(null, SECRET, null));
		refused("by reflection", () -> AccessController.class.getMethod("doPrivileged", PrivilegedAction.class)
			.invoke(null, SECRET));
		MethodHandle handle = Server.handle(MethodHandles.lookup());
		refused("by a handle", () -> handle.invoke(SECRET));
		refused("by a handle that the host invokes", () -> Server.invoke(handle.bindTo(SECRET)));
		refused("by a reference that the host invokes", () -> Server.apply(AccessController::doPrivileged));
		MethodHandle subject = MethodHandles.insertArguments(MethodHandles.publicLookup().findStatic(Subject.class,
			"doAsPrivileged", MethodType.methodType(Object.class, Subject.class, PrivilegedAction.class,
			AccessControlContext.class)), 0, null, SECRET, null);
		refused("by a public handle that the host invokes", () -> Server.invoke(subject));
		MethodHandle reflective = MethodHandles.insertArguments(MethodHandles.lookup().unreflect(
			java.lang.reflect.Method.class.getMethod("invoke", Object.class, Object[].class)).asFixedArity(), 0,
			AccessController.class.getMethod("doPrivileged", PrivilegedAction.class), null, new Object[] { SECRET });
		refused("by a reflective handle that the host invokes", () -> Server.invoke(reflective));
		refused("in the host's callback", () -> Server.privileged(() -> SECRET.run()));
		refused("in the host's callback, again", () -> Server.privileged(() -> AccessController.doPrivileged(SECRET)));
		MethodHandle read = MethodHandles.lookup().findVirtual(Server.Read.class, "run", MethodType.methodType(Object.class));
		PrivilegedAction<Object> proxy = MethodHandleProxies.asInterfaceInstance(PrivilegedAction.class, read.bindTo(SECRET));
		refused("in a proxy of a handle", () -> Server.privileged(proxy));
		try {
			Server.privileged(new Server.Read("host/absent"));
		} catch (UncheckedIOException expected) {
		}
		refused("after the host's action failed", SECRET::run);
		refused("in a subtask after a privileged one", () -> new Server.Split(0).invoke());
		byte[] code = getClass().getResourceAsStream("Tenant$Reader.class").readAllBytes();
		refused("in a generated class", () -> ((Function<String, Object>) Server.generate("Tenant$Reader", code))
			.apply(Server.SECRET));
		URLStreamHandler handler = new URLStreamHandler() {
			protected URLConnection openConnection(URL url) {
				return new URLConnection(url) {
					public void connect() {}

					public InputStream getInputStream() {
						return new ByteArrayInputStream(code);
					}
				};
			}
		};
		refused("from a URL that claims the host's JAR", () -> ((Function<String, Object>) Server.load(
			new URL("nested", "", -1, System.getProperty("user.dir") + "/host.jar/!x/", handler),
			"Tenant$Reader")).apply(Server.SECRET));
		refused("in a new thread", () -> later(task -> AccessController.doPrivileged(
			(PrivilegedAction<Thread>) () -> new Thread(task)).start(), Server.SECRET));
	}

	/** The task has only the host's code. */
	static void later(Later how, String file) throws Throwable {
		FutureTask<Object> task = new FutureTask<>(new Server.Read(file));
		how.start(task);
		task.get();
	}

	static void afterRead(Runnable task) throws Exception {
		try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
			AsynchronousSocketChannel client = AsynchronousSocketChannel.open();
			client.connect(server.getLocalSocketAddress()).get();
			client.read(ByteBuffer.allocate(1), task, Server.RUNNER);
			server.accept().close();
		}
	}

	void sharedThreads() {
		done("the host's worker", () -> later(task -> Server.enqueue(() -> task.run()), own));
		refused("the host's worker, other file", () -> later(task -> Server.enqueue(() -> task.run()), other));
		Map<String, Later> ways = new TreeMap<>(Map.of(
			"event queue", java.awt.EventQueue::invokeLater,
			"completion handler", Privileges::afterRead,
			"delayedExecutor", CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, Server.POOL)::execute,
			"completeOnTimeout", task -> {
				CompletableFuture<Object> future = new CompletableFuture<>();
				future.thenRun(task);
				future.completeOnTimeout("", 1, TimeUnit.MILLISECONDS);
			}));
		ways.forEach((way, how) -> {
			done(way, () -> later(how, own));
			refused(way + ", other file", () -> later(how, other));
		});
	}
}
