// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.File;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import sun.net.www.ParseUtil;

/**
 * Tells the learner which parts of a recorded target will differ in the next run. jvm-broker/security/mask.c reads the
 * hints. The class has no initializer.
 */
final class DvmHints {
	private static final int LINKS_MAX = 1024;

	/** A socket has had the kernel choose its port. */
	static volatile boolean hasFreePort;
	private static String process;
	/** The links that a deployment may move, by their resolved target. Null before the start. */
	private static ConcurrentHashMap<String, String> links;

	private DvmHints() {}

	static void start() {
		process = DvmPaths.PROCESS.substring("/proc/".length());
		links = new ConcurrentHashMap<>();
		if (!DvmChannel.latest().learning)
			return;
		// The class loader resolves these links without the gate.
		for (String entry : System.getProperty("java.class.path", "").split(File.pathSeparator))
			DvmPaths.target(entry, true);
	}

	private static boolean isLearning() {
		return links != null && DvmChannel.latest().learning;
	}

	static void linkFollowed(String link, String target) {
		if (!isLearning() || links.size() >= LINKS_MAX)
			return;
		// The system's own links lead to devices, processes and the files of other packages.
		String[] system = { "/dev/", "/proc/", "/sys/", "/usr/bin/", "/usr/lib", "/usr/sbin/", "/usr/share/" };
		if (DvmJdkWork.startsWithAny(link, system) || DvmJdkWork.startsWithAny(target, system))
			return;
		boolean moves = link.endsWith("/current");
		for (int i = target.lastIndexOf('/'); i < target.length(); i++)
			moves |= Character.isDigit(target.charAt(i));
		if (moves)
			links.put(target, link);
	}

	/** Takes the encoded path of a code base. A Policy resolves its links at each start. */
	static String throughLink(String path) {
		if (!isLearning())
			return path;
		for (Map.Entry<String, String> link : links.entrySet()) {
			String target = ParseUtil.encodePath(link.getKey());
			if (path.equals(target) || path.startsWith(target + "/"))
				return ParseUtil.encodePath(link.getValue()) + path.substring(target.length());
		}
		return path;
	}

	private static void send(String hint) {
		DvmChannel.record("permitted", "", "", "", "learn", "", "", "varies: " + hint);
	}

	/** Takes a text of a record, and sends the hints that concern it. */
	static void recorded(String text) {
		if (!isLearning())
			return;
		if (text.contains(process))
			send("process " + process);
		if (hasFreePort && (text.startsWith("socket ") || text.startsWith("java.net.")))
			send("port");
		// A FilePermission names the link itself. For its target it would have to cover the whole parent directory.
		for (String target : links.keySet())
			if (DvmGate.active && text.contains(target))
				send("link " + target);
	}
}
