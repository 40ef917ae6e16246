// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.Arrays;

/** The places that the operator chose. Any code can set the system properties later, so they are read at the start. */
final class DvmLaunch {
	static String home, javaHome, userPreferences, systemPreferences;
	/** Null if there is none. */
	static String loginConfiguration;
	/** The directories in which the flight recorder has been told to create its own. */
	static volatile String[] repositories;

	private DvmLaunch() {}

	static synchronized void addRepository(String path) {
		String[] more = Arrays.copyOf(repositories, repositories.length + 1);
		more[more.length - 1] = path;
		repositories = more;
	}

	static void readProperties() {
		home = System.getProperty("user.home");
		javaHome = System.getProperty("java.home");
		repositories = new String[] { System.getProperty("java.io.tmpdir") };
		userPreferences = System.getProperty("java.util.prefs.userRoot", home);
		systemPreferences = System.getProperty("java.util.prefs.systemRoot", "/etc/.java");
		loginConfiguration = System.getProperty("java.security.auth.login.config");
		for (String prefix : new String[] { "=", "file:" })
			if (loginConfiguration != null && loginConfiguration.startsWith(prefix))
				loginConfiguration = loginConfiguration.substring(prefix.length());
	}
}
