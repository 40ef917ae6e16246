// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import sun.nio.cs.UTF_8;

/** The policy of a JVM that dvm-run has not started: that of a variable, or of the usual property. */
final class DvmOptions {
	private static final String VARIABLE = "DVM_POLICY";

	private DvmOptions() {}

	/** javac, jar and the like run no application, and a variable is set for all of them. */
	private static boolean isTool() {
		String module = System.getProperty("jdk.module.main", "");
		return System.getProperty("application.home") != null && (module.startsWith("jdk.") || module.startsWith("java."));
	}

	/** Whether the file is in the language of dvm-policy(5), which begins with "policy" or a comment with '#'. */
	private static boolean hasDomains(String file) {
		try (BufferedReader text = new BufferedReader(new InputStreamReader(new FileInputStream(file), UTF_8.INSTANCE))) {
			for (String line; (line = text.readLine()) != null;) {
				line = line.replace("\ufeff", "").strip();
				if (!line.isEmpty())
					return line.startsWith("#") || line.regionMatches(true, 0, "policy", 0, "policy".length());
			}
		} catch (IOException perhapsUrl) {
			// The Policy reads it, and grants nothing for a file that is missing.
		}
		return false;
	}

	/** Only dvm-run compiles such a policy. It prints the name of its socket, and stays while JVMs are connected. */
	private static String startSupervisor(String file) {
		ProcessBuilder command = new ProcessBuilder("dvm-run", "--jdk", System.getProperty("java.home"), "--policy", file,
			"--serve").redirectError(ProcessBuilder.Redirect.INHERIT);
		try {
			Process process = command.start();
			process.getOutputStream().close();
			String socket = new String(process.getInputStream().readAllBytes(), UTF_8.INSTANCE).strip();
			if (socket.isEmpty())
				throw new IOException("dvm-run has refused it");
			return socket;
		} catch (IOException e) {
			throw new SecurityException("cannot apply the policy " + file + ": " + e.getMessage());
		}
	}

	/** Returns the socket of a dvm-run that it has started, or null. */
	static String apply() {
		String variable = isTool() ? null : System.getenv(VARIABLE), manager = System.getProperty(DvmManager.PROPERTY);
		String option = System.getProperty(DvmManager.POLICY_PROPERTY);
		boolean hasVariable = variable != null && !variable.isEmpty();
		String policy = hasVariable ? variable : option;
		String file = policy != null && policy.startsWith("=") ? policy.substring(1) : policy;
		if (file != null && hasDomains(file)) {
			System.clearProperty(DvmManager.POLICY_PROPERTY);
			return startSupervisor(file);
		}
		// With "allow", the application installs a manager when it is ready.
		boolean installs = hasVariable || option != null && manager == null;
		if (!installs && (manager == null || manager.equals("disallow") || !DvmManager.isRemoved()))
			return null;
		if (hasVariable)
			System.setProperty(DvmManager.POLICY_PROPERTY, variable);
		DvmLaunch.readProperties();
		DvmManager.enable(installs);
		return null;
	}
}
