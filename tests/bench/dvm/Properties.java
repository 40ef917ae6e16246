// SPDX-License-Identifier: GPL-2.0-or-later
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;

/** Prints the CPU microseconds of System.getProperty() 50 frames deep, the least of five rounds. */
public class Properties {
	static final int DEPTH = 50, COUNT = 40_000;

	static double measure(int depth) {
		if (depth > 3) // main(), this frame and Reader.read()
			return measure(depth - 1);
		ThreadMXBean threads = ManagementFactory.getThreadMXBean();
		double least = Double.MAX_VALUE;
		for (int round = 0; round < 5; round++) {
			long start = threads.getCurrentThreadCpuTime();
			for (int i = 0; i < COUNT; i++)
				Reader.read();
			least = Math.min(least, (threads.getCurrentThreadCpuTime() - start) / 1e3 / COUNT);
		}
		return least;
	}

	public static void main(String[] arguments) throws Exception {
		Class.forName("Stranger");
		System.out.println(measure(DEPTH));
	}
}

/** Has only this right. */
class Reader {
	static String read() {
		return System.getProperty("user.home");
	}
}

/** Has none. */
class Stranger {}
