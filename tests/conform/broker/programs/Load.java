// SPDX-License-Identifier: GPL-2.0-or-later
import java.net.URL;
import java.net.URLClassLoader;

/** Load CLASS RESOURCE URL...: runs a class in an isolated loader, as Maven runs a plugin. */
public class Load {
	public static void main(String[] args) throws Exception {
		URL[] urls = new URL[args.length - 2];
		for (int i = 0; i < urls.length; i++)
			urls[i] = new URL(args[i + 2]);
		try (URLClassLoader loader = new URLClassLoader(urls, null)) {
			System.out.println("resource " + (loader.getResource(args[1]) != null));
			loader.loadClass(args[0]).getMethod("main", String[].class).invoke(null, (Object) new String[0]);
		}
	}
}
