// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.File;
import java.net.*;
import java.security.*;

/** Each class has its own JAR. The arguments name the users of Lazy, in their order. */
public class Racing {
	public static void main(String[] arguments) throws Exception {
		ClassLoader child = new URLClassLoader(new URL[] { new File("Separate.jar").toURI().toURL() });
		child.loadClass("Separate");
		Class.forName("Sooner");
		for (String name : arguments)
			Class.forName(name).getDeclaredMethod("use").invoke(null);
		Lazy.Guarded.use();
	}
}

@SuppressWarnings("removal")
class Lazy {
	static {
		System.getProperty("shared.property");
		System.getenv("shared.variable");
		AccessController.doPrivileged((PrivilegedAction<String>) () -> System.getProperty("own.privileged"));
	}

	static Class<?> use() {
		return sun.misc.Signal.class;
	}

	/** No other JAR may get one of these rights. */
	static class Guarded {
		static {
			new File("own.file").exists();
			System.setProperty("own.written", "");
			Racing.class.getConstructors()[0].setAccessible(true);
			System.getenv();
			try {
				new ServerSocket(0, 1, InetAddress.getLoopbackAddress()).close();
			} catch (java.io.IOException e) {
				throw new IllegalStateException(e);
			}
		}

		static void use() {
			System.getProperty("own.plain");
		}
	}
}

class Winner {
	static void use() {
		Lazy.use();
	}
}

class Sooner {
	static void use() {
		Lazy.use();
	}
}

class Later {
	static void use() {
		Lazy.use();
	}
}

class Separate {}

/** Reads more settings than the learner shares. */
class Greedy {
	static {
		for (int i = 0; i < 4000; i++)
			System.getProperty("setting." + i);
	}

	static void use() {}
}

/** The first check of its JVM concerns a file. */
@SuppressWarnings("removal")
class Prompt {
	public static void main(String[] arguments) {
		File own = new File("Prompt.jar").getAbsoluteFile();
		Policy.getPolicy();
		System.setSecurityManager(new SecurityManager());
		System.out.print(own.exists());
	}
}
