// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FilePermission;
import java.lang.StackWalker.StackFrame;
import jdk.internal.misc.DvmAmendments.Scope;

/** Searches the JDK's frames above all other code for a site of DvmSites or DvmAmendments. */
final class DvmOwnWork extends DvmWalk {
	enum Finding {
		/** The JDK works for its callers. */
		NONE,
		/** JDK 17 asks the manager inside doPrivileged(). */
		PRIVILEGED,
		/** JDK 17 makes no check here. */
		UNCHECKED
	}

	private final Scope scope;
	/** A bit of DvmAmendments. */
	private final int kind;
	/** Null unless a SecurityManager is about to check a file. */
	private DvmJdkWork files;
	/** The previous frame. It is null at the hooked method, whose own check must not count as its work. */
	private StackFrame callee;
	private Finding finding = Finding.NONE;
	private boolean reachedCaller;

	private DvmOwnWork(Scope scope, int kind) {
		this.scope = scope;
		this.kind = kind;
	}

	/** Initializes the classes that a check needs while no hook asks a manager. */
	static void prepare() {
		// Its initializer reads a property. The check of that read may evaluate grants, which creates a FilePermission.
		Unsafe.getUnsafe().ensureClassInitialized(FilePermission.class);
		DvmPackages.ACCESS.restricts("");
		Unsafe.getUnsafe().ensureClassInitialized(DvmQuestion.class);
		find(DvmTarget.FILE, DvmOperation.READ, DvmLaunch.javaHome);
		DvmRelays.areIn(Object.class);
		DvmCaller.isApplication();
	}

	private static int kindOf(int target, int operation, String path) {
		if (target == DvmTarget.FILE && (operation & DvmOperation.READ) != 0)
			return path != null && DvmPaths.isJdkFile(path) ? DvmAmendments.HOME : DvmAmendments.ELSEWHERE;
		return switch (target) {
		case DvmTarget.FILE -> DvmAmendments.CHANGE;
		case DvmTarget.SOCKET -> DvmAmendments.SOCKET;
		case DvmTarget.CODE -> DvmAmendments.URL;
		default -> DvmAmendments.OBJECT;
		};
	}

	private boolean search() {
		run(METHODS, DvmThread.current());
		return finding != Finding.NONE;
	}

	/** The target is FILE, SOCKET, CODE for a URL, or JVM for any other object. Only a file has an operation and a path. */
	static Finding find(int target, int operation, String path) {
		DvmOwnWork work = new DvmOwnWork(Scope.MANAGER, kindOf(target, operation, path));
		if (target == DvmTarget.FILE)
			work.files = new DvmJdkWork(null, operation, DvmPaths.target(path, true));
		if (work.search())
			return work.finding;
		// Such a thread has no permission, so JDK 17 does all its work there in doPrivileged().
		return !work.reachedCaller && Thread.currentThread() instanceof InnocuousThread ? Finding.PRIVILEGED : Finding.NONE;
	}

	/** Under a policy of domains: whether only the JDK and its settings have chosen the target. */
	static boolean followsSettings(int operation, DvmTarget target) {
		if (target.kind != DvmTarget.FILE && target.kind != DvmTarget.SOCKET)
			return false;
		return new DvmOwnWork(Scope.CONFIGURED, kindOf(target.kind, operation, target.path())).search();
	}

	/** Whether the JDK creates the thread for all code, so that it inherits nothing from its first user. */
	static boolean createsSharedThread(Scope scope) {
		return new DvmOwnWork(scope, DvmAmendments.THREAD).search();
	}

	private boolean isOwnUnderManager(String frame) {
		if (kind == DvmAmendments.THREAD)
			return false;
		if (kind != DvmAmendments.OBJECT && kind != DvmAmendments.CHANGE && DvmJdkWork.readsClassPath(frame))
			return true;
		if (files == null)
			return frame.endsWith("#<clinit>");
		// Any code can construct this parser, and only a policy of domains lets it read the login configuration.
		return !frame.startsWith("sun.security.provider.ConfigFile") && files.usesOwnFile(frame);
	}

	private Finding examine(StackFrame frame) {
		String name = DvmJdkWork.nameOf(frame);
		if (scope == Scope.MANAGER && DvmAmendments.include(name, kind, Scope.UNCHECKED))
			return Finding.UNCHECKED;
		if (DvmAmendments.include(name, kind, scope))
			return Finding.PRIVILEGED;
		if (scope == Scope.MANAGER && isOwnUnderManager(name))
			return Finding.PRIVILEGED;
		return scope != Scope.ALWAYS && DvmSites.isPrivileged(frame, callee, reach()) ? Finding.PRIVILEGED : Finding.NONE;
	}

	private DvmSites.Reach reach() {
		if (scope == Scope.CONFIGURED)
			return DvmSites.Reach.CLOSED;
		return kind == DvmAmendments.HOME ? DvmSites.Reach.LIMITED : DvmSites.Reach.OPEN;
	}

	private static boolean isLoginAsCreator(Class<?> type) {
		return type.getName().equals("javax.security.auth.login.LoginContext") && DvmThread.current().logsInAsCreator;
	}

	private boolean changesContext(Class<?> type) {
		if (scope == Scope.MANAGER)
			return DvmPrivilege.isMark(type) || isLoginAsCreator(type);
		// A logger runs the handlers that any code has given it.
		if (type.getName().equals("java.util.logging.Logger"))
			return true;
		return callee != null && DvmJdkWork.runsTask(type);
	}

	@Override
	boolean visit(StackFrame frame) {
		Class<?> type = frame.getDeclaringClass();
		reachedCaller = !DvmClasses.isJdk(type) || changesContext(type);
		if (reachedCaller)
			return false;
		if (isGate(type))
			return true;
		if (callee != null)
			finding = examine(frame);
		callee = frame;
		return finding == Finding.NONE;
	}
}
