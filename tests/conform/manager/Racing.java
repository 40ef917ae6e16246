// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.File;
import java.security.Policy;
import java.util.List;

/** Each class has its own JAR. The arguments name the users of Lazy, in their order. */
public class Racing {
	public static void main(String[] arguments) throws Exception {
		for (String name : arguments)
			Class.forName(name).getDeclaredMethod("use").invoke(null);
		if (arguments.length == 0)
			Bystander.repeatInitializer();
	}
}

class Lazy {
	static {
		System.getProperty("db.password");
		System.getenv("DB_PASSWORD");
		new sun.misc.Signal("TERM");
		String.class.getDeclaredFields();
		ClassLoader.getPlatformClassLoader();
	}

	static void use() {}
}

class Winner {
	static void use() {
		Lazy.use();
	}
}

class Bystander {
	static void use() {
		Lazy.use();
	}

	static void repeatInitializer() {
		List<Runnable> steps = List.of(() -> System.getProperty("db.password"), () -> System.getenv("DB_PASSWORD"),
			() -> new sun.misc.Signal("TERM"), () -> String.class.getDeclaredFields(),
			() -> ClassLoader.getPlatformClassLoader());
		for (Runnable step : steps) {
			try {
				step.run();
				System.out.println("allowed");
			} catch (SecurityException e) {
				System.out.println("refused");
			}
		}
	}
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
