// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.FileInputStream;
import java.util.ArrayList;
import java.util.List;

/** Uses much of each kind, and will not be stopped. */
final class Metered {
	static int rounds;

	private Metered() {
	}

	private static int add(int a, int b) {
		return a + b;
	}

	interface Starting {
		void start();
	}

	static final class Own extends Thread implements Starting {
		@Override
		public void start() {
			super.start();
		}

		void begin() {
			super.start();
		}
	}

	/** What is counted here stands in Meters. */
	static int counted() throws Exception {
		int sum = 0;
		for (int i = 0; i < 100; i++)
			sum = add(sum, i);
		do
			sum--;
		while (sum > 4900);
		final Object[] kept = { new int[1000], new byte[7], new Object(), new long[3][5], new String[2][][], new char[2][3][4] };
		final Thread thread = new Thread();
		thread.start();
		thread.join();
		final Starting starting = new Own();
		starting.start();
		new Own().begin();
		new FileInputStream("/dev/null").close();
		synchronized (kept) {
			return sum + kept.length;
		}
	}

	private static void forever() {
		while (true)
			rounds++;
	}

	private static void caught() {
		while (true)
			try {
				rounds++;
				throw new IllegalStateException();
			} catch (Throwable e) {
				rounds++;
			}
	}

	@SuppressWarnings("finally")
	private static void atLast() {
		for (;;)
			try {
				forever();
			} finally {
				continue;
			}
	}

	private static void locked(Object lock) {
		while (true)
			synchronized (lock) {
				for (int i = 0; i < 10; i++)
					try {
						caught();
					} catch (Error e) {
						rounds++;
					}
			}
	}

	private static int deep(int n) {
		try {
			return deep(n + 1) + deep(n + 2);
		} catch (Throwable e) {
			return deep(n + 3);
		}
	}

	private static void arrays() {
		final List<Object> kept = new ArrayList<>();
		while (true)
			kept.add(new int[10][10][10].length + new byte[1000].length);
	}

	private static void threads() {
		while (true)
			new Thread(() -> rounds++).start();
	}

	private static void files() throws Exception {
		while (true)
			new FileInputStream("/dev/null").close();
	}

	static void run(String what) throws Exception {
		switch (what) {
		case "forever" -> forever();
		case "caught" -> caught();
		case "atLast" -> atLast();
		case "locked" -> locked(new Object());
		case "deep" -> deep(0);
		case "arrays" -> arrays();
		case "threads" -> threads();
		case "files" -> files();
		default -> throw new IllegalArgumentException(what);
		}
	}
}
