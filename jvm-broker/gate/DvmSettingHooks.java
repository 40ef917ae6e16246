// SPDX-License-Identifier: GPL-2.0-or-later
package jdk.internal.misc;

import static jdk.internal.misc.DvmOperation.READ;
import static jdk.internal.misc.DvmOperation.WRITE;
import static jdk.internal.misc.DvmTarget.ENVIRONMENT;
import static jdk.internal.misc.DvmTarget.PROPERTY;
import static jdk.internal.misc.DvmTarget.TLS;

/** Hooks for system properties, the environment and the TLS defaults. A policy without a type for one checks none. */
public final class DvmSettingHooks {
	/** The name in an operation on all members of a class. */
	private static final String EVERY = "*";

	private DvmSettingHooks() {}

	private static void check(int kind, int operation, Object name) {
		if (!DvmGate.active || name == null)
			return;
		DvmThread thread = DvmThread.current();
		// The JDK classes that the gate uses read properties too.
		if (thread.busy || thread.checksSetting || DvmChannel.receiver == Thread.currentThread())
			return;
		try {
			thread.checksSetting = true;
			DvmPolicy policy = DvmChannel.policy(System.nanoTime());
			if (!policy.checks(kind))
				return;
			if (name.equals(EVERY))
				for (DvmTarget member : policy.members(kind, EVERY))
					check(policy, operation, member);
			check(policy, operation, new DvmTarget(kind, (String) name));
		} finally {
			thread.checksSetting = false;
		}
	}

	private static void check(DvmPolicy policy, int operation, DvmTarget target) {
		if ((policy.commonOperations(policy.typeOf(target)) & operation) == 0 && !DvmCaller.isJdk())
			DvmGate.checkStack(policy, operation, target);
	}

	public static void readProperty(Object name) {
		check(PROPERTY, READ, name);
	}

	public static void writeProperty(Object name) {
		check(PROPERTY, WRITE, name);
	}

	/** The caller gets or replaces the table itself. */
	public static void takeProperties() {
		readProperty(EVERY);
		writeProperty(EVERY);
	}

	public static void setLocale() {
		writeProperty("user.language");
	}

	public static void setTimeZone() {
		writeProperty("user.timezone");
	}

	public static void readVariable(Object name) {
		check(ENVIRONMENT, READ, name);
	}

	public static void readVariables() {
		readVariable(EVERY);
	}

	public static void setTlsContext() {
		check(TLS, WRITE, "context");
	}

	public static void setTlsFactory() {
		check(TLS, WRITE, "factory");
	}

	public static void setTlsVerifier() {
		check(TLS, WRITE, "verifier");
	}

	public static void insertProvider() {
		check(TLS, WRITE, "provider.insert");
	}

	public static void removeProvider() {
		check(TLS, WRITE, "provider.remove");
	}

	public static void setSecurityProperty(Object name) {
		if (name != null)
			check(TLS, WRITE, "property.".concat((String) name));
	}
}
