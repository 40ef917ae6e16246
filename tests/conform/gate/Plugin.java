// SPDX-License-Identifier: GPL-2.0-or-later
import java.util.concurrent.Callable;
import java.util.function.Function;

/** Puts a frame of another JAR below a command of Commands. */
public class Plugin implements Function<Callable<Object>, Object> {
	public Object apply(Callable<Object> command) {
		try {
			return command.call();
		} catch (Exception e) {
			return e;
		}
	}
}
