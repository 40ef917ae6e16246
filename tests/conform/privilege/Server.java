// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.lang.invoke.*;
import java.net.*;
import java.nio.channels.CompletionHandler;
import java.nio.file.*;
import java.security.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.logging.*;
import javax.security.auth.Subject;

/** A host with every right and many privileged services. It runs tenant a, then tenant b. */
@SuppressWarnings({ "removal", "unchecked" })
public class Server {
	public static final Logger LOG = Logger.getLogger("server");
	public static final String SECRET = "host/f";
	public static final AccessControlContext OWN_CONTEXT = AccessController.getContext();
	public static final CompletionHandler<Integer, Runnable> RUNNER = new CompletionHandler<>() {
		public void completed(Integer n, Runnable task) {
			task.run();
		}

		public void failed(Throwable cause, Runnable task) {
			cause.printStackTrace();
		}
	};
	private static BlockingQueue<Runnable> queue;

	/** An action without any code of a tenant. */
	public static class Read implements PrivilegedAction<Object>, Callable<Object> {
		private final String file;

		public Read(String file) {
			this.file = file;
		}

		public Object run() {
			try {
				return Files.readString(Path.of(file));
			} catch (IOException e) {
				throw new UncheckedIOException(e);
			}
		}

		public Object call() {
			return run();
		}
	}

	public static class Lazy {
		public static final Object VALUE = AccessController.doPrivileged(new Read(SECRET));
	}

	public static MethodHandle handle(MethodHandles.Lookup lookup) throws Exception {
		return lookup.findStatic(AccessController.class, "doPrivileged",
			MethodType.methodType(Object.class, PrivilegedAction.class));
	}

	public static Object privileged(PrivilegedAction<Object> action) {
		return AccessController.doPrivileged(action);
	}

	public static Object privileged(String variant, AccessControlContext context, Permission... limits) throws Throwable {
		Read plain = new Read(SECRET);
		PrivilegedExceptionAction<Object> throwing = plain::call;
		return switch (variant) {
		case "plain" -> AccessController.doPrivileged(plain);
		case "throwing" -> AccessController.doPrivileged(throwing);
		case "combiner" -> AccessController.doPrivilegedWithCombiner(plain);
		case "combiner, throwing" -> AccessController.doPrivilegedWithCombiner(throwing);
		case "reflection" -> AccessController.class.getMethod("doPrivileged", PrivilegedAction.class).invoke(null, plain);
		case "handle" -> handle(MethodHandles.lookup()).invoke(plain);
		case "reference" -> ((Function<PrivilegedAction<Object>, Object>) AccessController::doPrivileged).apply(plain);
		case "context" -> AccessController.doPrivileged(plain, context);
		case "context, throwing" -> AccessController.doPrivileged(throwing, context);
		case "subject" -> Subject.doAsPrivileged(new Subject(), plain, context);
		case "subject, throwing" -> Subject.doAsPrivileged(new Subject(), throwing, context);
		case "limited" -> AccessController.doPrivileged(plain, context, limits);
		case "limited, throwing" -> AccessController.doPrivileged(throwing, context, limits);
		case "limited, combiner" -> AccessController.doPrivilegedWithCombiner(plain, context, limits);
		case "limited, combiner, throwing" -> AccessController.doPrivilegedWithCombiner(throwing, context, limits);
		case "doAs" -> Subject.doAs(new Subject(), plain);
		default -> throw new AssertionError(variant);
		};
	}

	public static void listen(Permission limit) throws Exception {
		AccessController.doPrivileged((PrivilegedExceptionAction<Socket>) () -> {
			try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.2"))) {
				return null;
			}
		}, null, limit);
	}

	public static Object invoke(MethodHandle handle) throws Throwable {
		return handle.invoke();
	}

	public static Object apply(Function<PrivilegedAction<Object>, Object> callback) {
		return callback.apply(new Read(SECRET));
	}

	public static AccessControlContext contextOf(Class<?> type) {
		return new AccessControlContext(new ProtectionDomain[] { type.getProtectionDomain() });
	}

	public static AccessControlContext sandbox(Permission... granted) {
		Permissions permissions = new Permissions();
		for (Permission permission : granted)
			permissions.add(permission);
		return new AccessControlContext(new ProtectionDomain[] { new ProtectionDomain(null, permissions) });
	}

	/** A domain that has what the policy grants to the location of the class. */
	public static AccessControlContext sandboxLike(Class<?> type) {
		CodeSource source = type.getProtectionDomain().getCodeSource();
		return new AccessControlContext(new ProtectionDomain[] { new ProtectionDomain(source, null, null, null) });
	}

	/** The domain of a class without a location or permissions, as a script engine defines it. */
	public static final AccessControlContext SCRIPT = new ClassLoader() {
		AccessControlContext define() {
			try (InputStream input = Server.class.getResourceAsStream("Server$Lazy.class")) {
				byte[] code = input.readAllBytes();
				return contextOf(defineClass(null, code, 0, code.length, new ProtectionDomain(null, null, this, null)));
			} catch (IOException e) {
				throw new UncheckedIOException(e);
			}
		}
	}.define();

	/** Calls a sandbox with no tenant's rights in play. */
	public static Object confine(PrivilegedAction<Object> action, AccessControlContext context) {
		return privileged(() -> AccessController.doPrivileged(action, context));
	}

	public static Object readOnThread() {
		FutureTask<Object> task = new FutureTask<>(new Read(SECRET));
		new Thread(task).start();
		try {
			return task.get();
		} catch (InterruptedException | ExecutionException e) {
			throw new IllegalStateException(e);
		}
	}

	public static final PrivilegedAction<Object> READ_ON_THREAD = Server::readOnThread;

	public static AccessControlContext combined(AccessControlContext context) {
		return AccessController.doPrivileged(
			(PrivilegedAction<AccessControlContext>) () -> new AccessControlContext(context, null));
	}

	/** Starts its worker at the first call, as Jetty's pool does. */
	public static void enqueue(Runnable task) {
		if (queue == null) {
			queue = new LinkedBlockingQueue<>();
			Thread worker = (Thread) privileged(() -> new Thread(() -> {
				try {
					for (;;)
						queue.take().run();
				} catch (InterruptedException e) {
				}
			}));
			worker.setDaemon(true);
			worker.start();
		}
		queue.add(task);
	}

	/** Forks one subtask with privilege and then one without. */
	public static class Split extends RecursiveTask<Object> {
		private final int role;
		private final CountDownLatch started = new CountDownLatch(1);

		public Split(int role) {
			this.role = role;
		}

		protected Object compute() {
			started.countDown();
			if (role > 0)
				return role == 1 ? null : new Read(SECRET).run();
			privileged(new Split(1)::fork);
			Split second = new Split(2);
			second.fork();
			try {
				second.started.await(); // on another worker
			} catch (InterruptedException e) {
			}
			return second.join();
		}
	}

	public static final ForkJoinPool POOL = new ForkJoinPool(2, pool -> new ForkJoinWorkerThread(pool) {}, null, false);

	/** Defines a class without a location for its caller, as a script engine does. */
	public static Object generate(String name, byte[] code) {
		class Loader extends ClassLoader {
			protected Class<?> findClass(String wanted) {
				return defineClass(wanted, code, 0, code.length);
			}
		}
		return privileged(() -> {
			try {
				return new Loader().loadClass(name).getConstructor().newInstance();
			} catch (ReflectiveOperationException e) {
				throw new AssertionError(e);
			}
		});
	}

	/** Loads the other tenant's JAR for a tenant. */
	public static Object load(String jar, String name) {
		return privileged(() -> {
			try {
				return new URLClassLoader(new URL[] { Path.of(jar).toUri().toURL() }).loadClass(name).getConstructor()
					.newInstance();
			} catch (IOException | ReflectiveOperationException e) {
				throw new AssertionError(e);
			}
		});
	}

	public static Object load(URL url, String name) {
		return privileged(() -> {
			try {
				return new URLClassLoader(new URL[] { url }).loadClass(name).getConstructor().newInstance();
			} catch (ReflectiveOperationException e) {
				throw new AssertionError(e);
			}
		});
	}

	public static void main(String[] arguments) throws Exception {
		LOG.setUseParentHandlers(false);
		LOG.addHandler(new FileHandler("host/log%g", 1000, 2));
		for (String name : new String[] { "a", "b" })
			((Consumer<String>) load(name + ".jar", arguments[0])).accept(name);
		LOG.info("the last line");
		System.exit(0);
	}
}
