// SPDX-License-Identifier: GPL-2.0-or-later
import java.rmi.server.RMIClassLoader;
import java.util.concurrent.Callable;

/** Prints how RMI fails to load from a codebase. */
public class Codebase {
	static void load(String name, Callable<?> loading) throws Exception {
		try {
			loading.call();
			System.out.println(name + "\tdone");
		} catch (ClassNotFoundException failure) {
			System.out.println(name + "\t" + failure.getMessage());
		}
	}

	public static void main(String[] arguments) throws Exception {
		load("a class", () -> RMIClassLoader.loadClass("file:remote/", "Absent"));
		load("a proxy", () -> RMIClassLoader.loadProxyClass("file:remote/", new String[] { "Absent" }, null));
		load("the class path", () -> RMIClassLoader.loadClass("file:remote/", "Codebase"));
	}
}
