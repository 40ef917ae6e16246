// SPDX-License-Identifier: GPL-2.0-or-later
import java.lang.reflect.Field;

/** Has Metered use what it will, and reads the meter. It is not metered itself. */
public final class Meters {
	private static final String[] FIELDS = { "work", "octets", "threads", "resources" };

	private Meters() {
	}

	private static Field field(String name) throws Exception {
		final Field field = Class.forName("dvm.Meter").getDeclaredField(name);

		if (field.canAccess(null))
			throw new AssertionError("whoever is metered can set " + name);
		field.setAccessible(true);
		return field;
	}

	private static void reset(long limit) throws Exception {
		for (String name : FIELDS)
			field(name).setLong(null, limit);
		field("over").set(null, null);
	}

	private static void print(long from, int sign) throws Exception {
		final StringBuilder line = new StringBuilder();

		for (String name : FIELDS)
			line.append(line.length() == 0 ? "" : " ").append(name).append(' ').append(from + sign * field(name).getLong(null));
		System.out.println(line);
	}

	public static void main(String[] args) throws Exception {
		/* as it was made */
		print(0, 1);

		final long much = 1L << 40;
		reset(much);
		System.out.println(Metered.counted());
		print(much, -1);

		for (String what : new String[] { "forever", "caught", "atLast", "locked", "deep", "arrays", "threads", "files" }) {
			final String[] said = { "nothing" };
			final Thread thread = new Thread(null, () -> {
				try {
					Metered.run(what);
				} catch (Throwable e) {
					said[0] = e.toString();
				}
			}, what, 1 << 26);

			reset(much);
			field(what.equals("arrays") ? "octets" : what.equals("threads") ? "threads" : what.equals("files") ? "resources" : "work")
					.setLong(null, what.equals("threads") ? 20 : 100000);
			thread.start();
			thread.join();
			/* a thread that it started could still trip the meter after the next reset */
			for (Thread other : Thread.getAllStackTraces().keySet())
				if (!other.isDaemon() && other != Thread.currentThread())
					other.join();
			System.out.println(what + ": " + said[0]);
		}
	}
}
