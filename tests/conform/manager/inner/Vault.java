// SPDX-License-Identifier: GPL-2.0-or-later
package inner;

import java.io.Serializable;
import java.util.function.Supplier;

/** Packages.java restricts this package. */
public class Vault implements Serializable, Supplier<String> {
	public static String code = "1234";
	public volatile int visits;

	public static class Door {}

	/** Packages.java loads it without running the initializer. */
	public static class Alarm {
		static { Thread.currentThread().setName("alarmed"); }
	}

	public static String open() { return code; }

	public String get() { return code; }

	public String getCode() { return code; }
}
