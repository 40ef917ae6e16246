// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.security.AccessControlContext;
import java.util.concurrent.Callable;
import java.util.concurrent.ForkJoinWorkerThread;
import javax.security.auth.Subject;
import javax.security.auth.SubjectDomainCombiner;

/**
 * Since JDK 24, a subject is a scoped value, which no new thread inherits. Under a policy of domains, where there is no
 * DvmAccess to carry it, this class passes it on as JDK 21 does.
 */
final class DvmSubjects {
	/** Replaces the action of Subject.callAs(). */
	static final class Binding implements Callable<Object> {
		private final Callable<Object> action;
		private final Subject subject;

		Binding(Callable<Object> action, Subject subject) {
			this.action = action;
			this.subject = subject;
		}

		@Override
		public Object call() throws Exception {
			DvmThread thread = DvmThread.current();
			Subject outer = thread.subject;
			DvmPrivilege outerPrivilege = thread.subjectPrivilege;
			try {
				thread.subject = subject;
				thread.subjectPrivilege = thread.privilege;
				return action.call();
			} finally {
				thread.subject = outer;
				thread.subjectPrivilege = outerPrivilege;
			}
		}
	}

	/** Finds out whether the application has asked for a thread, directly or through an executor or a timer. */
	private static final class Creation extends DvmWalk {
		boolean isRequested = true;

		@Override
		boolean visit(StackFrame frame) {
			Class<?> type = frame.getDeclaringClass();
			if (!DvmClasses.isJdk(type))
				return false;
			isRequested = switch (type.getPackageName()) {
			case "java.lang", "java.util", "java.util.concurrent" -> !frame.getMethodName().equals("<clinit>");
			default -> isGate(type) || DvmMarks.isInvoker(type);
			};
			return isRequested;
		}
	}

	private DvmSubjects() {}

	private static Subject of(AccessControlContext context) {
		if (context != null && DvmFields.get(context, "combiner") instanceof SubjectDomainCombiner combiner)
			return combiner.getSubject();
		return null;
	}

	/** A doPrivileged() replaces the subject by that of its context. */
	static Subject current() {
		DvmThread thread = DvmThread.current();
		for (DvmPrivilege mark = thread.privilege; mark != thread.subjectPrivilege; mark = mark.outer)
			if (mark.entry != Subject.class && !mark.keepsCombiner)
				return of(mark.context);
		return thread.subject;
	}

	/** A thread that the JDK shares must not act as its first user. */
	static Subject inheritedBy(Thread thread) {
		Subject subject = current();
		if (subject == null || thread instanceof ForkJoinWorkerThread || DvmThread.isScheduler(thread.getClass()))
			return null;
		Creation creation = new Creation();
		creation.run(DvmWalk.METHODS, DvmThread.current());
		return creation.isRequested ? subject : null;
	}
}
