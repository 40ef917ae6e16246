// SPDX-License-Identifier: GPL-2.0-or-later
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.util.Set;
import java.util.function.Consumer;

/** Tells the settings that the JDK uses for itself, which it does everywhere, from those that other code asks for. */
final class DvmCaller implements Consumer<StackFrame> {
	/** The methods with a hook of DvmSettingHooks, and those that pass their caller's request on to one. */
	private static final Set<String> RELAYS = Set.of("java.awt.Color#getColor", "java.awt.Font#getFont",
		"java.lang.Boolean#getBoolean", "java.lang.Integer#getInteger", "java.lang.Long#getLong",
		"java.lang.ProcessBuilder#environment", "java.lang.System#clearProperty", "java.lang.System#getProperties",
		"java.lang.System#getProperty", "java.lang.System#getenv", "java.lang.System#setProperties",
		"java.lang.System#setProperty", "java.security.Security#addProvider", "java.security.Security#insertProviderAt",
		"java.security.Security#removeProvider", "java.security.Security#setProperty", "java.util.Locale#setDefault",
		"java.util.TimeZone#setDefault", "javax.net.ssl.HttpsURLConnection#setDefaultHostnameVerifier",
		"javax.net.ssl.HttpsURLConnection#setDefaultSSLSocketFactory", "javax.net.ssl.SSLContext#setDefault",
		"sun.management.RuntimeImpl#getSystemProperties");
	/** StackWalker.forEach() has no other way to stop, and walk() would need lambdas. */
	private static final Found FOUND = new Found();

	private StackFrame caller;

	@SuppressWarnings("serial")
	private static final class Found extends RuntimeException {
		Found() {
			super(null, null, false, false);
		}
	}

	private DvmCaller() {}

	@Override
	public void accept(StackFrame frame) {
		Class<?> type = frame.getDeclaringClass();
		if (DvmLabel.isSystem(type)) {
			if (type.getName().startsWith("jdk.internal.misc.Dvm"))
				return;
			if (RELAYS.contains(type.getName() + "#" + frame.getMethodName()))
				return;
		}
		caller = frame;
		throw FOUND;
	}

	/** Whether the JDK makes the running request for itself, or for the operator, as over JMX. */
	static boolean isJdk() {
		DvmCaller search = new DvmCaller();
		try {
			DvmStack.METHODS.forEach(search);
		} catch (Found found) {
			if (!DvmLabel.isJdk(search.caller.getDeclaringClass()))
				return false;
			if (!isInvoker(search.caller))
				return true;
		}
		return DvmStack.captureAll().isEmpty();
	}

	/** Reflection and method handles call whatever they are told to. */
	private static boolean isInvoker(StackFrame frame) {
		Class<?> type = frame.getDeclaringClass();
		if (!type.getName().startsWith("java.lang.invoke.") && !type.getName().startsWith("jdk.internal.reflect."))
			return false;
		return type.isHidden() || type.getName().endsWith("$Holder") || frame.getMethodName().startsWith("invoke");
	}
}
