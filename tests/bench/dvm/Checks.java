// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.FileInputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;

/**
 * Prints the CPU microseconds to open and close a file at stack depths 10 and 200, the least of five rounds.
 * Arguments: the file, and optionally a class to load first.
 */
public class Checks {
	static double measure(String file, int depth, int count) throws Exception {
		if (depth > 3) // main(), this frame and Library.open()
			return measure(file, depth - 1, count);
		ThreadMXBean threads = ManagementFactory.getThreadMXBean();
		double least = Double.MAX_VALUE;
		for (int round = 0; round < 5; round++) {
			long start = threads.getCurrentThreadCpuTime();
			for (int i = 0; i < count; i++)
				Library.open(file);
			least = Math.min(least, (threads.getCurrentThreadCpuTime() - start) / 1e3 / count);
		}
		return least;
	}

	public static void main(String[] arguments) throws Exception {
		if (arguments.length > 1)
			Class.forName(arguments[1]);
		System.out.println(measure(arguments[0], 10, 20000) + " " + measure(arguments[0], 200, 3000));
	}
}

class Library {
	public static void open(String file) throws Exception {
		new FileInputStream(file).close();
	}
}

/** Has no rights; once it is loaded, every check walks the stack. */
class Bystander {}
