// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.security.AccessControlContext;
import java.security.AccessController;
import java.security.PrivilegedAction;
import java.util.concurrent.Callable;
import java.util.concurrent.CountedCompleter;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.RecursiveAction;

/**
 * Under a SecurityManager, the JDK gives no permissions to virtual threads and to the workers of a ForkJoinPool. These
 * hooks give their work the access control context of its submitter, on every release.
 */
public abstract class DvmPoolHooks {
	private static final class State {
		/** Holds a DvmAccess where the gate keeps contexts, and otherwise an AccessControlContext. */
		static final long FIELD = DvmFields.offset(ForkJoinTask.class, DvmFields.MANAGER);
		/** Holds the same for all tasks of a parallel stream. */
		static final long STREAM_FIELD = DvmFields.offset(CountedCompleter.class, DvmFields.MANAGER);
		static final long FACTORY_FIELD = DvmFields.offset(ForkJoinPool.class, "factory");
		static final DvmPoolHooks ACCESSOR = (DvmPoolHooks) DvmFields.allocate(
			jdk.internal.loader.BootLoader.loadClassOrNull("java.util.concurrent.DvmForkJoin"));
	}

	private static final class Execution implements Callable<Boolean>, PrivilegedAction<Boolean> {
		private final ForkJoinTask<?> task;

		Execution(ForkJoinTask<?> task) {
			this.task = task;
		}

		@Override
		public Boolean call() {
			return State.ACCESSOR.exec(task);
		}

		@Override
		public Boolean run() {
			return State.ACCESSOR.exec(task);
		}
	}

	private static final class Delayed extends RecursiveAction implements Runnable {
		private final Runnable action;

		Delayed(Runnable action) {
			this.action = action;
		}

		/** No code joins this task, so a failure goes to the thread's handler. */
		@Override
		protected void compute() {
			try {
				action.run();
			} catch (Throwable thrown) {
				Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), thrown);
			}
		}

		@Override
		public void run() {
			invoke();
		}
	}

	protected DvmPoolHooks() {}

	protected abstract boolean exec(ForkJoinTask<?> task);

	private static boolean hasContexts() {
		return DvmManager.keepsContexts || System.getSecurityManager() != null && !DvmManager.seesGuard();
	}

	/** The workers of any other factory have the context that it gave them. */
	private static boolean hasDefaultFactory(Object pool) {
		Class<?> factory = DvmFields.get(pool, State.FACTORY_FIELD).getClass();
		return DvmClasses.loader(factory) == null && factory.getNestHost() == ForkJoinPool.class;
	}

	private static Object capture() {
		return DvmManager.keepsContexts ? DvmAccess.current() : AccessController.getContext();
	}

	/**
	 * The tasks of a parallel stream share the context of the code that started it, which saves a stack walk for each.
	 * Only the JDK can construct them. Any other task may have been forked by code that its parent has called.
	 */
	public static void subtaskCreated(Object task, Object parent) {
		if (parent == null || !task.getClass().getPackageName().equals("java.util.stream") || !hasContexts())
			return;
		if (DvmFields.get(parent, State.STREAM_FIELD) == null)
			DvmFields.set(parent, State.STREAM_FIELD, capture());
		DvmFields.set(task, State.STREAM_FIELD, DvmFields.get(parent, State.STREAM_FIELD));
	}

	/** The first submitter counts: a delayed task or a completion stage is queued again by another thread. */
	public static void submit(Object task, Object executor) {
		if (task == null || !(executor instanceof ForkJoinPool) || !hasContexts() || !hasDefaultFactory(executor))
			return;
		if (DvmFields.get(task, State.FIELD) != null)
			return;
		Object shared = task instanceof CountedCompleter ? DvmFields.get(task, State.STREAM_FIELD) : null;
		DvmFields.set(task, State.FIELD, shared == null ? capture() : shared);
	}

	private static boolean isPeriodic(ForkJoinTask<?> task) {
		Class<?> type = task.getClass();
		if (!type.getName().equals("java.util.concurrent.DelayScheduler$ScheduledForkJoinTask"))
			return false;
		return Unsafe.getUnsafe().getLong(task, DvmFields.offset(type, "nextDelay")) != 0;
	}

	/** Replaces the call of exec(). The thread that runs the task, which may only be waiting for another, has no part. */
	public static boolean execute(ForkJoinTask<?> task) {
		Object submitter = DvmFields.get(task, State.FIELD);
		if (submitter == null)
			return State.ACCESSOR.exec(task);
		// Other code may reinitialize the task and run it again.
		if (!isPeriodic(task))
			DvmFields.set(task, State.FIELD, null);
		if (submitter instanceof DvmAccess access)
			return access.callUnchecked(new Execution(task));
		return AccessController.doPrivileged(new Execution(task), (AccessControlContext) submitter);
	}

	/** Before JDK 25: replaces the action of a delayed executor, which a thread that all code shares will submit. */
	public static Runnable delaying(Runnable action, Object executor) {
		if (action == null || !(executor instanceof ForkJoinPool) || !hasContexts())
			return action;
		ForkJoinTask<?> task = action instanceof ForkJoinTask<?> given ? given : new Delayed(action);
		submit(task, executor);
		return (Runnable) task;
	}

	/** Replaces the task of a virtual thread on JDK 21, whose JVM takes the inherited context from the carrier. */
	public static Runnable virtualThreadCreating(Runnable task) {
		if (task == null || !hasContexts())
			return task;
		AccessControlContext creator = AccessController.getContext();
		PrivilegedAction<Object> action = new PrivilegedAction<>() {
			@Override
			public Object run() {
				task.run();
				return null;
			}
		};
		return new Runnable() {
			@Override
			public void run() {
				AccessController.doPrivileged(action, creator);
			}
		};
	}
}
