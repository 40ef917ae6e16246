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

	static long h2() throws java.sql.SQLException {
		try (java.sql.Connection connection = java.sql.DriverManager.getConnection("jdbc:h2:mem:")) {
			java.sql.Statement statement = connection.createStatement();
			statement.execute("create table t(id int primary key, k int, name varchar) as "
					  + "select x, mod(x * 7919, 100), 'n' || x from system_range(1, 10000)");
			long total = 0;
			for (int i = 0; i < 15; i++) {
				java.sql.ResultSet rows = statement.executeQuery("select a.k, count(*) from t a "
					+ "join t b on b.id = a.k + " + i + " where a.name like '%1%' group by a.k");
				while (rows.next())
					total += rows.getLong(2);
			}
			return total;
		}
	}

	public static void main(String[] args) throws Exception {
		long best = Long.MAX_VALUE, result = 0;
		for (int i = 0; i < (args[0].equals("h2") ? 25 : 8); i++) {
			long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
			result = args[0].equals("sha256") ? sha256() : args[0].equals("h2") ? h2() : arraySum();
			best = Math.min(best, ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start);
		}
		System.out.println(best / 1e6 + " " + result);
	}
}
