// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.BufferedReader;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import sun.nio.cs.UTF_8;

/** The policy of a JVM that dvm-run has not started: that of a variable, or of the usual property. */
final class DvmOptions {
	private static final String VARIABLE = "DVM_POLICY", BROKER_VARIABLE = "DVM_BROKER";

	private DvmOptions() {}

	/** The variable is set for all programs of the JDK. Returns null if it is not set, or not meant for this one. */
	private static String readVariable(String name) {
		String variable = System.getenv(name), module = System.getProperty("jdk.module.main", "");
		if (variable == null || variable.isEmpty())
			return null;
		if (System.getProperty("application.home") == null) // bin/java
			return variable;
		switch (module) {
		// These run no application.
		case "java.base", "jdk.hotspot.agent", "jdk.jartool", "jdk.jcmd", "jdk.jconsole", "jdk.jdeps", "jdk.jdi", "jdk.jfr",
			"jdk.jlink", "jdk.jpackage", "jdk.jstatd":
			return null;
		// These cannot work under an application's policy.
		case "jdk.compiler", "jdk.javadoc":
			System.err.println("warning: " + name + " does not apply to this tool or to the plugins that it loads");
			return null;
		default:
			return variable;
		}
	}

	/** Takes a value of the property, in which "=" excludes all other policy files. */
	private static String fileOf(String policy) {
		return policy != null && policy.startsWith("=") ? policy.substring(1) : policy;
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
	private static String startSupervisor(String purpose, List<String> options) {
		ProcessBuilder command = new ProcessBuilder("dvm-run", "--jdk", System.getProperty("java.home"), "--serve")
			.redirectError(ProcessBuilder.Redirect.INHERIT);
		command.command().addAll(options);
		try {
			Process process = command.start();
			process.getOutputStream().close();
			String socket = new String(process.getInputStream().readAllBytes(), UTF_8.INSTANCE).strip();
			if (socket.isEmpty())
				throw new IOException("dvm-run has refused it");
			return socket;
		} catch (IOException e) {
			throw new SecurityException("cannot " + purpose + ": " + e.getMessage());
		}
	}

	/** Takes URLs between blanks. */
	private static String joinBrokers(String urls) {
		ArrayList<String> options = new ArrayList<>();
		for (String url : urls.split(" "))
			if (!url.isEmpty())
				options.addAll(List.of("--broker", url));
		for (String[] option : new String[][] { { "DVM_SITE", "--site" }, { "DVM_CACHE", "--cache" } }) {
			String value = System.getenv(option[0]);
			if (value != null && !value.isEmpty())
				options.addAll(List.of(option[1], value));
		}
		return startSupervisor("join the broker " + urls, options);
	}

	/** Returns the socket of a dvm-run that it has started, or null. */
	static String apply() {
		String variable = readVariable(VARIABLE), manager = System.getProperty(DvmManager.PROPERTY);
		String brokers = readVariable(BROKER_VARIABLE);
		String option = System.getProperty(DvmManager.POLICY_PROPERTY);
		if (brokers != null && (variable != null || option != null))
			throw new SecurityException((variable != null ? VARIABLE : "-D" + DvmManager.POLICY_PROPERTY) + " and "
				+ BROKER_VARIABLE + " both supply a policy; remove one of them");
		if (brokers != null)
			return joinBrokers(brokers);
		boolean hasVariable = variable != null;
		String file = fileOf(hasVariable ? variable : option);
		if (option != null && !new File(file).getAbsoluteFile().equals(new File(fileOf(option)).getAbsoluteFile()))
			throw new SecurityException(VARIABLE + " and -D" + DvmManager.POLICY_PROPERTY + " name different policies, "
				+ file + " and " + fileOf(option) + "; remove one of them");
		if (file != null && hasDomains(file)) {
			System.clearProperty(DvmManager.POLICY_PROPERTY);
			return startSupervisor("apply the policy " + file, List.of("--policy", file));
		}
		// With "allow", the application installs a manager when it is ready.
		boolean installs = hasVariable || option != null && manager == null;
		if (!installs && (manager == null || manager.equals("disallow") || !DvmManager.isRemoved()))
			return null;
		if (hasVariable && (option == null || !option.startsWith("=")))
			System.setProperty(DvmManager.POLICY_PROPERTY, variable);
		if (installs && !hasVariable)
			DvmManager.advice = "; -D" + DvmManager.POLICY_PROPERTY + " alone turns the checks on at the start; with -D"
				+ DvmManager.PROPERTY + "=allow, they begin when the application installs a manager";
		DvmLaunch.readProperties();
		DvmManager.enable(installs);
		return null;
	}
}
