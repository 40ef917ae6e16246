// SPDX-License-Identifier: GPL-2.0-or-later
package app;

/** Extends a class that is exported only by the manifest's Add-Exports. */
public class Scanner extends com.sun.tools.javac.tree.TreeScanner {
	public static void main(String[] args) {
		System.out.println("scanner " + (new Scanner() != null));
	}
}
