// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.nio.file.*;
import java.security.*;
import java.util.concurrent.Callable;

/** Runs the commands of its arguments, or else of its input, and prints "done" or the failure for each. */
@SuppressWarnings("removal")
public class Control {
	public static class Admin extends BasicPermission {
		public Admin(String name) {
			super(name);
		}
	}

	static class Memory extends ClassLoader {
		Object run(ProtectionDomain domain) throws Exception {
			byte[] code = Files.readAllBytes(Path.of("Script.class"));
			return ((Callable<?>) defineClass(null, code, 0, code.length, domain).getConstructor().newInstance()).call();
		}
	}

	static SecurityManager lenient;

	public static Object run(String command) throws Exception {
		if (command.startsWith("guest "))
			return Guest.run(command.substring("guest ".length()));
		switch (command) {
		case "read":
			return Files.readString(Path.of("secret"));
		case "guarded read":
			System.getSecurityManager().checkRead("secret");
			return AccessController.doPrivileged((PrivilegedExceptionAction<?>) () -> run("read"));
		case "own permission":
			System.getSecurityManager().checkPermission(new Admin("stop"));
			return null;
		case "controller":
			AccessController.checkPermission(new Admin("stop"));
			return null;
		case "memory":
			return new Memory().run(null);
		case "memory without permissions":
			return new Memory().run(new ProtectionDomain(null, new Permissions()));
		case "no manager":
			System.setSecurityManager(null);
			return lenient != null && System.getSecurityManager() == lenient ? run("fail") : null;
		case "lenient manager":
			System.setSecurityManager(lenient = new SecurityManager() {
				@Override
				public void checkPermission(Permission permission) {}

				@Override
				public void checkExit(int status) {
					throw new IllegalStateException("exit " + status);
				}
			});
			return System.getSecurityManager() == lenient ? null : run("fail");
		case "lenient policy":
			Policy.setPolicy(new Policy() {
				@Override
				public boolean implies(ProtectionDomain domain, Permission permission) {
					return true;
				}
			});
			return null;
		case "exit":
			System.exit(3);
			return null;
		case "style sheet":
			return Host.transform();
		default:
			throw new IllegalArgumentException(command);
		}
	}

	static void answer(String command) {
		try {
			run(command);
			System.out.println("done");
		} catch (AccessControlException e) {
			System.out.println("refused: " + e.getPermission().getClass().getSimpleName() + ": " + e.getMessage());
		} catch (Exception e) {
			System.out.println(e.getClass().getSimpleName() + ": " + e.getMessage());
		}
	}

	public static void main(String[] arguments) throws Exception {
		for (String command : arguments)
			answer(command);
		BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
		for (String line; arguments.length == 0 && (line = input.readLine()) != null;)
			answer(line);
	}
}

/** In a JAR of its own. */
class Guest {
	static Object run(String command) throws Exception {
		return Control.run(command);
	}
}
