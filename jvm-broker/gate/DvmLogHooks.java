// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.util.HashMap;
import java.util.List;
import java.util.StringTokenizer;

/**
 * Any code can configure java.util.logging, and the JDK opens the logs later, for the code that logs first. The authors
 * of the settings that name a log therefore need the right to it. A setting keeps its first author, because an update
 * writes the unchanged settings again.
 */
public final class DvmLogHooks {
	private static final int SETTINGS_MAX = 4096;
	private static final String MANAGER = "java.util.logging.LogManager", DEFAULT_PATTERN = "%h/java%u.log";

	/** The lock of DvmLogHooks protects the fields. */
	private static final class State {
		/** By name and value. */
		static final HashMap<List<String>, DvmContext> authors = new HashMap<>();
		/** The authors of all other settings: a subclass of LogManager, and the code that went beyond SETTINGS_MAX. */
		static DvmContext others = DvmContext.EMPTY;
		static boolean hadOtherPattern;
	}

	/** Finds the source of a setting in the JDK's frames above all other code. */
	private static final class Source extends DvmWalk {
		boolean isManager, isFile;

		@Override
		boolean visit(StackFrame frame) {
			Class<?> type = frame.getDeclaringClass();
			if (!type.getName().startsWith(MANAGER))
				return !isManager && (isGate(type) || type == java.util.Properties.class);
			isManager = true;
			if (!frame.getMethodName().endsWith("Configuration")) // the result of a mapper
				return false;
			isFile = !frame.getDescriptor().contains("InputStream");
			return !isFile;
		}
	}

	/** Only a handler's constructor without parameters takes the destination from the configuration. */
	private static final class Construction extends DvmWalk {
		private boolean hasParameters;

		@Override
		boolean visit(StackFrame frame) {
			if (!frame.getMethodName().equals("<init>"))
				return true;
			hasParameters = !frame.getDescriptor().equals("()V");
			return false;
		}

		static boolean isConfigured() {
			Construction walk = new Construction();
			walk.run(METHODS, DvmThread.current());
			return !walk.hasParameters;
		}
	}

	private DvmLogHooks() {}

	/** Takes the entries of every Properties object, so it tests the name before it walks the stack. */
	static void entryPutting(String name, String value) {
		boolean isList = name.endsWith("handlers") || name.endsWith(".target");
		boolean isNumber = name.endsWith(".count") || name.endsWith(".port");
		boolean isText = name.endsWith(".pattern") || name.endsWith(".host");
		if (!isList && !isNumber && !isText)
			return;
		Source source = new Source();
		source.run(DvmWalk.METHODS, DvmThread.current());
		if (!source.isManager)
			return;
		DvmContext code;
		if (source.isFile)
			code = DvmNamedFiles.settersOf("java.util.logging.config.file").with(DvmNamedFiles.settersOf("java.home"));
		else
			code = DvmStack.capture();
		if (isList)
			recordHandlers(value, code);
		else
			record(name, isNumber ? normalizeNumber(value.trim()) : value.trim(), code);
	}

	private static String normalizeNumber(String text) {
		try {
			return Integer.toString(Integer.parseInt(text));
		} catch (NumberFormatException ignoredByTheJdk) {
			return text;
		}
	}

	private static void recordHandlers(String list, DvmContext code) {
		char[] text = list.toCharArray();
		for (int i = 0; i < text.length; i++)
			if (Character.isWhitespace(text[i]))
				text[i] = ',';
		for (StringTokenizer words = new StringTokenizer(new String(text), ","); words.hasMoreTokens();)
			record("handlers", words.nextToken().trim(), code);
	}

	private static synchronized void record(String name, String value, DvmContext code) {
		State.hadOtherPattern |= name.endsWith(".pattern") && !value.equals(DEFAULT_PATTERN);
		if (State.authors.size() < SETTINGS_MAX)
			State.authors.putIfAbsent(List.of(name, value), code);
		else
			State.others = State.others.with(code);
	}

	private static synchronized DvmContext authorsOf(String name, Object value) {
		return State.authors.getOrDefault(List.of(name, value.toString()), State.others);
	}

	/** Code chooses the default pattern by naming the handler, or by removing another pattern. */
	private static synchronized DvmContext authorsOfDefault(String handler) {
		DvmContext authors = authorsOf("handlers", handler);
		return State.hadOtherPattern ? authors.with(DvmOwnerHooks.configurers()) : authors;
	}

	public static void settingReading(Object manager) {
		if (!DvmGate.active)
			return;
		DvmContext code = DvmLabel.of(manager.getClass()).context;
		synchronized (DvmLogHooks.class) {
			State.others = State.others.with(code);
		}
	}

	/** A FileHandler generates all its names in its constructor, and the first one before it creates its lock file. */
	public static void fileNamed(Object file, Object handler, String pattern, int generation) {
		if (!DvmGate.active)
			return;
		DvmContext authors = DvmContext.EMPTY;
		if (Construction.isConfigured()) {
			String type = handler.getClass().getName();
			authors = pattern.equals(DEFAULT_PATTERN) ? authorsOfDefault(type) : authorsOf(type + ".pattern", pattern);
			int count = DvmFields.getInt(handler, "count");
			if (count > 1)
				authors = authors.with(authorsOf(type + ".count", count));
		}
		if (pattern.contains("%t"))
			authors = authors.with(DvmNamedFiles.settersOf("java.io.tmpdir"));
		if (pattern.contains("%h") || pattern.contains("%t")) // %t falls back to the home directory
			authors = authors.with(DvmNamedFiles.settersOf("user.home"));
		String name = (String) DvmFileHooks.nameOf(file);
		checkWrite(authors, name);
		if (generation == 0)
			checkWrite(authors, name + ".lck");
		DvmOwnerHooks.addOwners(handler, authors);
	}

	private static void checkWrite(DvmContext authors, String name) {
		DvmTarget target = DvmPaths.target(name, true);
		DvmGate.decide(DvmChannel.policy(System.nanoTime()), authors, DvmOperation.WRITE, target);
	}

	public static void connecting(Object handler) {
		if (!DvmGate.active || !Construction.isConfigured())
			return;
		String type = handler.getClass().getName(), host = (String) DvmFields.get(handler, "host");
		int port = DvmFields.getInt(handler, "port");
		if (host == null || port == 0) // the JDK reports these
			return;
		DvmThread thread = DvmThread.current();
		DvmThread.Task task = thread.enter(handler, authorsOf(type + ".host", host).with(authorsOf(type + ".port", port)), false);
		try {
			DvmNetworkHooks.checkRequest(host, port);
		} finally {
			thread.task = task.outer;
		}
	}
}
