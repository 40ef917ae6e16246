// SPDX-License-Identifier: GPL-2.0-or-later
import java.security.*;

/** Each class has its own JAR. Only a run with an argument makes the calls from the other classes to this one. */
@SuppressWarnings("removal")
public class Reflecting {
	static void reflect() {
		Reflecting.class.getConstructors()[0].setAccessible(true);
	}

	static void bind() {
		reflect();
	}

	static void bindPrivileged() {
		AccessController.doPrivileged((PrivilegedAction<Void>) () -> {
			reflect();
			return null;
		});
	}

	public static void main(String[] arguments) {
		boolean restarts = arguments.length > 0;
		Early.start(restarts);
		bind();
		bindPrivileged();
		Late.start(restarts);
		Shielded.start(restarts);
	}
}

class Early {
	static void start(boolean restarts) {
		if (restarts)
			Reflecting.bind();
	}
}

class Late {
	static void start(boolean restarts) {
		if (restarts)
			Reflecting.bind();
	}
}

class Shielded {
	static void start(boolean restarts) {
		if (restarts)
			Reflecting.bindPrivileged();
	}
}
