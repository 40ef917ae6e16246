// SPDX-License-Identifier: GPL-2.0-or-later
package app;

public class Exits {
	public static void main(String[] args) {
		System.out.println("hello");
		System.exit(7);
	}
}
