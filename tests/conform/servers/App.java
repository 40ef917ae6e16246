// SPDX-License-Identifier: GPL-2.0-or-later
import java.nio.file.*;

/** The application of the guide: reads one file that it may, and one that it may not. */
public class App {
	public static void main(String[] arguments) throws Exception {
		System.out.println(Files.readString(Path.of(System.getProperty("app.home"), "data/file")));
		try {
			Files.readString(Path.of("app.policy"));
		} catch (SecurityException e) {
			System.out.println("refused");
		}
	}
}
