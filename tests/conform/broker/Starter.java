// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.IOException;

/** Runs Reader through a lambda. Linking it initializes Step, which ends any JVM that does not run this program. */
public class Starter {
	interface Step {
		boolean CHECKED = check();

		static boolean check() {
			if (!"Starter".equals(System.getProperty("sun.java.command")))
				Runtime.getRuntime().halt(3);
			return true;
		}

		default void unused() {
		}

		void run(String[] args) throws IOException;
	}

	public static void main(String[] args) throws IOException {
		Step step = Reader::main;
		step.run(args);
	}
}
