// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.Set;
import jdk.internal.loader.BootLoader;

/**
 * Finds the caller of a hooked method. The JDK reads settings, reflects and starts threads for itself everywhere, so
 * such a request counts only if other code makes it. A JDK method that passes a request on has a hook of its own, or
 * is one of DvmRelays.
 */
final class DvmCaller extends DvmWalk {
	/** The caller of a method that the JDK has invoked by reflection, on behalf of any code on the stack. */
	static final Class<?> UNKNOWN = DvmCaller.class;
	/** These classes create a relay by reflection, inside doPrivileged() on JDK 17. */
	private static final Set<String> INSTANTIATORS = Set.of("java.security.Provider$Service",
		"javax.security.auth.login.Configuration");

	private final boolean skipsLoaders;
	private boolean passedHook, invoked;
	/** The last frames were those of Class.forName(), which asks an application's loader on behalf of its caller. */
	private boolean named;
	private Class<?> caller;
	/** The JDK's class at which the walk has ended, or null. */
	private Class<?> last;
	/** The frames have method names, and the walk goes past those of DvmRelays. */
	private boolean skipsRelays;

	private DvmCaller(boolean skipsLoaders) {
		this.skipsLoaders = skipsLoaders;
	}

	@Override
	boolean visit(StackFrame frame) {
		Class<?> type = frame.getDeclaringClass();
		if (!passedHook) {
			passedHook = !isGate(type);
			return true;
		}
		if (isInvoker(type)) {
			invoked = true;
			caller = UNKNOWN;
			return true;
		}
		if (!DvmClasses.isJdk(type)) {
			caller = type;
			named = false;
			return skipsLoaders && !invoked && ClassLoader.class.isAssignableFrom(type);
		}
		last = type;
		if (skipsRelays)
			return visitRelay(frame, type);
		if (invoked)
			return type == Method.class || type == Constructor.class;
		if (skipsLoaders && type == DvmServices.Search.class) {
			caller = UNKNOWN;
			return false;
		}
		if (skipsLoaders && isLoading(type)) {
			named |= type == Class.class;
			return true;
		}
		if (named)
			caller = null;
		return false;
	}

	private boolean visitRelay(StackFrame frame, Class<?> type) {
		if (!invoked && DvmRelays.isUnprivileged(frame)) {
			caller = UNKNOWN;
			return false;
		}
		if (!invoked)
			return type.isHidden() || DvmRelays.include(frame);
		if (INSTANTIATORS.contains(type.getName()))
			caller = null;
		return type == Class.class || type.getPackageName().endsWith(".reflect");
	}

	private static boolean isLoading(Class<?> type) {
		if (type == Class.class || type == Module.class || type == BootLoader.class)
			return true;
		return ClassLoader.class.isAssignableFrom(type) || type.getName().startsWith("java.util.ServiceLoader");
	}

	/** Reflection and method handles call whatever they are told to. */
	private static boolean isInvoker(Class<?> type) {
		if (DvmClasses.loader(type) != null)
			return false;
		String name = type.getName();
		if (name.startsWith("java.lang.invoke."))
			return type.isHidden() || name.endsWith("$Holder");
		return name.startsWith("jdk.internal.reflect.") && (name.endsWith("Accessor") || name.endsWith("AccessorImpl"));
	}

	private DvmCaller search(StackWalker walker) {
		DvmThread thread = DvmThread.current();
		if (!thread.walks)
			run(walker, thread);
		return this;
	}

	/** Returns null if the JDK has called the method for itself. */
	static Class<?> find() {
		return new DvmCaller(false).search(NEAREST).caller;
	}

	/** The JDK's class that has called the method. Returns null if there is none. */
	static Class<?> findInJdk() {
		return new DvmCaller(false).search(NEAREST).last;
	}

	/** Like find(), for a method of a class loader that other loaders and Class delegate to. */
	static Class<?> findPastLoaders() {
		return new DvmCaller(true).search(NEAREST).caller;
	}

	/** Whether other code than the JDK has called the method, directly or through relays. */
	static boolean isApplication() {
		DvmCaller nearest = new DvmCaller(false).search(NEAREST);
		if (nearest.caller != null || nearest.last == null)
			return nearest.caller != null;
		// A relay may pass the request on through a method reference.
		if (!DvmRelays.areIn(nearest.last.isHidden() ? nearest.last.getNestHost() : nearest.last))
			return false;
		DvmCaller relayed = new DvmCaller(false);
		relayed.skipsRelays = true;
		return relayed.search(METHODS).caller != null;
	}
}
