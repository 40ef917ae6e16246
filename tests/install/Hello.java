// SPDX-License-Identifier: GPL-2.0-or-later
public class Hello {
	public static void main(String[] args) {
		System.out.println("hello");
	}
}
