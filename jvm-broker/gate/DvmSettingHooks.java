// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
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
		if ((policy.commonOperations(policy.typeOf(target)) & operation) != 0)
			return;
		Class<?> caller = DvmCaller.find();
		// The operator reads settings over JMX, by reflection and with no application code.
		if (caller != null && (caller != DvmCaller.UNKNOWN || !DvmStack.captureAll().isEmpty()))
			DvmGate.checkStack(policy, operation, target);
	}

	public static void readProperty(String name) {
		check(PROPERTY, READ, name);
		if (DvmManager.checking != null)
			DvmChecks.checkProperty(name);
	}

	/** Font.getFont() treats a property that it may not read as absent. */
	public static String readFontProperty(String name) {
		try {
			readProperty(name);
			return name;
		} catch (SecurityException refused) {
			return "dvm.absent";
		}
	}

	public static void writeProperty(String name) {
		check(PROPERTY, WRITE, name);
		if (name != null && !name.isEmpty())
			DvmChecks.checkSuffixed("java.util.PropertyPermission  write", name);
	}

	/** The caller gets or replaces the table itself. */
	public static void takeProperties() {
		check(PROPERTY, READ, EVERY);
		check(PROPERTY, WRITE, EVERY);
		DvmChecks.checkProperties();
	}

	public static void setLocale() {
		writeProperty("user.language");
	}

	public static void setTimeZone() {
		writeProperty("user.timezone");
	}

	public static void readVariable(Object name) {
		check(ENVIRONMENT, READ, name);
		DvmChecks.checkSuffixed("java.lang.RuntimePermission getenv.", name);
	}

	public static void readVariables() {
		readVariable(EVERY);
	}

	public static void setTlsContext() {
		check(TLS, WRITE, "context");
		DvmChecks.check("javax.net.ssl.SSLPermission setDefaultSSLContext");
	}

	public static void setTlsFactory() {
		check(TLS, WRITE, "factory");
		DvmChecks.checkFactory();
	}

	public static void setTlsVerifier() {
		check(TLS, WRITE, "verifier");
		DvmChecks.check("javax.net.ssl.SSLPermission setHostnameVerifier");
	}

	public static void insertProvider(Object provider) {
		check(TLS, WRITE, "provider.insert");
		DvmChecks.checkInsertProvider(provider);
	}

	public static void removeProvider(Object name) {
		check(TLS, WRITE, "provider.remove");
		DvmChecks.checkSecurity("removeProvider.", name);
	}

	public static void setSecurityProperty(Object name) {
		if (name == null)
			return;
		check(TLS, WRITE, "property.".concat((String) name));
		DvmChecks.checkSecurity("setProperty.", name);
	}
}
