// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.invoke.MethodHandle;
import java.nio.channels.CompletionHandler;
import java.util.concurrent.Callable;

/** A callback for a thread that all code shares. It runs in its submitter's context instead of the thread's. */
abstract class DvmCallback {
	private final DvmContext submitter = DvmStack.capture();

	final DvmThread.Task enter(DvmThread thread) {
		return thread.push(this, submitter, true);
	}

	/** Passes on whatever the handle throws. */
	static final class Invocation implements Callable<Object> {
		private final MethodHandle target;
		private final Object[] arguments;

		Invocation(MethodHandle target, Object[] arguments) {
			this.target = target;
			this.arguments = arguments;
		}

		@Override
		public Object call() {
			try {
				return target.invokeWithArguments(arguments);
			} catch (Throwable thrown) {
				Unsafe.getUnsafe().throwException(thrown);
				return null;
			}
		}
	}

	static final class Event extends DvmCallback implements Runnable {
		private final Runnable runnable;

		Event(Runnable runnable) {
			this.runnable = runnable;
		}

		@Override
		public void run() {
			DvmThread thread = DvmThread.current();
			DvmThread.Task task = enter(thread);
			try {
				runnable.run();
			} finally {
				thread.task = task.outer;
			}
		}
	}

	static final class Completion extends DvmCallback implements CompletionHandler<Object, Object> {
		private final CompletionHandler<Object, Object> handler;

		Completion(CompletionHandler<Object, Object> handler) {
			this.handler = handler;
		}

		@Override
		public void completed(Object result, Object attachment) {
			DvmThread thread = DvmThread.current();
			DvmThread.Task task = enter(thread);
			try {
				handler.completed(result, attachment);
			} finally {
				thread.task = task.outer;
			}
		}

		@Override
		public void failed(Throwable cause, Object attachment) {
			DvmThread thread = DvmThread.current();
			DvmThread.Task task = enter(thread);
			try {
				handler.failed(cause, attachment);
			} finally {
				thread.task = task.outer;
			}
		}
	}
}
