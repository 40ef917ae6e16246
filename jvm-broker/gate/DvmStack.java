// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;

/** Finds the code that takes part in an operation. */
final class DvmStack extends DvmWalk {
	private final DvmThread thread = DvmThread.current();
	private final DvmPolicy policy;
	private final ArrayList<StackFrame> frames;
	private final ArrayList<DvmPolicy.Rule> transfers = new ArrayList<>(0);
	private Class<?> previous;
	private DvmContext previousCode;
	private DvmMarks marks = new DvmMarks(thread.privilege, false);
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
		(policy == null ? CLASSES : METHODS).walk(this);
	}

	@Override
	boolean visit(StackFrame frame) {
		if (frames != null)
			return frames.add(frame);
		Class<?> type = frame.getDeclaringClass();
		if (type != previous) {
			previous = type;
			previousCode = DvmLabel.of(type).context;
			context = context.with(previousCode);
		}
		followPrivilege(type, previousCode);
		return !ended;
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
			stack.marks = new DvmMarks(null, false);
		for (StackFrame frame : stack.frames) {
			Class<?> type = frame.getDeclaringClass();
			if (stack.context.isEmpty() ? DvmClasses.isSystem(type) && frame.getMethodName().equals("<clinit>")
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

	private void followPrivilege(Class<?> type, DvmContext code) {
		DvmPrivilege privilege = marks.follow(type, !code.isEmpty());
		if (privilege != null)
			applyPrivilege(privilege);
	}

	private void applyPrivilege(DvmPrivilege privilege) {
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
		followPrivilege(frame.getDeclaringClass(), label.context);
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
