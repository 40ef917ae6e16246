// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.security.AccessControlContext;
import java.security.Permission;
import java.security.PrivilegedAction;
import java.security.PrivilegedExceptionAction;
import java.util.concurrent.Callable;

/** One running doPrivileged(). The n-th frame of these classes on a stack belongs to the n-th of the thread's list. */
@SuppressWarnings("rawtypes")
abstract class DvmPrivilege {
	/** The class whose method was called; null if the gate itself changes the access control context. */
	final Class<?> entry;
	final AccessControlContext context;
	/** Null: unlimited. */
	final Permission[] limits;
	/** Where the gate keeps access control contexts: the one that replaces the callers'. */
	DvmAccess assigned;
	boolean keepsCombiner;
	DvmPrivilege outer;
	/** The task that was running at the call. */
	DvmThread.Task task;

	private DvmPrivilege(Class<?> entry, AccessControlContext context, Permission[] limits) {
		this.entry = entry;
		this.context = context;
		this.limits = limits == null ? null : limits.clone();
	}

	static boolean isMark(Class<?> type) {
		return type == Plain.class || type == Throwing.class || type == Calling.class;
	}

	/** The caller links it into the list, inside its try block, so that a stack overflow cannot leave it there. */
	final DvmThread prepare() {
		DvmThread thread = DvmThread.current();
		outer = thread.privilege;
		task = thread.task;
		return thread;
	}

	static final class Plain extends DvmPrivilege implements PrivilegedAction {
		private final PrivilegedAction action;

		Plain(PrivilegedAction action, Class<?> entry, AccessControlContext context, Permission[] limits) {
			super(entry, context, limits);
			this.action = action;
		}

		@Override
		public Object run() {
			DvmThread thread = prepare();
			try {
				thread.privilege = this;
				return action.run();
			} finally {
				thread.privilege = outer;
			}
		}
	}

	static final class Calling<T> extends DvmPrivilege implements Callable<T> {
		private final Callable<T> action;

		Calling(Callable<T> action, DvmAccess assigned) {
			super(null, null, null);
			this.action = action;
			this.assigned = assigned;
		}

		@Override
		public T call() throws Exception {
			DvmThread thread = prepare();
			try {
				thread.privilege = this;
				return action.call();
			} finally {
				thread.privilege = outer;
			}
		}
	}

	static final class Throwing extends DvmPrivilege implements PrivilegedExceptionAction {
		private final PrivilegedExceptionAction action;

		Throwing(PrivilegedExceptionAction action, Class<?> entry, AccessControlContext context, Permission[] limits) {
			super(entry, context, limits);
			this.action = action;
		}

		@Override
		public Object run() throws Exception {
			DvmThread thread = prepare();
			try {
				thread.privilege = this;
				return action.run();
			} finally {
				thread.privilege = outer;
			}
		}
	}
}
