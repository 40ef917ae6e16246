// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.net.Socket;
import java.security.Permission;
import javax.security.auth.Subject;

/** The gate's state of one thread. After the thread has started, only the thread itself uses it. */
final class DvmThread {
	private static final long FIELD = DvmFields.offset(Thread.class, DvmFields.ADDED);

	/** The gate itself is examining files. */
	boolean busy;
	/** A hook of DvmSettingHooks is running. */
	boolean checksSetting;
	/** The launcher's thread, on which the JDK alone acts for the user. */
	boolean launcher;
	/** The innermost running task, or null. */
	Task task;
	/** The innermost running doPrivileged(), or null. */
	DvmPrivilege privilege;
	/** The code that each frame of DvmJdkWork.OWNED acts for, outermost first; null where it is unknown. */
	DvmContext[] owners;
	/** The code for which DvmOwnerHooks.settingsAllow() has last admitted an operation, or null. */
	DvmContext configurers;
	/** The gate runs JDK code that no SecurityManager may refuse. No application code runs meanwhile. */
	boolean trusted;
	/** The gate is walking the stack; DvmAccess is asking protection domains. */
	boolean walks, decides;
	/** The manager's checkPackageAccess() is running. */
	boolean checksPackage;
	/** The innermost running LoginContext has its creator's configuration, so its modules are not privileged. */
	boolean logsInAsCreator;
	/** The array that DvmLinkChecks has just given to defineClass(), or null. */
	byte[] classFile;
	/** The connection on which the thread serves calls of RMI, or null. */
	Socket remoteClient;
	/** The permission that DvmCeiling is checking, or null. */
	Permission ceiling;
	/** The access control context of the thread's creator, or null. */
	DvmAccess access;
	/** For DvmSubjects: the bound or inherited subject, and the doPrivileged() that was running then. Each may be null. */
	Subject subject;
	DvmPrivilege subjectPrivilege;
	private final DvmContext inherited;

	static final class Task {
		final Object object;
		final Task outer;
		/** May be null. */
		final DvmContext submitter;
		final DvmContext context;
		/** The doPrivileged() that was running at the start. */
		final DvmPrivilege privilege;
		/** Fork/join: the context for subtasks of the same class; null until it is known. */
		DvmContext subtasks;

		Task(Object object, Task outer, DvmContext submitter, DvmContext context, DvmPrivilege privilege) {
			this.object = object;
			this.outer = outer;
			this.submitter = submitter;
			this.context = context;
			this.privilege = privilege;
		}
	}

	private DvmThread(DvmContext inherited) {
		this.inherited = inherited;
	}

	static DvmThread current() {
		Thread thread = Thread.currentThread();
		DvmThread state = (DvmThread) DvmFields.get(thread, FIELD);
		if (state == null)
			DvmFields.set(thread, FIELD, state = new DvmThread(DvmContext.EMPTY));
		return state;
	}

	static void created(Thread thread) {
		// A native thread that attaches runs its own constructor.
		if (thread == Thread.currentThread() || DvmFields.get(thread, FIELD) != null)
			return;
		DvmThread state = new DvmThread(DvmGate.active ? inheritance(thread.getClass()) : DvmContext.EMPTY);
		if (DvmManager.keepsContexts)
			state.access = DvmAccess.inheritedBy(thread);
		else if (DvmManager.isRemoved())
			state.subject = DvmSubjects.inheritedBy(thread);
		DvmFields.set(thread, FIELD, state);
	}

	static boolean isVirtual(Class<?> type) {
		return DvmClasses.loader(type) == null && type.getName().endsWith("VirtualThread");
	}

	static boolean isCarrier(Class<?> type) {
		return DvmClasses.loader(type) == null && type.getName().equals("jdk.internal.misc.CarrierThread");
	}

	/** The JDK shares these threads, such as the workers of the common pool, among all code. */
	static boolean isInnocuous(Class<?> type) {
		return type.getName().contains("Innocuous") && DvmClasses.isSystem(type);
	}

	/** JDK 25's scheduler of a ForkJoinPool runs or resubmits only tasks that have their submitter's context. */
	static boolean isScheduler(Class<?> type) {
		return DvmClasses.loader(type) == null && type.getName().equals("java.util.concurrent.DelayScheduler");
	}

	private static DvmContext inheritance(Class<?> type) {
		if (isScheduler(type))
			return DvmContext.EMPTY;
		if (!isVirtual(type) && DvmOwnWork.createsSharedThread(DvmAmendments.Scope.ALWAYS))
			return DvmContext.EMPTY;
		return DvmStack.capture();
	}

	/** The code that takes part in this thread's operations without being on its stack. */
	DvmContext context() {
		return task == null ? inherited : task.context;
	}

	/**
	 * Starts a task with its submitter's context, which may be null. A pool's worker drops what it inherited: the
	 * code that happened to cause its creation has no part in the task.
	 */
	Task enter(Object object, DvmContext submitter, boolean worker) {
		return push(object, submitter, worker && task == null);
	}

	/** Like enter(), but it can also replace the context of a running task. */
	Task push(Object object, DvmContext submitter, boolean replace) {
		boolean replaces = replace && submitter != null && !submitter.isEmpty();
		return task = new Task(object, task, submitter, replaces ? submitter : context().with(submitter), privilege);
	}
}
