// SPDX-License-Identifier: GPL-2.0-or-later
package jdk.internal.misc;

import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.function.Consumer;

/** Finds the code that takes part in an operation. Hidden frames count: a method reference has no other. */
final class DvmStack implements Consumer<StackFrame> {
	static final StackWalker METHODS = walker(false), CLASSES = walker(true);

	private final DvmThread thread = DvmThread.current();
	private final DvmPolicy policy;
	private final ArrayList<StackFrame> frames;
	private final ArrayList<DvmPolicy.Rule> transfers = new ArrayList<>(0);
	private Class<?> previous;
	/** The doPrivileged() of the next mark on the stack, and the one whose caller the walk is looking for. */
	private DvmPrivilege nextPrivilege = thread.privilege, privilege;
	/** The last frame since the mark's entry class, or null before that class. */
	private Class<?> invoker;
	private DvmTarget target;
	/** The context is complete. */
	private boolean ended;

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
		if (frames != null) {
			frames.add(frame);
		} else if (!ended) {
			if (type != previous)
				context = context.with(DvmLabel.of(type).context);
			followPrivilege(type);
		}
		previous = type;
	}

	/** The frames of the current thread, innermost first. */
	static ArrayList<StackFrame> frames() {
		return new DvmStack(DvmChannel.policy(System.nanoTime())).frames;
	}

	/** All code that may take part. It needs no method names, which are expensive, and so applies no transfers. */
	static DvmContext captureAll() {
		return new DvmStack(null).finish();
	}

	/** The context for a new thread or task. */
	static DvmContext capture() {
		DvmPolicy policy = DvmChannel.policy(System.nanoTime());
		if (policy.transfers.isEmpty())
			return captureAll();
		DvmStack stack = new DvmStack(policy);
		for (StackFrame frame : stack.frames)
			stack.addFrame(frame);
		return stack.finish();
	}

	/**
	 * The context for a new class loader or generated class. Both outlive the call, so code that merely caused the JDK
	 * to initialize a class, or a loader to load one, is left out. Libraries call doPrivileged() to define the code that
	 * their callers hand them, so it counts only where the caller of this method rules that out.
	 */
	static DvmContext captureCreator(boolean ofClass, boolean endsAtPrivilege) {
		DvmStack stack = new DvmStack(DvmChannel.policy(System.nanoTime()));
		if (!endsAtPrivilege)
			stack.nextPrivilege = null;
		for (StackFrame frame : stack.frames) {
			Class<?> type = frame.getDeclaringClass();
			if (stack.context.isEmpty() ? DvmLabel.isSystem(type) && frame.getMethodName().equals("<clinit>")
				: ofClass && type == ClassLoader.class && frame.getMethodName().equals("loadClass"))
				return stack.context;
			stack.addFrame(frame);
		}
		return stack.finish();
	}

	/** The exact context of an operation, and the operation that it really is. */
	static DvmStack inspect(DvmPolicy policy, int operation, DvmTarget target) {
		DvmStack stack = new DvmStack(policy);
		DvmJdkWork work = new DvmJdkWork(policy, operation, target);
		DvmContext owner = work.findOwner(stack.frames);
		stack.operation = work.operation;
		stack.target = target;
		if (owner != null) {
			stack.context = owner;
			stack.privileged = true;
			return stack;
		}
		for (StackFrame frame : stack.frames)
			stack.addFrame(frame);
		stack.privileged = stack.finish().isEmpty() && DvmJdkWork.servesOperator(stack.frames);
		return stack;
	}

	private DvmContext finish() {
		if (!ended)
			add(thread.context());
		return context;
	}

	/**
	 * Ends the walk at the caller of doPrivileged(), if that is application code. The JDK's own calls do not count: they
	 * rely on earlier checks that only a SecurityManager makes.
	 */
	private void followPrivilege(Class<?> type) {
		if (nextPrivilege != null && DvmPrivilege.isMark(type)) {
			privilege = nextPrivilege;
			nextPrivilege = privilege.outer;
			invoker = null;
			return;
		}
		if (privilege == null || invoker == null && type != privilege.entry)
			return;
		boolean direct = invoker == null || invoker == privilege.entry;
		if (DvmLabel.of(type).context.isEmpty()) {
			if (!(direct && type == privilege.entry) && !isInvoker(type))
				privilege = null;
			invoker = type;
			return;
		}
		// A method handle has a caller only if it is bound to the class that looked it up.
		if (direct || invoker == Method.class || type.isHidden() && type.getName().contains("$$InjectedInvoker"))
			applyPrivilege();
		privilege = null;
	}

	static boolean isInvoker(Class<?> type) {
		return type == Method.class || type.getName().startsWith("java.lang.invoke.")
			|| type.getName().startsWith("jdk.internal.reflect.");
	}

	private void applyPrivilege() {
		DvmContext given = DvmPrivilegeHooks.codeOf(privilege.context);
		if (given == null)
			return;
		add(given);
		if (!DvmLimits.cover(privilege.limits, operation, target))
			return;
		// Tasks that began inside the action take part like frames above it.
		for (DvmThread.Task task = thread.task; task != null && task != privilege.task; task = task.outer)
			if (task.submitter != null)
				add(task.submitter);
		ended = true;
	}

	private void addFrame(StackFrame frame) {
		if (ended)
			return;
		DvmLabel label = DvmLabel.of(frame.getDeclaringClass());
		add(label.context);
		followPrivilege(frame.getDeclaringClass());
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
