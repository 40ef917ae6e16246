// SPDX-License-Identifier: GPL-2.0-or-later
/** Has another program run, and says how often the JDK's own methods have called the hooks by then. */
public final class Hooked {
	private Hooked() {
	}

	public static void main(String[] args) throws Throwable {
		final String[] rest = java.util.Arrays.copyOfRange(args, 1, args.length);

		try {
			Class.forName(args[0]).getMethod("main", String[].class).invoke(null, (Object) rest);
		} finally {
			final Class<?> hook = Class.forName("java.lang.DVMHook");

			System.err.println(hook.getField("entered").getLong(null) + " " + hook.getField("left").getLong(null) + " "
					+ hook.getField("guarded").getLong(null) + " "
					+ (Long.MAX_VALUE - (Long) Class.forName("java.lang.Meter").getMethod("workLeft").invoke(null)));
		}
	}
}
