// SPDX-License-Identifier: GPL-2.0-or-later
import java.util.concurrent.Callable;

/** Host OFFENCE: the offender commits it; then the bystander, which shares a library with it, works. */
public class Host {
	static void report(String name, Callable<Object> call) throws Exception {
		try {
			System.out.println(name + ": " + call.call());
		} catch (Error e) {
			System.out.println(name + ": " + e);
		}
	}

	public static void main(String[] args) throws Exception {
		report("offender", () -> Offender.commit(args[0]));
		report("again", () -> Offender.commit("nothing"));
		report("bystander", Bystander::work);
	}
}

class Library {
	static int next(int n) {
		return n + 1;
	}
}

class Bystander {
	static Object work() throws InterruptedException {
		int n = 0;
		for (int i = 0; i < 5; i++) {
			Thread thread = new Thread();
			thread.start();
			thread.join();
			for (int k = new byte[1 << 20].length; k > 0; k--)
				n = Library.next(n);
		}
		return n;
	}
}

class Offender {
	static Object kept;

	static int ping(int n) {
		return n == 0 ? 1 : pong(n - 1) + pong(n - 1);
	}

	static int pong(int n) {
		return ping(n);
	}

	static void spin() {
		for (int n = 0;;)
			try {
				for (;;)
					n = Library.next(n);
			} catch (Throwable ignored) {
			}
	}

	static Object commit(String offence) {
		if (offence.equals("loop"))
			spin();
		if (offence.equals("recursion"))
			return ping(60);
		while (offence.equals("memory"))
			kept = new byte[1000];
		while (offence.equals("threads"))
			new Thread().start();
		return System.lineSeparator().isEmpty();
	}
}
