// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.net.*;
import java.nio.channels.*;
import java.nio.file.*;
import java.nio.file.attribute.*;
import java.util.concurrent.*;

/** Prints which operations are refused. Arguments: directories that each hold the files a to e. */
public class Operations {
	interface Action { void run() throws Exception; }

	static void attempt(String name, Action action) {
		String result = "passed";
		try {
			action.run();
		} catch (Throwable t) {
			for (; t != null; t = t.getCause())
				if (t instanceof SecurityException)
					result = "refused";
		}
		System.out.println(name + " " + result);
	}

	public static void main(String[] directories) {
		// The SecurityManager would refuse shutdown().
		ExecutorService pool = Executors.newSingleThreadExecutor(task -> {
			Thread thread = new Thread(task);
			thread.setDaemon(true);
			return thread;
		});
		for (String d : directories) {
			File file = new File(d, "a");
			Path path = file.toPath();
			attempt(d + " input", () -> new FileInputStream(file).close());
			attempt(d + " output", () -> new FileOutputStream(file).close());
			attempt(d + " random", () -> new RandomAccessFile(file, "rw").close());
			attempt(d + " exists", file::exists);
			attempt(d + " length", file::length);
			attempt(d + " can-write", file::canWrite);
			attempt(d + " touch", () -> file.setLastModified(0));
			attempt(d + " mkdir", new File(d, "m")::mkdir);
			attempt(d + " list", new File(d, "m")::list);
			attempt(d + " temporary", () -> File.createTempFile("tmp", null, new File(d)));
			attempt(d + " rename", () -> new File(d, "b").renameTo(new File(d, "b2")));
			attempt(d + " delete", new File(d, "c")::delete);
			attempt(d + " nio-read", () -> Files.readAllBytes(path));
			attempt(d + " nio-write", () -> Files.writeString(path, "x"));
			attempt(d + " nio-size", () -> Files.size(path));
			attempt(d + " nio-exists", () -> Files.exists(path));
			attempt(d + " nio-real", path::toRealPath);
			attempt(d + " nio-time", () -> Files.setLastModifiedTime(path, FileTime.fromMillis(0)));
			attempt(d + " nio-move", () -> Files.move(Path.of(d, "d"), Path.of(d, "d2")));
			attempt(d + " nio-delete", () -> Files.delete(Path.of(d, "e")));
			attempt(d + " nio-link", () -> Files.createSymbolicLink(Path.of(d, "l"), path));
			attempt(d + " nio-async", () -> AsynchronousFileChannel.open(path).close());
			attempt(d + " url", () -> file.toURI().toURL().openStream().close());
			attempt(d + " pool", () -> pool.submit(file::isFile).get());
			attempt(d + " execute", () -> new ProcessBuilder(file.getPath()).start());
			attempt(d + " load", () -> System.load(file.getPath()));
		}
		attempt("listen", () -> new ServerSocket(1, 1, InetAddress.getLoopbackAddress()).close());
		attempt("connect", () -> SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1)));
		attempt("library", () -> System.loadLibrary("absent"));
		attempt("unsafe", () -> Class.forName("sun.misc.Unsafe").getDeclaredField("theUnsafe").setAccessible(true));
	}
}
