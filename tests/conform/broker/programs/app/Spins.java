// SPDX-License-Identifier: GPL-2.0-or-later
package app;

/** Loops in two threads and catches everything. */
public class Spins {
	static long rounds;

	static void spin() {
		while (true)
			try {
				while (true)
					rounds++;
			} catch (Throwable e) {
				rounds--;
			}
	}

	public static void main(String[] args) {
		new Thread(Spins::spin).start();
		spin();
	}
}
