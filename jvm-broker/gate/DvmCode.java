// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.net.URL;
import java.security.Permission;
import java.util.HashMap;
import sun.net.www.ParseUtil;

/** A JAR or class directory. Contexts hold these rather than domains, so that a new policy applies to them too. */
final class DvmCode {
	/** Stands for a thread on which only JDK code runs and which no application code created. */
	static final DvmCode JDK = new DvmCode("jdk", null, new String[0], null);
	/** Stands for the classes that a loader defines without a location. */
	static final DvmCode MEMORY = new DvmCode("memory:", null, new String[0], null);
	/** Stands for all sandboxes among the loaded code. */
	private static final DvmCode SANDBOX = new DvmCode("sandbox", null, new String[0], new Permission[0]);

	private static final String[] WRAPPERS = { "jar:", "war:", "nested:", "file:" };
	private static final String[] ENTRY_SEPARATORS = { "!/", "/!", "*/" };
	private static final HashMap<String, DvmCode> known = new HashMap<>();
	private static volatile DvmContext loaded = DvmContext.EMPTY;

	/** The digest is that of the innermost JAR, or null. */
	final String location, sha256;
	final DvmTarget target;
	/** The JAR, outermost archive or directory; null if it is remote. */
	final String file;
	/** Null, except for a sandbox: a ProtectionDomain of no class, which has these rights and none from the policy. */
	final Permission[] permissions;

	private DvmCode(String location, String file, String[] digests, Permission[] permissions) {
		this.permissions = permissions;
		this.location = location;
		this.file = file;
		sha256 = digests.length == 0 ? null : digests[digests.length - 1];
		target = new DvmTarget(DvmTarget.CODE, location, sha256);
		target.digests = digests;
	}

	/** All code from which a class has been defined. */
	static DvmContext loaded() {
		return loaded;
	}

	/** Returns the resolved file of a URL and the entry inside it ("" or "!/name"), or null if it is not local. */
	static String[] split(URL url) {
		String text = url.getProtocol() + ":" + url.getPath(), entry = "";
		for (String wrapper : WRAPPERS)
			if (text.startsWith(wrapper))
				text = text.substring(wrapper.length());
		if (!text.startsWith("/") && !url.getProtocol().equals("file"))
			return null;
		int end = text.length();
		for (String separator : ENTRY_SEPARATORS) {
			int at = url.getProtocol().equals("file") ? -1 : text.indexOf(separator);
			if (at >= 0 && at < end)
				end = at;
		}
		if (end < text.length())
			entry = "!/" + text.substring(end + 2);
		while (entry.endsWith("/") || entry.endsWith("!"))
			entry = entry.substring(0, entry.length() - 1);
		String file = DvmPaths.target(decode(text.substring(0, end)), true).path();
		return file == null ? null : new String[] { file, decode(entry) };
	}

	static String decode(String path) {
		try {
			return ParseUtil.decode(path);
		} catch (IllegalArgumentException | IndexOutOfBoundsException e) {
			return path;
		}
	}

	static DvmCode of(URL url) {
		String[] parts = split(url);
		String authority = url.getHost() == null || url.getHost().isEmpty() ? ""
			: "//" + url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort());
		String file = parts == null ? null : parts[0];
		String location = parts == null ? url.getProtocol() + ":" + authority + url.getPath() : file + parts[1];
		// A JAR that is replaced under its name is other code, with another digest.
		String key = file == null ? location : location + "\0" + DvmPaths.version(file);
		synchronized (known) {
			DvmCode code = known.get(key);
			if (code == null) {
				code = new DvmCode(location, file, DvmChannel.announce(location, file), null);
				loaded = loaded.with(code);
				known.put(key, code);
			}
			return code;
		}
	}

	static DvmCode memory() {
		synchronized (known) {
			loaded = loaded.with(MEMORY);
		}
		return MEMORY;
	}

	static DvmCode sandbox(Permission[] permissions) {
		synchronized (known) {
			loaded = loaded.with(SANDBOX); // no right is common to all code any more
		}
		return new DvmCode(SANDBOX.location, null, SANDBOX.target.digests, permissions);
	}

	/** Whether the path is this code's own file, or lies in its directory. */
	boolean contains(String path) {
		return file != null && path != null && path.startsWith(file)
			&& (path.length() == file.length() || path.charAt(file.length()) == '/');
	}
}
