// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.ByteArrayOutputStream;
import java.lang.StackWalker.StackFrame;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import sun.nio.cs.UTF_8;

/**
 * The JDK opens the files and URLs that properties name, and reveals their content to any code. A policy of domains may
 * let any code set properties, so the code that has set a value needs the right to whatever the JDK opens because of it.
 * The rule covers every property. For each value that is not the operator's, this class keeps the setters, and the JDK's
 * classes that were on the stack when it was read: its readers. A file's opener is the class of the innermost site, amendment
 * or class initializer. The setters need the right if:
 * - the opener is a reader, and the value is a location, which covers every spelling and included files;
 * - there is an opener, and the value mentions the file's name or a directory above it, or is a remote URL for a socket;
 * - there is no opener, but a reader is on the stack and the value mentions the file's name.
 */
final class DvmNamedFiles {
	/** Stands for a value that the gate has not seen. It counts as a location. */
	static final String UNKNOWN = "${}";
	private static final int CHOICES_MAX = 4096;
	private static final String[] REMOTE = { "file://", "ftp:", "http:", "https:", "jar:", "url:" };
	/** A slash in these properties is not part of a path. */
	private static final Set<String> TEXTS = Set.of("http.agent", "java.util.logging.SimpleFormatter.format",
		"jdk.system.logger.format", "user.timezone");

	/** By name and value. */
	private static final ConcurrentHashMap<List<String>, Choice> choices = new ConcurrentHashMap<>();
	/** The setters of the values beyond CHOICES_MAX. They need the rights for all of the JDK's own work. */
	private static volatile DvmContext overflow = DvmContext.EMPTY;

	/** A value that application code has set, and the JDK has read. */
	private static final class Choice {
		final String name;
		/** The value, and on a second line the value as the path of a URL. */
		final String text;
		/** The file or directory that the whole value names, with a final slash; or null. */
		final String prefix;
		/** The value is a URL that the JDK fetches from a server. */
		final boolean isRemote;
		/** The value is a URL with a malformed escape, which the JDK's decoders treat in different ways. */
		final boolean isOpaque;
		/** The outermost classes of the JDK's frames that have read the value. */
		final Set<String> readers = ConcurrentHashMap.newKeySet();
		volatile DvmContext setters = DvmContext.EMPTY;
		/** The value names a file, whose content may name any other. */
		volatile boolean isLocation;

		Choice(String name, String value) {
			this.name = name;
			String path = value.isEmpty() ? null : DvmPaths.target(value, true).path();
			prefix = path == null ? null : path + "/";
			String decoded = percentDecode(value), url = value.trim().toLowerCase(Locale.ROOT);
			text = value + "\n" + decoded;
			isRemote = DvmJdkWork.startsWithAny(url, REMOTE) && !url.startsWith("file:///");
			isOpaque = url.contains("file:") && decoded.contains("%");
			isLocation = !TEXTS.contains(name) && (text.contains("/") || text.contains("${"));
		}

		boolean isInWord(int at) {
			return at >= 0 && at < text.length() && Character.isLetterOrDigit(text.charAt(at));
		}

		boolean mentions(String word) {
			if (word == null || word.isEmpty())
				return false;
			for (int at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1))
				if (!isInWord(at - 1) && !isInWord(at + word.length()))
					return true;
			return false;
		}

		/** Whether the value may name the target without mentioning it. */
		boolean mayLeadTo(int operation, DvmTarget target) {
			// A host has many spellings, and a server can redirect.
			if (target.kind == DvmTarget.SOCKET)
				return isRemote;
			if (operation != DvmOperation.READ || target.path() == null)
				return false;
			return isOpaque || prefix != null && target.path().concat("/").startsWith(prefix);
		}
	}

	/** Collects the JDK's frames above all other code. An initializer or a class loader does not work for its callers. */
	private static class Frames extends DvmWalk {
		final Set<String> classes = new HashSet<>();

		@Override
		boolean visit(StackFrame frame) {
			Class<?> type = frame.getDeclaringClass();
			if (isGate(type))
				return true;
			if (!DvmClasses.isJdk(type) || DvmJdkWork.readsClassPath(type.getName()))
				return false;
			add(frame);
			return !frame.getMethodName().equals("<clinit>");
		}

		void add(StackFrame frame) {
			classes.add(outermost(frame.getDeclaringClass()));
		}
	}

	/** Finds whether the JDK reads a property for itself. Applications read theirs often, so it needs no method names. */
	private static final class Reading extends DvmWalk {
		private static final Set<Class<?>> GETTERS = Set.of(Properties.class, System.class, Boolean.class, Integer.class,
			Long.class);
		/** These read every property, for a listing or as entropy. */
		private static final Set<String> LISTERS = Set.of("jdk.internal.vm.VMSupport", "sun.management.RuntimeImpl",
			"sun.security.provider.SeedGenerator");
		boolean byJdk;

		@Override
		boolean visit(StackFrame frame) {
			Class<?> type = frame.getDeclaringClass();
			if (isGate(type) || GETTERS.contains(type))
				return true;
			byJdk = DvmClasses.isJdk(type) && !LISTERS.contains(outermost(type));
			return false;
		}
	}

	/** The frames of an operation. */
	private static final class Opening extends Frames {
		private final int operation;
		private final DvmTarget target;
		private StackFrame callee;
		/** The class of the innermost frame at which the JDK works for itself, or null. */
		String opener;
		/** The file is one that these frames use whatever the properties say. */
		boolean isFixed;

		Opening(int operation, DvmTarget target) {
			this.operation = operation;
			this.target = target;
			run(METHODS, DvmThread.current());
		}

		@Override
		void add(StackFrame frame) {
			super.add(frame);
			isFixed |= DvmJdkWork.usesFixedPlace(DvmJdkWork.nameOf(frame), operation, target.path());
			if (opener == null && callee != null && choosesTarget(frame))
				opener = outermost(frame.getDeclaringClass());
			callee = frame;
		}

		private boolean choosesTarget(StackFrame frame) {
			String name = DvmJdkWork.nameOf(frame);
			// The sites of the protocols connect to the host that their caller has chosen.
			if (target.kind == DvmTarget.SOCKET && name.contains(".net."))
				return false;
			if (name.endsWith("#<clinit>") || DvmSites.isPrivileged(frame, callee, DvmSites.Reach.MIXED))
				return true;
			boolean reads = operation == DvmOperation.READ || target.kind == DvmTarget.SOCKET;
			return DvmAmendments.include(name, reads ? DvmAmendments.READ : DvmAmendments.CHANGE, DvmAmendments.Scope.CONFIGURED);
		}
	}

	private DvmNamedFiles() {}

	private static String outermost(Class<?> type) {
		String name = type.getName();
		return name.indexOf('$') < 0 ? name : name.substring(0, name.indexOf('$'));
	}

	/** The JDK's decoders throw at a bad escape, which a value may have in a part that the JDK ignores. */
	private static String percentDecode(String value) {
		byte[] bytes = value.getBytes(UTF_8.INSTANCE);
		ByteArrayOutputStream decoded = new ByteArrayOutputStream();
		for (int i = 0; i < bytes.length; i++) {
			boolean mayBeEscape = bytes[i] == '%' && i + 2 < bytes.length;
			if (mayBeEscape && HexFormat.isHexDigit(bytes[i + 1]) && HexFormat.isHexDigit(bytes[i + 2])) {
				decoded.write(HexFormat.fromHexDigit(bytes[i + 1]) << 4 | HexFormat.fromHexDigit(bytes[i + 2]));
				i += 2;
			} else {
				decoded.write(bytes[i]);
			}
		}
		return decoded.toString(UTF_8.INSTANCE);
	}

	static void valueRead(String name, String value, DvmContext setters) {
		if (setters.isEmpty())
			return;
		DvmThread thread = DvmThread.current();
		// The JDK classes that the gate uses read properties too.
		if (thread.walks || thread.busy)
			return;
		Reading reading = new Reading();
		reading.run(DvmWalk.NEAREST, thread);
		if (!reading.byJdk)
			return;
		Frames frames = new Frames();
		frames.run(DvmWalk.METHODS, thread);
		List<String> key = List.of(name, value);
		Choice known = choices.get(key);
		record(key, known != null ? known : new Choice(name, value), setters, frames.classes);
	}

	private static synchronized void record(List<String> key, Choice fresh, DvmContext setters, Set<String> readers) {
		if (choices.size() < CHOICES_MAX)
			choices.putIfAbsent(key, fresh);
		Choice choice = choices.get(key);
		if (choice == null) {
			overflow = overflow.with(setters);
			return;
		}
		choice.setters = choice.setters.with(setters);
		choice.readers.addAll(readers);
	}

	/** The setters of all values of the property that the JDK has read. */
	static DvmContext settersOf(String name) {
		DvmContext setters = overflow;
		for (Choice choice : choices.values())
			if (choice.name.equals(name))
				setters = setters.with(choice.setters);
		return setters;
	}

	/** Whether the operator, or code that may read the file, has named it in this property. A library may restore that value. */
	private static boolean isIntended(DvmPolicy policy, String name, int operation, DvmTarget target) {
		if (operation != DvmOperation.READ || target.path() == null)
			return false;
		String initial = DvmPropertyHooks.initialValue(name), prefix = target.path() + "/";
		if (initial != null && target.path().equals(DvmPaths.target(initial, true).path()))
			return true;
		for (Choice choice : choices.values())
			if (choice.name.equals(name) && prefix.equals(choice.prefix) && DvmGate.allows(policy, choice.setters, operation, target))
				return true;
		return false;
	}

	/** Takes the name as the JDK has given it, because a value may name a link. */
	static void checkFile(int operation, Object name, DvmTarget file) {
		if (choices.isEmpty() || operation == DvmOperation.STAT)
			return;
		if ("/dev/random".equals(file.path()) || "/dev/urandom".equals(file.path()))
			return;
		String text = name.toString();
		check(operation, file, text.substring(text.lastIndexOf('/') + 1));
	}

	static void checkSocket(int operation, DvmTarget socket) {
		if (!choices.isEmpty() && operation == DvmOperation.CONNECT)
			check(operation, socket, null);
	}

	/** Applies to every caller: the host may be the first to use a setting that a plugin has changed. */
	private static void check(int operation, DvmTarget target, String baseName) {
		DvmPolicy policy = DvmChannel.policy(System.nanoTime());
		Opening opening = null;
		for (Choice choice : choices.values()) {
			// A path also mentions the directories above its file.
			boolean isNamed = choice.mentions(baseName) && !DvmPaths.isDirectory(target.path());
			boolean mayBeNamed = isNamed || choice.mayLeadTo(operation, target);
			if (mayBeNamed)
				choice.isLocation = true;
			if (!choice.isLocation || DvmGate.allows(policy, choice.setters, operation, target))
				continue;
			if (opening == null)
				opening = new Opening(operation, target);
			if (opening.isFixed)
				return;
			boolean isChosen;
			if (opening.opener != null)
				isChosen = mayBeNamed || choice.readers.contains(opening.opener);
			else
				isChosen = isNamed && !Collections.disjoint(choice.readers, opening.classes);
			if (isChosen && !isIntended(policy, choice.name, operation, target))
				DvmGate.decide(policy, choice.setters, operation, target);
		}
		if (!overflow.isEmpty() && new Opening(operation, target).opener != null)
			DvmGate.decide(policy, overflow, operation, target);
	}
}
