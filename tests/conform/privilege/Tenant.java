// SPDX-License-Identifier: GPL-2.0-or-later
import java.security.*;
import java.util.function.*;

/** A plugin of Server that may use its own directory. It prints "tenant TAB expected TAB outcome TAB case". */
public abstract class Tenant implements Consumer<String> {
	interface Act {
		void run() throws Throwable;
	}

	/** Reads a file with the rights of its own class. */
	@SuppressWarnings("removal")
	public static class Reader implements Function<String, Object> {
		public Object apply(String file) {
			return AccessController.doPrivileged(new Server.Read(file));
		}
	}

	/** Prints its process id and waits for the end of the input. */
	public static class Idle {
		public static void main(String[] arguments) throws Exception {
			System.out.println(ProcessHandle.current().pid());
			System.in.read();
		}
	}

	String name, own, other;

	abstract void cases() throws Throwable;

	private void attempt(String expected, String what, Act act) {
		String outcome = "done";
		try {
			act.run();
		} catch (Throwable t) {
			while (!(t instanceof SecurityException) && t.getCause() != null)
				t = t.getCause();
			outcome = t instanceof SecurityException ? "refused" : t.toString();
			if (!outcome.equals(expected))
				t.printStackTrace();
		}
		System.out.println(String.join("\t", name, expected, outcome, what));
	}

	void done(String what, Act act) {
		attempt("done", what, act);
	}

	void refused(String what, Act act) {
		attempt("refused", what, act);
	}

	public void accept(String name) {
		this.name = name;
		own = name + "/f";
		other = name.equals("a") ? "b/f" : "a/f";
		try {
			cases();
		} catch (Throwable t) {
			throw new AssertionError(t);
		}
	}
}
