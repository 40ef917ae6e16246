// SPDX-License-Identifier: GPL-2.0-or-later
package jdk.internal.misc;

/** The gate's state of one thread. After the thread has started, only the thread itself uses it. */
final class DvmThread {
	private static final long FIELD = DvmFields.offset(Thread.class, DvmFields.ADDED);

	/** The gate itself is examining files. */
	boolean busy;
	/** The launcher's thread, on which the JDK alone acts for the user. */
	boolean launcher;
	/** The innermost running task, or null. */
	Task task;
	private final DvmContext inherited;

	static final class Task {
		final Object object;
		final Task outer;
		final DvmContext context;
		/** Fork/join: the context for subtasks of the same class; null until it is known. */
		DvmContext subtasks;

		Task(Object object, Task outer, DvmContext context) {
			this.object = object;
			this.outer = outer;
			this.context = context;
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
		if (thread != Thread.currentThread() && DvmFields.get(thread, FIELD) == null)
			DvmFields.set(thread, FIELD, new DvmThread(DvmStack.capture()));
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
		boolean replaces = worker && task == null && submitter != null && !submitter.isEmpty();
		return task = new Task(object, task, replaces ? submitter : context().with(submitter));
	}
}
