// SPDX-License-Identifier: GPL-2.0-or-later
import java.awt.*;
import java.io.*;
import java.lang.management.ManagementFactory;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.logging.*;
import javax.management.*;
import javax.management.remote.*;
import javax.security.auth.Subject;

/** Work that runs on another thread or for another party. This class has all rights, and Novice has few. */
@SuppressWarnings("removal")
public class Handover {
	/** The JDK refers to it weakly. */
	static java.awt.image.ImageObserver observer;

	/** A site's own Policy, which refuses the relative names of files. */
	public static class Closed extends Policy {
		@Override
		public boolean implies(ProtectionDomain domain, Permission permission) {
			return !(permission instanceof FilePermission) || new FilePermission("/-", "read").implies(permission);
		}
	}

	/** A site's own log handler. */
	public static class Journal extends FileHandler {
		public Journal() throws IOException {}
	}

	static class Posted extends AWTEvent implements ActiveEvent {
		Posted(Runnable task) { super(task, RESERVED_ID_MAX + 1); }

		public void dispatch() { ((Runnable) source).run(); }
	}

	static void show(String name, Callable<?> action) {
		System.out.println(name + "\t" + FirstUse.verdict(action));
	}

	/** The novice comes first, and so starts the shared thread. No frame of its own is in the task. */
	static void alternate(String name, Callable<?> action) {
		show(name + ": novice", () -> Novice.call(action));
		show(name + ": host", action);
		show(name + ": second novice", () -> Novice.call(action));
	}

	static void submit(String name, Executor executor) {
		alternate(name, () -> FirstUse.later(executor));
	}

	/** Runs the task in a subtask of a stream, on another thread. */
	static void stream(Runnable task) {
		Thread starter = Thread.currentThread();
		CyclicBarrier both = new CyclicBarrier(2);
		java.util.stream.IntStream.range(0, 2).parallel().forEach(index -> {
			FirstUse.verdict(both::await);
			if (Thread.currentThread() != starter)
				task.run();
		});
	}

	static void streams() {
		submit("a parallel stream", Handover::stream);
		show("a stream inside the host's: novice", () -> FirstUse.later(task -> stream(
			() -> FirstUse.verdict(() -> Novice.call(Executors.callable(() -> stream(task)))))));
	}

	static void tasks() throws Exception {
		ForkJoinPool common = ForkJoinPool.commonPool();
		submit("the common pool", common);
		submit("another pool", new ForkJoinPool(1));
		submit("runAsync", CompletableFuture::runAsync);
		submit("a delayed executor", CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, new ForkJoinPool(2)));
		submit("a subtask", task -> common.execute(() -> ForkJoinTask.adapt(task).fork()));
		submit("a thread of a task", task -> common.execute(() -> new Thread(task).start()));
		submit("an event", task -> Toolkit.getDefaultToolkit().getSystemEventQueue().postEvent(new Posted(task)));
		submit("a Swing timer", task -> new javax.swing.Timer(1, event -> task.run()).start());
		if (Runtime.version().feature() >= 21)
			submit("a virtual thread", (Executor) Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null));
		if (common instanceof ScheduledExecutorService scheduler) {
			submit("a repetition", task -> {
				Semaphore first = new Semaphore(1);
				scheduler.scheduleAtFixedRate(() -> {
					if (!first.tryAcquire())
						task.run();
				}, 1, 20, TimeUnit.MILLISECONDS);
			});
		}
		WatchService watcher = Novice.call(FileSystems.getDefault()::newWatchService);
		alternate("a watch", () -> Path.of("..").register(watcher, StandardWatchEventKinds.ENTRY_CREATE).isValid());
		ForkJoinPool blocked = new ForkJoinPool(1);
		Semaphore started = new Semaphore(0);
		blocked.execute(() -> {
			started.release();
			new Semaphore(0).acquireUninterruptibly();
		});
		started.acquire();
		Callable<Boolean> read = new File("secret")::exists;
		show("a task that the host helps with: novice", Novice.call(() -> blocked.submit(read))::invoke);
		ForkJoinTask<Boolean> used = blocked.submit(read);
		used.invoke();
		used.reinitialize();
		show("the host's task again: novice", () -> Novice.call(used::invoke));
	}

	static void stages() throws Exception {
		CompletableFuture<File> start = new CompletableFuture<>();
		ForkJoinPool pool = new ForkJoinPool(2);
		CompletableFuture<Boolean> stage = Novice.call(() -> start.thenApplyAsync(File::exists, pool));
		start.complete(new File("secret"));
		show("a stage that the host completes: novice", stage::get);
	}

	static void images() throws Exception {
		javax.imageio.ImageIO.write(FirstUse.image(), "png", new File("image"));
		alternate("an image", () -> {
			CompletableFuture<Boolean> loaded = new CompletableFuture<>();
			Toolkit toolkit = Toolkit.getDefaultToolkit();
			// The fetcher prints a refusal, and notifies no observer.
			System.setErr(new PrintStream(OutputStream.nullOutputStream()) {
				@Override
				public void println(Object line) {
					if (Thread.currentThread().getName().startsWith("Image") && line instanceof SecurityException refused)
						loaded.completeExceptionally(refused);
				}
			});
			observer = (image, flags, x, y, w, h) -> !loaded.complete(true);
			toolkit.prepareImage(toolkit.createImage("image"), -1, -1, observer);
			return loaded.get();
		});
	}

	/** The user loses the permission for the first of two MBeans, after it has begun to listen to both. */
	static void emission(MBeanServer platform, MBeanServerConnection client) throws Exception {
		BlockingQueue<String> received = new LinkedBlockingQueue<>();
		Map<String, NotificationBroadcasterSupport> sources = new TreeMap<>();
		for (String key : new String[] { "first", "second" }) {
			ObjectName name = new ObjectName("news:name=" + key);
			sources.put(key, new javax.management.timer.Timer());
			platform.registerMBean(sources.get(key), name);
			client.addNotificationListener(name, (notification, handback) -> received.add(key), null, null);
		}
		Files.writeString(Path.of(".java.policy"), "");
		Policy.getPolicy().refresh();
		sources.values().forEach(source -> source.sendNotification(new Notification("news", "test", 1)));
		show("the first notification", received::take);
	}

	static void management() throws Exception {
		MBeanServer platform = ManagementFactory.getPlatformMBeanServer();
		JMXAuthenticator login = user -> new Subject(true, Set.of(new JMXPrincipal((String) user)), Set.of(), Set.of());
		java.rmi.server.RMIServerSocketFactory sockets = port -> new ServerSocket(port, 9, InetAddress.getLoopbackAddress());
		JMXConnectorServer server = JMXConnectorServerFactory.newJMXConnectorServer(new JMXServiceURL("service:jmx:rmi://127.0.0.1"),
			Map.of(JMXConnectorServer.AUTHENTICATOR, login, "jmx.remote.rmi.server.socket.factory", sockets,
				"jmx.remote.x.check.notification.emission", "true"), platform);
		server.start();
		ObjectName runtime = new ObjectName("java.lang:type=Runtime"), memory = new ObjectName("java.lang:type=Memory");
		for (String user : new String[] { "guest", "monitor", "admin" }) {
			MBeanServerConnection client = JMXConnectorFactory.connect(server.getAddress(), Map.of(JMXConnector.CREDENTIALS, user))
				.getMBeanServerConnection();
			NotificationListener listener = (notification, handback) -> {};
			show(user + " reads", () -> client.getAttribute(runtime, "Uptime") != null);
			show(user + " reads several", () -> client.getAttributes(memory, new String[] { "Verbose", "HeapMemoryUsage" }).size());
			show(user + " reads properties", () -> client.getAttribute(runtime, "SystemProperties") != null);
			show(user + " invokes", () -> client.invoke(memory, "gc", null, null));
			show(user + " lists", () -> Math.min(3, client.queryNames(null, null).size()));
			show(user + " names no attribute", () -> client.getAttribute(runtime, "Absent"));
			show(user + " listens", () -> {
				client.addNotificationListener(memory, listener, null, null);
				return true;
			});
			show(user + " stops listening", () -> {
				client.removeNotificationListener(memory, listener);
				return true;
			});
		}
		emission(platform, JMXConnectorFactory.connect(server.getAddress(), Map.of(JMXConnector.CREDENTIALS, "monitor"))
			.getMBeanServerConnection());
		for (String chosen : new String[] { "shop:a=b", "other:a=b" })
			show("a wrapped MBean as " + chosen, () -> Novice.call(() -> platform.registerMBean(new StandardMBean(new Thread(), Runnable.class) {
				@Override
				public ObjectName preRegister(MBeanServer server, ObjectName given) throws Exception {
					return new ObjectName(chosen);
				}
			}, new ObjectName("shop:a=c"))));
	}

	static void archives() {
		for (String name : new String[] { "spool/a.zip", "novice.jar" })
			show(name, () -> Novice.call(() -> {
				try (var archive = FileSystems.newFileSystem(Path.of(name), Map.of("create", "true"))) {
					return Files.writeString(archive.getPath("a"), "x");
				}
			}));
	}

	/** The novice chooses the log file in one of three ways. */
	static void configuration() throws Exception {
		String property = "java.util.logging.config.file";
		show("handlers", () -> Novice.call(() -> {
			switch (System.getProperty("way")) {
			case "property" -> System.setProperty(property, "spool/logging");
			case "table" -> System.getProperties().put(property, "spool/logging");
			default -> LogManager.getLogManager().readConfiguration(new FileInputStream("spool/logging"));
			}
			return Logger.getLogger("").getHandlers().length;
		}));
	}

	static void handlers() {
		show("handlers", () -> Novice.call(() -> Logger.getLogger("").getHandlers().length));
	}

	static void read() {
		alternate("read", new File("secret")::exists);
	}

	/** Each run has other names and ports. */
	static void varying() {
		InetAddress loopback = InetAddress.getLoopbackAddress();
		show("a temporary file", () -> Files.deleteIfExists(Files.createTempFile(Path.of("spool"), "upload", "")));
		show("the process", () -> new File("run/app" + ProcessHandle.current().pid() + "x.lock").createNewFile());
		show("a release", () -> Files.readString(Path.of("current/settings")).isEmpty());
		show("its own port", () -> {
			try (DatagramSocket socket = new DatagramSocket(0, loopback)) {
				socket.setSoTimeout(60_000);
				socket.send(new DatagramPacket(new byte[1], 1, loopback, socket.getLocalPort()));
				socket.receive(new DatagramPacket(new byte[1], 1));
				return true;
			}
		});
	}

	static void run(Class<?> program, String[] names) {
		try {
			for (String name : names)
				program.getDeclaredMethod(name).invoke(null);
		} catch (ReflectiveOperationException e) {
			e.printStackTrace();
			System.exit(1);
		}
		System.exit(0);
	}

	public static void main(String[] names) {
		run(Handover.class, names);
	}
}
