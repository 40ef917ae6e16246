// SPDX-License-Identifier: GPL-2.0-or-later
package jdk.internal.misc;

import java.nio.channels.CompletionHandler;

/** A callback for a thread that all code shares. It runs in its submitter's context instead of the thread's. */
abstract class DvmCallback {
	private final DvmContext submitter = DvmStack.capture();

	final DvmThread.Task enter(DvmThread thread) {
		return thread.push(this, submitter, true);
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
