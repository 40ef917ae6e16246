// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.channels.CompletionHandler;
import java.util.concurrent.CountedCompleter;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RecursiveAction;
import java.util.concurrent.RecursiveTask;

/** Hooks that carry a context to work that runs later or on another thread. */
public final class DvmTaskHooks {
	private static final class State {
		static final long FUTURE_FIELD = DvmFields.offset(FutureTask.class, DvmFields.ADDED);
		static final long FORK_JOIN_FIELD = DvmFields.offset(ForkJoinTask.class, DvmFields.ADDED);
		static final long FACTORY_FIELD = DvmFields.offset(ForkJoinPool.class, "factory");
	}

	private DvmTaskHooks() {}

	public static void threadCreated(Object thread) {
		if (DvmGate.active || DvmManager.keepsContexts)
			DvmThread.created((Thread) thread);
		if (DvmManager.checking != null)
			DvmThreadChecks.created((Thread) thread);
	}

	/** The launcher is done, and the handler that runs next is the application's. */
	public static void threadFailed() {
		if (DvmGate.active)
			DvmThread.current().launcher = false;
	}

	private static void addToField(Object task, long field, DvmContext context) {
		DvmFields.set(task, field, context.with((DvmContext) DvmFields.get(task, field)));
	}

	private static void enqueue(Object task, DvmContext context) {
		if (task instanceof FutureTask)
			addToField(task, State.FUTURE_FIELD, context);
		else
			DvmQueued.add(task, context);
	}

	public static void submit(Object task) {
		if (DvmGate.active && task != null)
			enqueue(task, DvmStack.capture());
	}

	public static void scheduleForkJoin(Object task, Object pool) {
		if (DvmGate.active && !schedulesVirtualThreads(pool))
			addToField(task, State.FORK_JOIN_FIELD, DvmStack.capture());
	}

	private static DvmContext submitter(Runnable task, boolean repeats) {
		if (task instanceof FutureTask)
			return (DvmContext) DvmFields.get(task, State.FUTURE_FIELD);
		return DvmQueued.take(task, repeats);
	}

	private static void runTask(Runnable runnable, boolean repeats) {
		if (!DvmGate.active) {
			runnable.run();
			return;
		}
		DvmThread thread = DvmThread.current();
		DvmThread.Task task = thread.enter(runnable, submitter(runnable, repeats), true);
		try {
			runnable.run();
		} finally {
			thread.task = task.outer;
		}
	}

	/** Replaces the call of run() in a ThreadPoolExecutor's worker. */
	public static void run(Runnable task) {
		runTask(task, false);
	}

	/** Replaces the call of run() in a Timer's thread, and for a periodic event of the flight recorder. */
	public static void runRepeated(Runnable task) {
		runTask(task, true);
	}

	public static Runnable eventCreated(Runnable runnable) {
		if (DvmManager.keepsContexts && runnable != null)
			runnable = DvmThreadChecks.inCurrentContext(runnable);
		return DvmGate.active && runnable != null ? new DvmCallback.Event(runnable) : runnable;
	}

	public static CompletionHandler<Object, Object> operationStarting(CompletionHandler<Object, Object> handler) {
		return DvmGate.active && handler != null ? new DvmCallback.Completion(handler) : handler;
	}

	/** A virtual thread has its own context, so the tasks that mount it need none. */
	private static boolean schedulesVirtualThreads(Object pool) {
		Class<?> factory = DvmFields.get(pool, State.FACTORY_FIELD).getClass();
		return factory.getClassLoader() == null && factory.getName().startsWith("java.lang.VirtualThread");
	}

	public static void push(Object task, Object pool) {
		if (DvmGate.active && (pool == null || !schedulesVirtualThreads(pool)))
			fork(task);
	}

	/** A task that splits itself walks the stack at most once. */
	public static void fork(Object task) {
		if (!DvmGate.active || task == null)
			return;
		DvmThread thread = DvmThread.current();
		DvmThread.Task parent = thread.task;
		boolean splits = parent != null && parent.privilege == thread.privilege && parent.object.getClass() == task.getClass()
			&& (task instanceof CountedCompleter || task instanceof RecursiveAction || task instanceof RecursiveTask);
		if (splits && parent.subtasks == null)
			parent.subtasks = DvmStack.capture();
		addToField(task, State.FORK_JOIN_FIELD, splits ? parent.subtasks : DvmStack.capture());
	}

	public static void forkJoinStart(Object task) {
		if (!DvmGate.active)
			return;
		DvmContext submitter = (DvmContext) DvmFields.get(task, State.FORK_JOIN_FIELD);
		boolean worker = Thread.currentThread() instanceof ForkJoinWorkerThread;
		DvmThread.Task running = DvmThread.current().enter(task, submitter, worker);
		if (worker && running.outer == null && submitter != null)
			running.subtasks = running.context;
	}

	/** Also drops inner tasks that an Error kept from ending. */
	public static void forkJoinEnd(Object task) {
		if (!DvmGate.active)
			return;
		DvmThread thread = DvmThread.current();
		for (DvmThread.Task running = thread.task; running != null; running = running.outer) {
			if (running.object == task) {
				thread.task = running.outer;
				return;
			}
		}
	}

	/** An interface instance made from a handle has no frame of its creator, so the handle carries its context. */
	public static MethodHandle bind(MethodHandle target) throws ReflectiveOperationException {
		if (!DvmGate.active && !DvmManager.keepsContexts || target == null)
			return target;
		DvmAccess caller = DvmManager.keepsContexts ? DvmAccess.ofCaller() : null;
		MethodHandle invoker = MethodHandles.lookup().findStatic(DvmTaskHooks.class, "invoke", MethodType.methodType(
			Object.class, DvmContext.class, DvmAccess.class, MethodHandle.class, Object[].class));
		return MethodHandles.insertArguments(invoker, 0, DvmGate.active ? DvmStack.capture() : null, caller, target.asFixedArity())
			.asCollector(Object[].class, target.type().parameterCount()).asType(target.type())
			.withVarargs(target.isVarargsCollector());
	}

	/** The creator and the caller may be null. */
	private static Object invoke(DvmContext creator, DvmAccess caller, MethodHandle target, Object[] arguments)
		throws Throwable {
		DvmThread thread = DvmThread.current();
		DvmThread.Task task = thread.enter(target, creator, false);
		try {
			if (caller == null || caller == DvmAccess.ALL)
				return target.invokeWithArguments(arguments);
			return DvmAccess.current().with(caller).call(new DvmCallback.Invocation(target, arguments));
		} finally {
			thread.task = task.outer;
		}
	}

	/** The owner's class has the added field. */
	public static void keep(Object owner) {
		if (DvmGate.active)
			DvmFields.set(owner, DvmFields.search(owner, DvmFields.ADDED), DvmStack.capture());
	}

	private static DvmContext keptIn(Object owner) {
		return DvmContext.EMPTY.with((DvmContext) DvmFields.get(owner, DvmFields.ADDED));
	}

	/** Runs a wrapped method of a shared thread in the contexts of both kinds of policy. Each may be null. */
	private static Object callFor(DvmContext code, DvmAccess access, MethodHandle method, Object[] arguments)
		throws Throwable {
		if (code == null)
			return DvmKept.call(access, method, arguments);
		DvmThread thread = DvmThread.current();
		DvmThread.Task task = thread.push(arguments[0], code, true);
		try {
			return DvmKept.call(access, method, arguments);
		} finally {
			thread.task = task.outer;
		}
	}

	/** Wraps the dispatch of an event to its source, which are the parameters. The creators of both count. */
	public static Object dispatching(MethodHandle method, Object[] arguments) throws Throwable {
		Object event = arguments[1], source = arguments[2];
		DvmContext code = DvmGate.active ? keptIn(event) : null;
		if (code != null && DvmKept.isComponent(source))
			code = code.with(keptIn(source));
		return callFor(code, DvmKept.ofEvent(event, source), method, arguments);
	}

	/** Wraps the method with which a Swing timer posts its event. */
	public static Object timerPosting(MethodHandle method, Object[] arguments) throws Throwable {
		DvmAccess creator = DvmManager.keepsContexts ? DvmAccess.keptIn(arguments[0]) : null;
		return callFor(DvmGate.active ? keptIn(arguments[0]) : null, creator, method, arguments);
	}

	/** Wraps the method that reads an image. A SecurityManager has checked the code that created its source. */
	public static Object imageFetching(MethodHandle method, Object[] arguments) throws Throwable {
		return callFor(DvmGate.active ? keptIn(arguments[0]) : null, null, method, arguments);
	}

	/** Wraps the dispatch of a call of RMI. All exporters share its threads. */
	public static Object remoteCalling(MethodHandle method, Object[] arguments) throws Throwable {
		DvmThread thread = DvmThread.current();
		DvmThread.Task outer = thread.task;
		try {
			if (DvmGate.active)
				thread.push(arguments[0], keptIn(arguments[0]), true);
			if (DvmManager.isRemoved())
				return DvmRemoteChecks.dispatch(method, arguments);
			return method.invokeWithArguments(arguments);
		} finally {
			thread.task = outer;
		}
	}
}
