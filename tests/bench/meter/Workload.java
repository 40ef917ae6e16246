// SPDX-License-Identifier: GPL-2.0-or-later
import java.lang.management.ManagementFactory;
import org.bouncycastle.crypto.digests.SHA256Digest;

/** Workload NAME: prints the CPU milliseconds of the fastest of several repetitions, and a result. */
public class Workload {
	static long sum(int[] values) {
		long total = 0;
		for (int value : values)
			total += value;
		return total;
	}

	static long arraySum() {
		int[] values = new int[4096];
		long total = 0;
		for (int i = 0; i < 20000; i++) {
			values[i % values.length] = i;
			total += sum(values);
		}
		return total;
	}

	static long sha256() {
		SHA256Digest digest = new SHA256Digest();
		byte[] block = new byte[65536];
		for (int i = 0; i < 200; i++)
			digest.update(block, 0, block.length);
		digest.doFinal(block, 0);
		return block[0];
	}

	public static void main(String[] args) {
		long best = Long.MAX_VALUE, result = 0;
		for (int i = 0; i < 8; i++) {
			long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
			result = args[0].equals("sha256") ? sha256() : arraySum();
			best = Math.min(best, ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start);
		}
		System.out.println(best / 1e6 + " " + result);
	}
}
