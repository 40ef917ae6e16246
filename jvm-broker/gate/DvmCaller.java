// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;

/**
 * Finds the caller of a hooked method. The JDK reads settings, reflects and starts threads for itself everywhere, so
 * such a request counts only if other code makes it. A JDK method that passes a request on has a hook of its own.
 */
final class DvmCaller extends DvmWalk {
	/** The caller of a method that the JDK has invoked by reflection, on behalf of any code on the stack. */
	static final Class<?> UNKNOWN = DvmCaller.class;

	private final boolean skipsLoaders;
	private boolean passedHook, invoked;
	/** The last frames were those of Class.forName(), which asks an application's loader on behalf of its caller. */
	private boolean named;
	private Class<?> caller;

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
		if (invoked)
			return type == Method.class || type == Constructor.class;
		if (skipsLoaders && isLoading(type)) {
			named |= type == Class.class;
			return true;
		}
		if (named)
			caller = null;
		return false;
	}

	private static boolean isLoading(Class<?> type) {
		return ClassLoader.class.isAssignableFrom(type) || type == Class.class || type == Module.class;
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

	private static Class<?> find(boolean skipsLoaders) {
		DvmThread thread = DvmThread.current();
		// The walk itself reflects.
		if (thread.findsCaller)
			return null;
		DvmCaller search = new DvmCaller(skipsLoaders);
		try {
			thread.findsCaller = true;
			NEAREST.walk(search);
		} finally {
			thread.findsCaller = false;
		}
		return search.caller;
	}

	/** Returns null if the JDK has called the method for itself. */
	static Class<?> find() {
		return find(false);
	}

	/** Like find(), for a method of a class loader that other loaders and Class delegate to. */
	static Class<?> findPastLoaders() {
		return find(true);
	}
}
