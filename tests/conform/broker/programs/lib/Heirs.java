// SPDX-License-Identifier: GPL-2.0-or-later
package lib;

import java.util.Iterator;
import java.util.concurrent.locks.ReentrantLock;

/** Classes that inherit guarded methods, and others that only share their names. */
public class Heirs {
	public static class Worker extends Thread {
		public void setDaemon(int overload) {}
	}

	public static class Hider extends Thread {
		public static void sleep(long millis) {}

		@Override
		public void interrupt() {}
	}

	public static class Shell {
		public static void exit(int status) {}

		public void setDaemon(boolean on) {}
	}

	public static class Absent {}

	/** Reflection fails on it where Absent is missing. */
	public static class Partial extends ReentrantLock {
		public void use(Absent absent) {}

		public void work() {}
	}

	public interface Cursor extends Iterator<String> {}

	public static class Empty implements Cursor {
		public boolean hasNext() { return false; }

		public String next() { return null; }
	}
}
