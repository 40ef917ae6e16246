// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.concurrent.ConcurrentHashMap;
import sun.nio.cs.UTF_8;
import sun.nio.fs.DefaultFileSystemProvider;

/**
 * Resolves symbolic links as the kernel will, also dangling ones. It works on Path objects, which keep bytes that the
 * locale cannot decode. Paths found to have no links are remembered briefly, which saves one lstat() per component.
 */
final class DvmPaths {
	private static final long CACHE_NANOS = 100_000_000, UNCACHED_NANOS = 1_000_000_000;
	private static final int CACHE_MAX = 4096, LINKS_MAX = 40, PATH_MAX = 4096;

	private static final FileSystem FILES = DefaultFileSystemProvider.theFileSystem();
	private static final Path ROOT = FILES.getPath("/");
	private static final String HOME = System.getProperty("java.home") + "/";
	private static final String ENCODING = System.getProperty("sun.jnu.encoding");
	private static final String SEARCH_PATH = System.getenv("PATH");
	/** java.io is relative to this directory, and java.nio to user.dir. */
	private static final Path WORKING = readLink(FILES.getPath("/proc/self/cwd"), FILES.getPath("").toAbsolutePath());
	static final String PROCESS = "/proc/" + readLink(FILES.getPath("/proc/self"), FILES.getPath("self"));

	private static final ConcurrentHashMap<Object, Entry> cache = new ConcurrentHashMap<>(); // by String or Path
	private static volatile long uncachedUntil = System.nanoTime();

	private static final class Entry {
		final Path path;
		final DvmTarget target;
		final long time;

		Entry(Path path, long time) {
			String text = path.toString();
			if (text.startsWith(PROCESS) && (text.length() == PROCESS.length() || text.charAt(PROCESS.length()) == '/'))
				text = "/proc/self" + text.substring(PROCESS.length());
			this.path = path;
			this.time = time;
			target = new DvmTarget(DvmTarget.FILE, text);
		}
	}

	private final long now;
	private int links;
	private boolean tooLong;

	private DvmPaths(long now) {
		this.now = now;
	}

	static boolean isDefault(Object path) {
		return path != null && path.getClass() == ROOT.getClass();
	}

	/** Whether the name lies in the JDK, wherever its links lead. JMX keeps passwords in conf/management. */
	static boolean isJdkFile(Object name) {
		String text = name.toString();
		return text.startsWith(HOME) && !text.contains("/..") && text.indexOf("/management/", HOME.length() - 1) < 0;
	}

	/** Called before this JVM may create or move a link. */
	static void suspendCache() {
		uncachedUntil = System.nanoTime() + UNCACHED_NANOS;
	}

	private static Path readLink(Path link, Path fallback) {
		try {
			return Files.readSymbolicLink(link);
		} catch (IOException e) {
			return fallback;
		}
	}

	/** Converts a name as the natives of java.io do: they stop at NUL and write '?' for unmappable characters. */
	static Path parse(String name) {
		try {
			return FILES.getPath(name);
		} catch (InvalidPathException e) {
			Charset charset = Charset.forName(ENCODING);
			String head = name.indexOf(0) < 0 ? name : name.substring(0, name.indexOf(0));
			return FILES.getPath(new String(head.getBytes(charset), charset));
		}
	}

	/** Only a URI turns bytes into a Path. Repeated and trailing slashes are dropped. */
	private static Path parse(byte[] name) {
		StringBuilder uri = new StringBuilder("file:///");
		for (byte b : name)
			if (b != '/')
				uri.append('%').append(Character.forDigit(b >> 4 & 15, 16)).append(Character.forDigit(b & 15, 16));
			else if (uri.charAt(uri.length() - 1) != '/')
				uri.append('/');
		Path path = FILES.provider().getPath(URI.create(uri.toString()));
		if (name.length > 0 && name[0] == '/')
			return path;
		return path.getNameCount() == 0 ? FILES.getPath(".") : path.subpath(0, path.getNameCount());
	}

	/** The file that openat() finds. The name is a byte[], a Path, or null for the descriptor's own file. */
	static Path at(int descriptor, Object name) {
		Path base = descriptor < 0 ? FILES.getPath("").toAbsolutePath() : FILES.getPath("/proc/self/fd/" + descriptor);
		// A SecurityManager follows no link.
		if (descriptor >= 0 && DvmManager.checking != null)
			base = FILES.getPath(target(base, true).path());
		return name == null ? base : base.resolve(name instanceof byte[] bytes ? parse(bytes) : (Path) name);
	}

	/** The file that execvp() runs after a change to the directory, which may be null. */
	static Path program(String name, String directory) {
		Path base = directory == null ? WORKING : WORKING.resolve(parse(directory)), program = parse(name);
		DvmThread thread = DvmThread.current();
		thread.busy = true;
		try {
			for (String entry : (SEARCH_PATH == null ? ":/bin:/usr/bin" : SEARCH_PATH).split(":", -1)) {
				Path candidate = base.resolve(parse(entry)).resolve(program);
				if (name.indexOf('/') < 0 && Files.isRegularFile(candidate) && Files.isExecutable(candidate))
					return candidate;
			}
			return base.resolve(program);
		} finally {
			thread.busy = false;
		}
	}

	/** The name may be null. */
	static boolean isDirectory(String name) {
		DvmThread thread = DvmThread.current();
		thread.busy = true;
		try {
			return name != null && Files.isDirectory(parse(name));
		} finally {
			thread.busy = false;
		}
	}

	/** A text that changes when the regular file is replaced. */
	static String version(String file) {
		DvmThread thread = DvmThread.current();
		thread.busy = true;
		try {
			BasicFileAttributes attributes = Files.readAttributes(parse(file), BasicFileAttributes.class);
			return !attributes.isRegularFile() ? "" : attributes.fileKey() + " " + attributes.size() + " "
				+ attributes.lastModifiedTime().toMillis();
		} catch (IOException e) {
			return "";
		} finally {
			thread.busy = false;
		}
	}

	static DvmTarget target(Object name, boolean follow) {
		return target(name, follow, System.nanoTime());
	}

	/** Takes a String of java.io or a Path. With follow false, a link in the last component is the file itself. */
	static DvmTarget target(Object name, boolean follow, long now) {
		Entry entry = lookUp(name, now);
		if (entry != null)
			return entry.target;
		DvmThread thread = DvmThread.current();
		DvmPaths resolver = new DvmPaths(now);
		thread.busy = true;
		try {
			entry = resolver.resolve(name instanceof String text ? WORKING.resolve(parse(text))
				: trim((Path) name).toAbsolutePath(), follow);
		} finally {
			thread.busy = false;
		}
		if (resolver.tooLong)
			return new DvmTarget(DvmTarget.FILE, (String) null);
		if (follow)
			resolver.remember(name, entry);
		return entry.target;
	}

	private static Entry lookUp(Object name, long now) {
		Entry entry = cache.get(name);
		return entry != null && now - entry.time < CACHE_NANOS && now - uncachedUntil >= 0 ? entry : null;
	}

	private void remember(Object name, Entry entry) {
		if (links > 0 || tooLong || now - uncachedUntil < 0)
			return;
		if (cache.size() >= CACHE_MAX)
			cache.clear();
		cache.put(name, entry);
	}

	private Entry resolve(Path absolute, boolean follow) {
		// Find the longest known prefix without recursion: a path may have thousands of components.
		int count = absolute.getNameCount(), known = count;
		Entry entry = null;
		for (Path prefix = absolute; known > 0 && (entry = lookUp(prefix, now)) == null; known--)
			prefix = prefix.getParent();
		if (entry == null)
			entry = new Entry(ROOT, now);
		for (int i = known; i < count && !tooLong; i++)
			entry = step(entry, absolute.getName(i), follow || i < count - 1, i < count - 1);
		return entry;
	}

	private Entry step(Entry directory, Path name, boolean follow, boolean isPrefix) {
		if (name.toString().equals(".") || name.toString().equals("..")) {
			Path parent = directory.path.getParent();
			return name.toString().equals(".") || parent == null ? directory : new Entry(parent, directory.time);
		}
		Path path = directory.path.resolve(name);
		String text = path.toString();
		// lstat() fails on such a path, while the kernel would still follow links to it.
		tooLong |= text.length() * 3 >= PATH_MAX && text.getBytes(UTF_8.INSTANCE).length >= PATH_MAX;
		Path link = follow && Files.isSymbolicLink(path) ? readLink(path, null) : null;
		if (link != null && links++ < LINKS_MAX) {
			Entry target = resolve(directory.path.resolve(trim(link)), true);
			DvmHints.linkFollowed(text, target.target.path());
			return target;
		}
		Entry entry = new Entry(path, directory.time);
		if (isPrefix)
			remember(path, entry);
		return entry;
	}

	/** The content of a link is not normalized: "a//b/" must give the components a and b. */
	private static Path trim(Path link) {
		String text = link.toString();
		return text.contains("//") || text.endsWith("/") ? parse((byte[]) DvmFields.get(link, "path")) : link;
	}
}
