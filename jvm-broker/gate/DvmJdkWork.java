// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import static jdk.internal.misc.DvmOperation.DELETE;
import static jdk.internal.misc.DvmOperation.READ;
import static jdk.internal.misc.DvmOperation.REFLECT;
import static jdk.internal.misc.DvmOperation.RESOLVE;
import static jdk.internal.misc.DvmOperation.WRITE;

import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.concurrent.ForkJoinTask;

/**
 * Finds the code for which the JDK works, where that depends on the target: the operator, or the owner of an object or
 * of a class path. A frame is "class#method".
 */
final class DvmJdkWork {
	private static final int ACCESS = READ | WRITE | DELETE;

	/** Frames that read classes and resources from a class path. */
	private static final String[] CLASS_PATH_READERS = { "java.lang.ClassLoader", "java.net.URLClassLoader",
		"java.util.ResourceBundle", "java.util.ServiceLoader", "jdk.internal.loader." };
	/** Frames that work for the owner of an object. Each has the hook DvmOwnerHooks.actFor(). */
	private static final String[] OWNED = { "java.util.logging.FileHandler#rotate",
		"jdk.jfr.internal.PlatformRecording#stop", "jdk.jfr.internal.ShutdownHook#dump" };
	/** The frames with which the JVM begins a diagnostic command of jcmd. */
	private static final String[] COMMANDS = { "jdk.internal.agent.Agent#", "jdk.internal.vm.ThreadDumper#",
		"jdk.jfr.internal.dcmd." };
	private static final String[] FONTS = { "sun.awt.FcFontManager", "sun.font." };
	private static final String[] PREFERENCES = { "java.util.prefs.FileSystemPreferences" };
	/** The JDK saves changed preferences on two threads, which their first user has started. */
	private static final String[] SAVING = { "java.util.prefs.FileSystemPreferences#syncWorld" };
	private static final String[] UNLOCKING = { "java.util.logging.FileHandler#close" };
	private static final String[] LOGIN = { "sun.security.provider.ConfigFile" };
	private static final String[] SEEDING = { "sun.security.provider.NativePRNG" };
	private static final String[] RECORDER = { "jdk.jfr.internal.Repository", "jdk.jfr.internal.ChunkInputStream",
		"jdk.jfr.internal.ChunksChannel", "jdk.jfr.internal.FilePurger", "jdk.jfr.internal.consumer.RepositoryFiles",
		"jdk.jfr.internal.consumer.EventDirectoryStream" };
	/** The flight recorder names its directory after the time, the process id and perhaps a number. */
	private static final String REPOSITORY = "/????_??_??_??_??_??_";

	private static final Place[] PLACES = {
		new Place(FONTS, READ, "/usr", "/share/fonts*", "/share/*/fonts*", "/local/share/fonts*",
			"/X11R6/lib/X11/fonts*"),
		new Place(FONTS, READ, "/var", "/lib/defoma/*"),
		new Place(FONTS, READ, DvmLaunch.home, "/.fonts*", "/.local/share/fonts*"),
		new Place(FONTS, ACCESS, DvmLaunch.home, "/.java", "/.java/fonts", "/.java/fonts/*"),
		new Place(PREFERENCES, READ, DvmLaunch.userPreferences, "", "/.java/.userPrefs/*"),
		new Place(PREFERENCES, READ | WRITE, DvmLaunch.userPreferences, "/.java", "/.java/.userPrefs",
			"/.java/.userPrefs/.userRootModFile.*"),
		new Place(PREFERENCES, READ, DvmLaunch.systemPreferences, "", "/.systemPrefs/*"),
		new Place(PREFERENCES, READ | WRITE, DvmLaunch.systemPreferences, "/.systemPrefs",
			"/.systemPrefs/.systemRootModFile"),
		new Place(PREFERENCES, READ | WRITE, DvmLaunch.javaHome, "/.systemPrefs", "/.systemPrefs/.systemRootModFile"),
		new Place(LOGIN, READ, DvmLaunch.home, "/.java.login.config"),
		new Place(LOGIN, READ, DvmLaunch.loginConfiguration, ""),
		new Place(SEEDING, WRITE, "/dev", "/random", "/urandom"),
	};
	private static final Place[] SAVED = {
		new Place(SAVING, ACCESS, DvmLaunch.userPreferences, "/.java/.userPrefs/*"),
		new Place(SAVING, ACCESS, DvmLaunch.systemPreferences, "/.systemPrefs/*"),
	};
	/** A handler deletes only the lock file that it has opened for writing. */
	private static final Place LOCK = new Place(UNLOCKING, DELETE, "/", "/*.lck");

	/** Files that some frames use for themselves: patterns below a root, which may be null. */
	private static final class Place {
		final String[] frames, patterns;
		final int operations;
		final String root;

		Place(String[] frames, int operations, String root, String... patterns) {
			this.frames = frames;
			this.operations = operations;
			this.root = root;
			this.patterns = patterns;
		}

		boolean covers(String frame, int operation, String path) {
			if (root == null || path == null || (operations & operation) == 0 || !startsWithAny(frame, frames))
				return false;
			String resolved = DvmPaths.target(root, true).path();
			if (resolved == null || !path.startsWith(resolved))
				return false;
			String rest = resolved.equals("/") ? path : path.substring(resolved.length());
			for (String pattern : patterns)
				if (DvmMatcher.glob(pattern, rest))
					return true;
			return false;
		}
	}

	private final DvmPolicy policy;
	private final DvmTarget target;
	/** The operation that it really is. */
	int operation;

	DvmJdkWork(DvmPolicy policy, int operation, DvmTarget target) {
		this.policy = policy;
		this.operation = operation;
		this.target = target;
	}

	static boolean startsWithAny(String name, String[] prefixes) {
		for (String prefix : prefixes)
			if (name.startsWith(prefix))
				return true;
		return false;
	}

	static boolean readsClassPath(String frame) {
		return startsWithAny(frame, CLASS_PATH_READERS);
	}

	/** The work above a frame of such a class has a submitter. */
	static boolean runsTask(Class<?> type) {
		return type == DvmTaskHooks.class || type == ForkJoinTask.class || DvmCallback.class.isAssignableFrom(type);
	}

	static String nameOf(StackFrame frame) {
		return frame.getDeclaringClass().getName() + "#" + frame.getMethodName();
	}

	private static boolean isOwned(StackFrame frame) {
		if (!DvmClasses.isSystem(frame.getDeclaringClass()))
			return false;
		String name = nameOf(frame);
		for (String owned : OWNED)
			if (name.equals(owned))
				return true;
		return false;
	}

	static int countOwned(List<StackFrame> frames) {
		int count = 0;
		for (StackFrame frame : frames)
			if (isOwned(frame))
				count++;
		return count;
	}

	/** Whether a stack without application code runs a command of the operator. */
	static boolean servesOperator(List<StackFrame> frames) {
		return startsWithAny(nameOf(frames.get(frames.size() - 1)), COMMANDS);
	}

	/**
	 * Examines the JDK's frames above all application code. Returns the code that they act for, which is empty for the
	 * JDK itself, or null if they act for their caller.
	 */
	DvmContext findOwner(List<StackFrame> frames) {
		boolean opensJarUrl = false;
		for (StackFrame frame : frames) {
			Class<?> type = frame.getDeclaringClass();
			if (!DvmLabel.of(type).context.isEmpty())
				return opensJarUrl ? DvmClassPath.ownerIfVisible(target, type.getClassLoader()) : null;
			if (runsTask(type))
				return null;
			if (!DvmClasses.isSystem(type) || DvmWalk.isGate(type))
				continue;
			String name = nameOf(frame);
			if (isOwnOperation(name))
				return DvmContext.EMPTY;
			if (target.kind != DvmTarget.FILE)
				continue;
			refineOperation(name, frame.getMethodName());
			if (isAmended(name) || usesOwnFile(name) || savesPreferences(name) || LOCK.covers(name, operation, target.path()))
				return DvmContext.EMPTY;
			if (isOwned(frame))
				return DvmThread.current().owners[countOwned(frames) - 1];
			if ((operation & READ) == 0)
				continue;
			DvmContext owner = readsClassPath(name) ? DvmClassPath.owner(policy, target) : null;
			if (owner != null)
				return owner;
			opensJarUrl |= name.startsWith("sun.net.www.protocol.jar.JarURLConnection#");
		}
		return null;
	}

	private boolean savesPreferences(String frame) {
		for (Place place : SAVED)
			if (place.covers(frame, operation, target.path()))
				return DvmOwnerHooks.editorsAllow(policy, operation, target);
		return false;
	}

	private boolean isOwnOperation(String frame) {
		if (frame.startsWith("jdk.internal.misc.CDS$ProcessLauncher#")) // for -XX:AOTCacheOutput
			return true;
		if (operation == RESOLVE)
			return frame.equals("java.net.InetAddress#getLocalHost");
		// JDK 17's flight recorder generates a class for each type of event.
		return operation == REFLECT && frame.startsWith("jdk.jfr.internal.SecuritySupport");
	}

	private void refineOperation(String frame, String method) {
		if ((operation & READ) == 0 || !frame.startsWith("sun.nio.fs."))
			return;
		if (operation == DvmOperation.STAT && method.equals("implDelete"))
			operation = DELETE;
		else if (operation == DvmOperation.STAT && (method.equals("move") || method.equals("copy")) || method.equals("setTimes"))
			operation = WRITE;
	}

	static boolean usesFixedPlace(String frame, int operation, String path) {
		for (Place place : PLACES)
			if (place.covers(frame, operation, path))
				return true;
		return false;
	}

	private boolean isAmended(String frame) {
		int kind = (operation & READ) != 0 ? DvmAmendments.READ : DvmAmendments.CHANGE;
		return DvmAmendments.include(frame, kind, DvmAmendments.Scope.ALWAYS);
	}

	boolean usesOwnFile(String frame) {
		if ((operation & READ) != 0 && frame.endsWith("#<clinit>"))
			return true;
		if (usesFixedPlace(frame, operation, target.path()))
			return true;
		if (!startsWithAny(frame, RECORDER))
			return false;
		String own = REPOSITORY + ProcessHandle.current().pid();
		for (String base : DvmLaunch.repositories)
			if (new Place(RECORDER, ACCESS, base, "", own, own + "/*", own + "_*").covers(frame, operation, target.path()))
				return true;
		return false;
	}
}
