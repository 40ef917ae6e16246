// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.Arrays;

/** Hooks for the settings and objects by which the JDK opens files later, for the code that configured them. */
public final class DvmOwnerHooks {
	private static final class State {
		static final DvmWeakMap<DvmContext> owners = new DvmWeakMap<>();
		/** The properties that the JDK reads begin with one of these. */
		static final String[] PREFIXES = { "com.sun.", "content.types.", "java.", "javax.", "jdk.", "sun.", "user." };
		/** The code that has changed the JDK's settings, or has got the table of properties and so can change them. */
		static volatile DvmContext configurers = DvmContext.EMPTY;
		/** The code that has changed a preference. */
		static volatile DvmContext editors = DvmContext.EMPTY;
	}

	private DvmOwnerHooks() {}

	public static void configured(Object object) {
		if (DvmGate.active)
			addOwners(object, DvmStack.capture());
	}

	static void addOwners(Object object, DvmContext context) {
		synchronized (State.owners) {
			State.owners.put(object, context.with(State.owners.get(object)));
		}
	}

	/** A formatter or listener can start such work inside other such work. The depth tells them apart. */
	public static void actFor(Object object) {
		if (!DvmGate.active)
			return;
		int depth = DvmJdkWork.countOwned(DvmStack.frames());
		DvmThread thread = DvmThread.current();
		thread.owners = thread.owners == null ? new DvmContext[depth] : Arrays.copyOf(thread.owners, depth);
		thread.owners[depth - 1] = State.owners.get(object);
	}

	public static void repositoryMoving(Object path) {
		if (!DvmGate.active || path == null || !DvmStack.captureAll().isEmpty())
			return;
		if (DvmThread.current().launcher || DvmJdkWork.servesOperator(DvmStack.frames()))
			DvmLaunch.addRepository(path.toString());
	}

	public static void settingsChanging() {
		if (!DvmGate.active || DvmChannel.receiver == Thread.currentThread() || DvmCaller.find() == null)
			return;
		DvmContext context = DvmStack.capture();
		synchronized (State.owners) {
			State.configurers = State.configurers.with(context);
		}
	}

	public static void propertyChanging(String name) {
		if (DvmGate.active && name != null && DvmJdkWork.startsWithAny(name, State.PREFIXES))
			settingsChanging();
	}

	static DvmContext configurers() {
		return State.configurers;
	}

	/** Whether the JDK only follows its settings, and all code that may have changed them has the right. */
	static boolean settingsAllow(DvmPolicy policy, int operation, DvmTarget target) {
		DvmContext configurers = State.configurers;
		if (!DvmGate.allows(policy, configurers, operation, target) || !DvmOwnWork.followsSettings(operation, target))
			return false;
		DvmThread.current().configurers = configurers;
		return true;
	}

	public static void preferenceChanging() {
		if (!DvmGate.active)
			return;
		DvmContext context = DvmStack.capture();
		synchronized (State.owners) {
			State.editors = State.editors.with(context.isEmpty() ? context.with(DvmCode.JDK) : context);
		}
	}

	/** Whether some code has changed a preference, and all such code has the right. */
	static boolean editorsAllow(DvmPolicy policy, int operation, DvmTarget target) {
		DvmContext editors = State.editors;
		return !editors.isEmpty() && DvmGate.allows(policy, editors, operation & DvmOperation.ALL, target);
	}

	public static void handlerOpening(Object handler) {
		if (!DvmGate.active)
			return;
		DvmThread.current().configurers = null;
		configured(handler);
	}

	/** A handler of the logging configuration does not belong to the code that happened to log first. */
	public static void handlerOpened(Object handler) {
		DvmContext configurers = DvmGate.active ? DvmThread.current().configurers : null;
		if (configurers != null && DvmOwnWork.followsSettings(DvmOperation.WRITE, new DvmTarget(DvmTarget.FILE, "")))
			State.owners.put(handler, configurers);
	}

	/** A handler may delete its lock file without a rule. If its constructor was refused, that file is not its own. */
	public static void handlerClosing(Object handler) {
		if (DvmGate.active && DvmFields.get(handler, "files") == null)
			DvmFields.set(handler, DvmFields.search(handler, "lockFileName"), null);
	}
}
