// SPDX-License-Identifier: GPL-2.0-or-later
import java.net.*;
import java.security.*;

/** Runs Reader as if it came from each of the given URLs, as the loaders of Spring Boot and Tomcat do. */
public class Nested extends SecureClassLoader {
	public static void main(String[] locations) throws Exception {
		byte[] code = Nested.class.getResourceAsStream("Reader.class").readAllBytes();
		byte[] input = System.in.readAllBytes();
		for (String location : locations) {
			URL url = new URL(null, location, new URLStreamHandler() {
				protected URLConnection openConnection(URL unused) {
					throw new AssertionError();
				}
			});
			System.setIn(new java.io.ByteArrayInputStream(input));
			new Nested().defineClass("Reader", code, 0, code.length, new CodeSource(url, (CodeSigner[]) null))
				.getMethod("main", String[].class).invoke(null, (Object) new String[0]);
		}
	}
}
