// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A host application. policy-demo gives its plugin a directory of its own. */
public class Shop {
	public static void main(String[] arguments) throws IOException {
		System.out.println("the host reads secret: " + Files.readString(Path.of("secret")).strip());
		for (String name : new String[] { "data/prices", "secret" })
			System.out.println("the plugin reads " + name + ": " + Plugin.read(name));
	}
}

class Plugin {
	static String read(String name) throws IOException {
		try {
			return Files.readString(Path.of(name)).strip();
		} catch (SecurityException refused) {
			return refused.toString();
		}
	}
}
