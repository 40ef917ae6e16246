// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package java.lang;

import jdk.internal.misc.DvmGate;

/** The gate's only exported class. It exists on a secured JDK only, so callers find it by reflection. */
public final class DvmDomain {
	private DvmDomain() {}

	/** Returns the current domain of the class, or null if it has none. A generated class has its creator's. */
	public static String nameOf(Class<?> type) {
		return DvmGate.domainName(type);
	}
}
