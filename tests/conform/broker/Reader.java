// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;

/** Opens each file that a line of the standard input names, and prints the outcome. */
public class Reader {
	public static void main(String[] args) throws IOException {
		BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
		for (String path; (path = lines.readLine()) != null;)
			try {
				new FileInputStream(path).close();
				System.out.println("opened");
			} catch (SecurityException e) {
				System.out.println(e);
			}
	}
}
