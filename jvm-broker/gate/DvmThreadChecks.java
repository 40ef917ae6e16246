// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.concurrent.Callable;
import java.util.concurrent.ThreadFactory;

/** The checks on threads that JDK 24 removed, and the tasks that run in their creator's access control context. */
public final class DvmThreadChecks {
	private static final class Task implements Runnable, Callable<Object> {
		private final DvmAccess access;
		private final Runnable runnable;

		Task(DvmAccess access, Runnable runnable) {
			this.access = access;
			this.runnable = runnable;
		}

		@Override
		public Object call() {
			runnable.run();
			return null;
		}

		@Override
		public void run() {
			access.callUnchecked(this);
		}
	}

	private DvmThreadChecks() {}

	/** The JDK's manager guards only the system's thread group, which is cheaper to rule out than the caller. */
	private static SecurityManager managerFor(ThreadGroup group) {
		SecurityManager manager = DvmManager.checking;
		if (manager == null || manager.getClass() == SecurityManager.class && !DvmManagerHooks.isRoot(group))
			return null;
		return DvmChecks.direct();
	}

	public static void thread(Object thread) {
		SecurityManager manager = DvmManager.checking == null ? null : managerFor(((Thread) thread).getThreadGroup());
		if (manager != null)
			manager.checkAccess((Thread) thread);
	}

	public static void otherThread(Object thread) {
		if (thread != Thread.currentThread())
			thread(thread);
	}

	public static void stackTrace(Object thread) {
		if (thread != Thread.currentThread())
			DvmChecks.check("java.lang.RuntimePermission getStackTrace");
	}

	public static void group(Object group) {
		SecurityManager manager = group == null ? null : managerFor((ThreadGroup) group);
		if (manager != null)
			manager.checkAccess((ThreadGroup) group);
	}

	/** A manager that keeps code from creating threads must also hear of those of an executor or a timer. */
	private static void askCreating(SecurityManager manager, Thread thread) {
		ThreadGroup group = thread.getThreadGroup();
		Callable<Object> question = new Callable<>() {
			@Override
			public Object call() {
				manager.checkAccess(group);
				manager.checkAccess(thread);
				return null;
			}
		};
		boolean isSystem = DvmManagerHooks.isRoot(group) || DvmThread.isInnocuous(thread.getClass());
		boolean isPrivileged = isSystem ? !DvmCaller.isApplication() : DvmOwnWork.createsSharedThread(DvmAmendments.Scope.MANAGER);
		if (isPrivileged)
			DvmQuestion.callPrivileged(question);
		else
			DvmAccess.current().callUnchecked(question);
	}

	/** JDK 17 has no such threads. A refusal inside their scheduler would strand the virtual threads of all code. */
	private static boolean servesVirtualThreads(Thread thread) {
		return DvmThread.isVirtual(thread.getClass()) || DvmThread.isCarrier(thread.getClass())
			|| DvmThread.isCarrier(Thread.currentThread().getClass());
	}

	static void created(Thread thread) {
		if (DvmManager.checking == null || thread == Thread.currentThread())
			return;
		SecurityManager manager = DvmChecks.manager();
		if (manager != null && DvmManager.isCustom(manager) && !servesVirtualThreads(thread)) {
			askCreating(manager, thread);
		} else {
			group(thread.getThreadGroup());
			if (DvmManagerHooks.isRoot(thread.getThreadGroup()))
				thread(thread);
		}
		DvmClassChecks.checkThreadClass(thread.getClass());
	}

	public static void walkerCreating(Object options) {
		Object retain = DvmManager.checking == null ? null : StackWalker.Option.RETAIN_CLASS_REFERENCE;
		if (retain != null && (options == retain || options instanceof java.util.Set<?> set && set.contains(retain)))
			DvmChecks.check("java.lang.RuntimePermission getStackWalkerWithClassReference");
	}

	static Runnable inContext(DvmAccess access, Runnable runnable) {
		return new Task(access, runnable);
	}

	static Runnable inCurrentContext(Runnable runnable) {
		return new Task(DvmAccess.current(), runnable);
	}

	/** Replaces the result of Executors.privilegedCallable(). */
	public static Callable<Object> privilegedCallable(Callable<Object> callable) {
		if (!DvmManager.keepsContexts)
			return callable;
		DvmAccess access = DvmAccess.current();
		return new Callable<>() {
			@Override
			public Object call() throws Exception {
				return access.call(callable);
			}
		};
	}

	public static ThreadFactory privilegedFactory(ThreadFactory factory) {
		if (!DvmManager.keepsContexts)
			return factory;
		DvmAccess access = DvmAccess.current();
		return new ThreadFactory() {
			@Override
			public Thread newThread(Runnable runnable) {
				return factory.newThread(new Task(access, runnable));
			}
		};
	}
}
