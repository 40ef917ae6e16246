// SPDX-License-Identifier: GPL-2.0-or-later

/** Each class has its own JAR. Only a run with an argument makes the call from the other class to this one. */
public class Reflecting {
	static void reflect() {
		Reflecting.class.getConstructors()[0].setAccessible(true);
	}

	public static void main(String[] arguments) {
		reflect();
		Idle.start(arguments.length > 0);
	}
}

class Idle {
	static void start(boolean restarts) {
		if (restarts)
			Reflecting.reflect();
	}
}
