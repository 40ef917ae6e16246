// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;

/** A host with a shared library. Each input line names a plugin JAR, a way to read, and a file. */
public class Host {
	public static final ExecutorService POOL = Executors.newSingleThreadExecutor();

	/** The shared library: a task without any plugin code. */
	public static Callable<String> reader(String file) {
		return () -> Files.readString(Path.of(file));
	}

	public static String service(String file) throws Exception {
		return reader(file).call();
	}

	public static void main(String[] arguments) throws Exception {
		Map<String, ClassLoader> plugins = new HashMap<>();
		BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
		for (String line; (line = input.readLine()) != null;) {
			String[] words = line.split("\t");
			if (!plugins.containsKey(words[0]))
				plugins.put(words[0], new URLClassLoader(new URL[] { new File(words[0]).toURI().toURL() }));
			try {
				System.out.println(plugins.get(words[0]).loadClass("Guest").getMethod("read", String.class, String.class)
					.invoke(null, words[1], words[2]));
			} catch (Throwable t) {
				while (t.getCause() != null)
					t = t.getCause();
				System.out.println(t);
			}
		}
		POOL.shutdown();
	}
}
