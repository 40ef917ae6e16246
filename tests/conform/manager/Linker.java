// SPDX-License-Identifier: GPL-2.0-or-later
/** Links the named classes of the JDK, so that -Xverify:all verifies them. */
public class Linker {
	public static void main(String[] names) {
		for (String name : names) {
			try {
				Class.forName(name, false, Linker.class.getClassLoader()).getDeclaredConstructors();
				System.out.println(name + "\tdone");
			} catch (ClassNotFoundException ofAnotherRelease) {
				continue;
			} catch (LinkageError error) {
				error.printStackTrace();
				System.out.println(name + "\t" + error.getClass().getName());
			}
		}
	}
}
