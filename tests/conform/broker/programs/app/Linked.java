// SPDX-License-Identifier: GPL-2.0-or-later
package app;

/** Its verification depends on classes of another JAR, so the broker defers a link check. */
public class Linked {
	static lib.Base widen(lib.Derived derived) {
		return derived;
	}

	public static void main(String[] args) {
		System.out.println("linked " + (widen(new lib.Derived()) != null));
	}
}
