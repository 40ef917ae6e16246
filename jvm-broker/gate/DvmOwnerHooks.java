// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.Arrays;

/** Hooks for JDK objects that open files later, for the code that configured them: log handlers and recordings. */
public final class DvmOwnerHooks {
	private static final class State {
		static final DvmWeakMap<DvmContext> owners = new DvmWeakMap<>();
	}

	private DvmOwnerHooks() {}

	public static void configured(Object object) {
		if (!DvmGate.active)
			return;
		DvmContext context = DvmStack.capture();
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
}
