// SPDX-License-Identifier: GPL-2.0-or-later
package jdk.internal.misc;

import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.function.Consumer;

/** Finds the code that takes part in an operation. Hidden frames count: a method reference has no other. */
final class DvmStack implements Consumer<StackFrame> {
	private static final StackWalker METHODS = walker(false), CLASSES = walker(true);

	/** JDK classes that read files of their own choice: configuration, devices and kernel statistics. */
	private static final String[] SYSTEM_READERS = { "java.util.logging.LogManager", "jdk.internal.loader.NativeLibraries",
		"jdk.internal.platform.", "sun.awt.FontConfiguration", "sun.font.FcFontConfiguration", "sun.net.dns.",
		"sun.nio.fs.MimeTypesFileTypeDetector", "sun.nio.fs.UnixUriUtils", "sun.security.provider.NativePRNG",
		"sun.security.provider.SeedGenerator", "sun.security.ssl.TrustStoreManager" };
	/** JDK classes that read classes and resources from a class path. */
	private static final String[] CLASS_PATH_READERS = { "java.lang.ClassLoader", "java.net.URLClassLoader",
		"java.util.ResourceBundle", "java.util.ServiceLoader", "jdk.internal.loader." };

	private final DvmPolicy policy;
	private final ArrayList<StackFrame> frames;
	private final ArrayList<DvmPolicy.Rule> transfers = new ArrayList<>(0);
	private Class<?> previous;

	DvmContext context = DvmContext.EMPTY;
	/** The walk ended at a frame where the JDK acts on its own behalf. */
	boolean privileged;
	int operation;

	private DvmStack(DvmPolicy policy) {
		this.policy = policy;
		frames = policy == null ? null : new ArrayList<>();
		(policy == null ? CLASSES : METHODS).forEach(this);
	}

	private static StackWalker walker(boolean classesOnly) {
		EnumSet<Option> options = EnumSet.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_HIDDEN_FRAMES);
		for (Option option : Option.values())
			if (classesOnly && option.name().equals("DROP_METHOD_INFO")) // since JDK 22
				options.add(option);
		return StackWalker.getInstance(options, 32);
	}

	@Override
	public void accept(StackFrame frame) {
		Class<?> type = frame.getDeclaringClass();
		if (frames != null)
			frames.add(frame);
		else if (type != previous)
			context = context.with(DvmLabel.of(type).context);
		previous = type;
	}

	/** All code on the stack and in the thread's context. It needs no method names, which are expensive. */
	static DvmContext captureAll() {
		return new DvmStack(null).context.with(DvmThread.current().context());
	}

	/** The context for a new thread or task. */
	static DvmContext capture() {
		DvmPolicy policy = DvmChannel.policy(System.nanoTime());
		if (policy.transfers.isEmpty())
			return captureAll();
		DvmStack stack = new DvmStack(policy);
		for (StackFrame frame : stack.frames)
			stack.addFrame(frame);
		stack.add(DvmThread.current().context());
		return stack.context;
	}

	/**
	 * The context for a new class loader or generated class. Both outlive the call, so code that merely caused the JDK
	 * to initialize a class, or a loader to load one, is left out.
	 */
	static DvmContext captureCreator(boolean ofClass) {
		DvmStack stack = new DvmStack(DvmChannel.policy(System.nanoTime()));
		for (StackFrame frame : stack.frames) {
			Class<?> type = frame.getDeclaringClass();
			if (stack.context.isEmpty() ? DvmLabel.isSystem(type) && frame.getMethodName().equals("<clinit>")
				: ofClass && type == ClassLoader.class && frame.getMethodName().equals("loadClass"))
				return stack.context;
			stack.addFrame(frame);
		}
		stack.add(DvmThread.current().context());
		return stack.context;
	}

	/** The exact context of an operation, and the operation that it really is. */
	static DvmStack inspect(DvmPolicy policy, int operation, DvmTarget target) {
		DvmStack stack = new DvmStack(policy);
		stack.operation = operation;
		for (StackFrame frame : stack.frames) {
			if (stack.context.isEmpty() && target.kind == DvmTarget.FILE
				&& DvmLabel.isSystem(frame.getDeclaringClass()) && stack.endsAt(frame, target)) {
				stack.privileged = true;
				return stack;
			}
			stack.addFrame(frame);
		}
		stack.add(DvmThread.current().context());
		return stack;
	}

	private static boolean startsWithAny(String name, String[] prefixes) {
		for (String prefix : prefixes)
			if (name.startsWith(prefix))
				return true;
		return false;
	}

	/** Examines a JDK frame above all application code. This replaces doPrivileged(), which JDK 24 removed. */
	private boolean endsAt(StackFrame frame, DvmTarget file) {
		String type = frame.getDeclaringClass().getName();
		if (type.startsWith("jdk.internal.misc.Dvm"))
			return false;
		if (type.equals("java.io.DeleteOnExitHook")) // File.deleteOnExit() was checked
			return true;
		if ((operation & DvmOperation.READ) == 0)
			return false;
		String method = frame.getMethodName();
		if (type.startsWith("sun.nio.fs.")) {
			if (operation == DvmOperation.STAT && method.equals("implDelete"))
				operation = DvmOperation.DELETE;
			else if (operation == DvmOperation.STAT && method.equals("move") || method.equals("setTimes"))
				operation = DvmOperation.WRITE;
		}
		if (method.equals("<clinit>") || startsWithAny(type, SYSTEM_READERS))
			return true;
		DvmContext owner = startsWithAny(type, CLASS_PATH_READERS) ? DvmClassPath.owner(policy, file) : null;
		if (owner != null)
			context = owner;
		return owner != null;
	}

	private void addFrame(StackFrame frame) {
		DvmLabel label = DvmLabel.of(frame.getDeclaringClass());
		add(label.context);
		if (label.code == null)
			return;
		for (DvmPolicy.Rule rule : policy.transfers)
			if (rule.domain == policy.domainOf(label.code) && rule.hasTarget(policy.typeOf(
				new DvmTarget(DvmTarget.METHOD, frame.getClassName(), frame.getMethodName()))))
				transfers.add(rule);
	}

	private void add(DvmContext more) {
		if (transfers.isEmpty()) {
			context = context.with(more);
			return;
		}
		for (DvmCode code : more.codes) {
			boolean transferred = false;
			for (DvmPolicy.Rule rule : transfers)
				transferred |= rule.hasSource(policy.domainOf(code));
			if (!transferred || policy.isRevoked(code))
				context = context.with(code);
		}
	}
}
