// SPDX-License-Identifier: GPL-2.0-or-later
import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.*;

/**
 * Prints the process's CPU microseconds for an empty task that is submitted 50 frames deep, after as many that warm
 * up. Arguments: executor or forkjoin; the number of tasks; and the classes to load first.
 */
public class Tasks {
	static final int DEPTH = 50, BATCH = 1000;

	static void submit(Executor executor, int depth, int count) throws Exception {
		if (depth > 2) { // main() and this frame
			submit(executor, depth - 1, count);
			return;
		}
		for (int done = 0; done < count; done += BATCH) {
			CountDownLatch left = new CountDownLatch(BATCH);
			for (int i = 0; i < BATCH; i++)
				executor.execute(left::countDown);
			left.await();
		}
	}

	public static void main(String[] arguments) throws Exception {
		ExecutorService executor = arguments[0].equals("executor") ? Executors.newFixedThreadPool(2) : new ForkJoinPool(2);
		int count = Integer.parseInt(arguments[1]);
		for (int i = 2; i < arguments.length; i++)
			Class.forName(arguments[i]);
		OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
		for (int round = 0; round < 4; round++)
			submit(executor, DEPTH, count / 4);
		long start = system.getProcessCpuTime();
		submit(executor, DEPTH, count);
		System.out.println((system.getProcessCpuTime() - start) / 1e3 / count);
		executor.shutdown();
	}
}

/** Stands for a second JAR. */
class Other {}
