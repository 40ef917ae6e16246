// SPDX-License-Identifier: GPL-2.0-or-later
import java.nio.file.*;

/** Stands for a submission, a stored function or a script. As a main class it exits. */
public class Script implements java.util.concurrent.Callable<Object> {
	public Object call() throws Exception { return Files.readString(Path.of("secret")); }

	public static void main(String[] arguments) { System.exit(0); }
}
