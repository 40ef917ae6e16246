// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.reflect.Method;
import java.security.AccessController;

/**
 * Finds the callers of doPrivileged() during a walk of the stack. The JDK's own calls count only for an
 * AccessControlContext: they rely on earlier checks that only a SecurityManager makes.
 */
final class DvmMarks {
	/** The doPrivileged() of the next mark on the stack, and the one whose caller the walk is looking for. */
	private DvmPrivilege next, pending;
	/** The last frame since the mark's entry class, or null before that class. */
	private Class<?> invoker;
	/** For an AccessControlContext, also Subject.doAs() and a task with a context count, and they have no caller. */
	private final boolean forContext;

	DvmMarks(DvmPrivilege innermost, boolean forContext) {
		this.forContext = forContext;
		next = innermost;
	}

	static boolean isInvoker(Class<?> type) {
		return type == Method.class || type.getName().startsWith("java.lang.invoke.")
			|| type.getName().startsWith("jdk.internal.reflect.");
	}

	/** Takes each frame, innermost first. Returns the privilege that takes effect at this one, or null. */
	DvmPrivilege follow(Class<?> type, boolean isApplication) {
		if (next != null && DvmPrivilege.isMark(type)) {
			DvmPrivilege mark = next;
			next = mark.outer;
			if (forContext && mark.entry != AccessController.class)
				return mark;
			if (mark.entry != null) {
				pending = mark;
				invoker = null;
			}
			return null;
		}
		if (pending == null || invoker == null && type != pending.entry)
			return null;
		boolean direct = invoker == null || invoker == pending.entry;
		boolean isJdkCaller = direct && type != pending.entry && DvmClasses.isSystem(type) && !isInvoker(type);
		if (!isApplication && !(forContext && isJdkCaller && !type.isHidden())) {
			if (!(direct && type == pending.entry) && !isInvoker(type))
				pending = null;
			invoker = type;
			return null;
		}
		DvmPrivilege called = pending;
		pending = null;
		// A method handle has a caller only if it is bound to the class that looked it up.
		boolean bound = type.isHidden() && type.getName().contains("$$InjectedInvoker");
		return direct || invoker == Method.class || bound ? called : null;
	}
}
