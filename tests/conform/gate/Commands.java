// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.lang.invoke.*;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import java.util.function.*;
import javax.net.ssl.*;

/** Runs the commands of its arguments, or else of its input, and prints "done", a result or the failure for each. */
@SuppressWarnings("removal")
public class Commands {
	static final int TASKS = 20_000, TASKS_PER_READ = 200;
	static final CountDownLatch RELEASE = new CountDownLatch(1);
	static final List<Batch> BATCHES = new ArrayList<>();

	/** Tasks without a frame of their submitter. They wait for RELEASE, and some of them then read a file. */
	static class Batch {
		final ExecutorService executor;
		final AtomicInteger refused = new AtomicInteger();
		final CountDownLatch left;

		Batch(String kind, int count, String file) throws Exception {
			executor = switch (kind) {
			case "executor" -> Executors.newFixedThreadPool(2);
			case "forkjoin" -> new ForkJoinPool(2);
			case "scheduled" -> Executors.newScheduledThreadPool(2);
			default -> (ExecutorService) Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
			};
			left = new CountDownLatch(count / TASKS_PER_READ);
			for (int i = 1; i <= count; i++)
				executor.execute(i % TASKS_PER_READ == 0 ? () -> read(file) : () -> {});
		}

		void read(String file) {
			try {
				RELEASE.await();
				new FileInputStream(file).close();
			} catch (SecurityException e) {
				refused.incrementAndGet();
			} catch (IOException | InterruptedException e) {
				e.printStackTrace();
			}
			left.countDown();
		}
	}

	static String release() throws Exception {
		StringJoiner refusals = new StringJoiner(" ");
		RELEASE.countDown();
		for (Batch batch : BATCHES) {
			batch.left.await();
			batch.executor.shutdown();
			refusals.add(batch.refused.toString());
		}
		return refusals.toString();
	}

	static Process start(String[] words) throws IOException {
		ProcessBuilder builder = new ProcessBuilder(Arrays.copyOfRange(words, 1, words.length));
		builder.environment().clear();
		return builder.redirectErrorStream(true).start();
	}

	static Process child;

	static String ask(String[] words) throws IOException {
		child.outputWriter().append(String.join("\t", Arrays.copyOfRange(words, 1, words.length)) + "\n").flush();
		return child.inputReader().readLine();
	}

	static Object run(String... w) throws Throwable {
		MethodType lookUp = MethodType.methodType(String.class, String.class);
		String[] rest = Arrays.copyOfRange(w, 1, w.length);
		switch (w[0]) {
		case "read" -> new FileInputStream(w[1]).close();
		case "write" -> new FileOutputStream(w[1]).close();
		case "delete" -> Files.delete(Path.of(w[1]));
		case "connect" -> new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(w[1])).close();
		case "listen" -> new ServerSocket(Integer.parseInt(w[1]), 1, InetAddress.getLoopbackAddress()).close();
		case "submit" -> BATCHES.add(new Batch(w[1], w[2].equals("few") ? TASKS_PER_READ : TASKS, w[3]));
		case "start" -> child = start(w);
		case "get" -> System.getProperty(w[1]);
		case "get or default" -> System.getProperty(w[1], "");
		case "getInteger" -> Integer.getInteger(w[1]);
		case "getLong" -> Long.getLong(w[1], 1);
		case "getBoolean" -> Boolean.getBoolean(w[1]);
		case "get by reflection" -> System.class.getMethod("getProperty", String.class).invoke(null, w[1]);
		case "get by handle" -> MethodHandles.lookup().findStatic(System.class, "getProperty", lookUp).invokeWithArguments(w[1]);
		case "get by reference" -> Optional.of(w[1]).map(System::getProperty);
		case "get on a thread" -> CompletableFuture.completedFuture(w[1]).thenApplyAsync(System::getProperty).get();
		case "get limited" -> AccessController.doPrivileged((PrivilegedAction<String>) () -> System.getProperty(w[1]), null,
			new PropertyPermission(w[2], "read"));
		case "set" -> System.setProperty(w[1], "x");
		case "clear" -> System.clearProperty(w[1]);
		case "properties" -> System.getProperties();
		case "setProperties" -> System.setProperties(null);
		case "managed properties" -> java.lang.management.ManagementFactory.getRuntimeMXBean().getSystemProperties();
		case "locale" -> Locale.setDefault(Locale.ROOT);
		case "zone" -> TimeZone.setDefault(null);
		case "getenv" -> System.getenv(w[1]);
		case "environment" -> System.getenv();
		case "builder" -> new ProcessBuilder().environment();
		case "context" -> SSLContext.setDefault(SSLContext.getDefault());
		case "factory" -> HttpsURLConnection.setDefaultSSLSocketFactory(HttpsURLConnection.getDefaultSSLSocketFactory());
		case "verifier" -> HttpsURLConnection.setDefaultHostnameVerifier(HttpsURLConnection.getDefaultHostnameVerifier());
		case "provider.insert" -> Security.addProvider(new Provider("own", "1", "") {});
		case "provider.remove" -> Security.removeProvider("own");
		case "property.own" -> Security.setProperty("own", "x");
		default -> {
			return switch (w[0]) {
			case "plugin" -> ((Function<Callable<Object>, Object>) plugin()).apply(() -> attempt(rest));
			case "release" -> release();
			case "pid" -> ProcessHandle.current().pid();
			case "ask" -> ask(w);
			case "exec" -> new String(start(w).getInputStream().readAllBytes()).strip().replace('\n', '|');
			default -> throw new AssertionError(w[0]);
			};
		}
		}
		return "done";
	}

	@SuppressWarnings("unchecked")
	static Function<Callable<Object>, Object> plugin() throws Exception {
		return (Function<Callable<Object>, Object>) Class.forName("Plugin").getConstructor().newInstance();
	}

	static Object attempt(String... words) {
		try {
			return run(words);
		} catch (Throwable t) {
			while (!(t instanceof SecurityException) && t.getCause() != null)
				t = t.getCause();
			return t instanceof SecurityException ? "refused: " + t.getMessage() : t;
		}
	}

	public static void main(String[] arguments) throws Exception {
		if (arguments.length > 0) {
			System.out.println(attempt(arguments));
			return;
		}
		BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
		for (String line; (line = input.readLine()) != null;)
			System.out.println(attempt(line.split("\t")));
	}
}
