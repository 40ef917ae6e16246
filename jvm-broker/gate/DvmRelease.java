// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FileInputStream;
import java.io.IOException;
import sun.nio.cs.UTF_8;

/** Compares this JDK with the stock JDK that it was copied from, as jvm-broker/wire/release.c does for dvm-run. */
final class DvmRelease {
	private DvmRelease() {}

	/** The text is empty if the JDK is absent, as the source is in a container. */
	private static String read(String jdk) {
		try (FileInputStream input = new FileInputStream(jdk + "/release")) {
			return "\n" + new String(input.readAllBytes(), UTF_8.INSTANCE);
		} catch (IOException absent) {
			return "";
		}
	}

	/** The value of the line KEY="value", or an empty text. */
	private static String value(String release, String key) {
		String head = "\n" + key + "=\"";
		int start = release.lastIndexOf(head), end = release.indexOf('"', start + head.length());
		return start < 0 || end < 0 ? "" : release.substring(start + head.length(), end);
	}

	static void warnIfOutdated() {
		String home = System.getProperty("java.home"), own = read(home), source = value(own, "DVM_SOURCE");
		String stock = source.isEmpty() ? "" : read(source);
		for (String key : new String[] { "JAVA_RUNTIME_VERSION", "JAVA_VERSION" }) {
			String current = value(stock, key);
			if (current.isEmpty() || current.equals(value(own, key)))
				continue;
			System.err.println("warning: " + home + " is a copy of Java " + System.getProperty("java.runtime.version")
				+ ", but its source is now " + current + "; run: dvmctl jdk secure " + source + " " + home);
			return;
		}
	}
}
