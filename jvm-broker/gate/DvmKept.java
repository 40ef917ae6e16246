// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.ObjectStreamClass;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.Callable;

/** Objects that JDK 17 runs later in the access control context of their creator. */
public final class DvmKept {
	/** Stands for a listener in the JDK's list, so it equals another for the same listener. */
	private static final class Listener implements InvocationHandler {
		private final DvmAccess creator = DvmAccess.current();
		private final Object listener;

		Listener(Object listener) {
			this.listener = listener;
		}

		private boolean standsFor(Object other) {
			if (other != null && Proxy.isProxyClass(other.getClass()) && Proxy.getInvocationHandler(other) instanceof Listener same)
				other = same.listener;
			// The listener must not get to see the listeners of other code.
			return other != null && other.getClass() == listener.getClass() && listener.equals(other);
		}

		@Override
		public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
			if (method.getName().equals("equals"))
				return standsFor(arguments[0]);
			return reflect(creator, method, listener, arguments);
		}
	}

	private static volatile ThreadLocal<Object> groupBinding;

	private DvmKept() {}

	/** The owner's class has the added field. */
	public static void keep(Object owner) {
		if (DvmManager.keepsContexts)
			DvmAccess.current().keepIn(owner);
	}

	static Object call(DvmAccess access, MethodHandle method, Object[] arguments) throws Throwable {
		if (access == null)
			return method.invokeWithArguments(arguments);
		return access.call(new DvmCallback.Invocation(method, arguments));
	}

	/** Like call(), for a public method. */
	static Object reflect(DvmAccess access, Method method, Object receiver, Object... arguments) throws Throwable {
		try {
			if (access == null)
				return method.invoke(receiver, arguments);
			return access.call(new Callable<Object>() {
				@Override
				public Object call() throws ReflectiveOperationException {
					return method.invoke(receiver, arguments);
				}
			});
		} catch (InvocationTargetException e) {
			throw e.getCause();
		}
	}

	static DvmAccess withCurrent(DvmAccess kept) {
		return kept == null ? null : DvmAccess.current().with(kept);
	}

	/** Wraps a method that a thread of the JDK calls: only the creator of its object counts. */
	public static Object asCreator(MethodHandle method, Object[] arguments) throws Throwable {
		return call(DvmAccess.keptIn(arguments[0]), method, arguments);
	}

	/** Wraps a method that any code may call: the callers and the creator of its object count. */
	public static Object withCreator(MethodHandle method, Object[] arguments) throws Throwable {
		return call(withCurrent(DvmAccess.keptIn(arguments[0])), method, arguments);
	}

	/** Whether the source of an event is a component, a menu or an icon in the tray. These keep their creator. */
	static boolean isComponent(Object source) {
		for (Class<?> type = source == null ? null : source.getClass(); type != null; type = type.getSuperclass()) {
			String name = type.getName();
			if (name.equals("java.awt.Component") || name.equals("java.awt.MenuComponent") || name.equals("java.awt.TrayIcon"))
				return true;
		}
		return false;
	}

	/** The context in which the event is handled, or null if the gate keeps none. */
	static DvmAccess ofEvent(Object event, Object source) {
		if (!DvmManager.keepsContexts)
			return null;
		DvmAccess sender = DvmAccess.keptIn(event), creator = isComponent(source) ? DvmAccess.keptIn(source) : null;
		// A deserialized event has no sender.
		DvmAccess access = withCurrent(sender == null ? DvmAccess.NOTHING : sender);
		return creator == null ? access : access.with(creator);
	}

	/** Wraps a method that takes an event. */
	public static Object handling(MethodHandle method, Object[] arguments) throws Throwable {
		Object event = Objects.requireNonNull(arguments[1]);
		return call(ofEvent(event, DvmFields.get(event, "source")), method, arguments);
	}

	/** Wraps ObjectStreamClass.newInstance(), which runs the constructor of a superclass with no frame of the class. */
	public static Object deserializing(MethodHandle method, Object[] arguments) throws Throwable {
		Constructor<?> constructor = DvmManager.checking == null ? null : (Constructor<?>) DvmFields.get(arguments[0], "cons");
		DvmAccess subclasses = DvmAccess.ALL;
		if (constructor != null && constructor.getDeclaringClass() != Object.class) {
			Class<?> type = (Class<?>) DvmFields.get(arguments[0], "cl");
			for (; type != null && type != constructor.getDeclaringClass(); type = type.getSuperclass())
				if (!DvmClasses.isJdk(type))
					subclasses = subclasses.withDomain(DvmClasses.checkedDomain(type));
		}
		if (subclasses == DvmAccess.ALL)
			return (Object) method.invoke((ObjectStreamClass) arguments[0]);
		return call(withCurrent(subclasses), method, arguments);
	}

	/** Replaces a task for the threads of an AsynchronousChannelGroup, which is an Executor to code that casts it. */
	public static Runnable groupTask(Runnable task) {
		return DvmManager.checking == null || task == null ? task : DvmThreadChecks.inCurrentContext(task);
	}

	/** All code shares the default group's threads, so a completion handler must not find another's thread locals. */
	public static void handlerReturned() throws ReflectiveOperationException {
		if (DvmManager.checking == null || !(Thread.currentThread() instanceof InnocuousThread thread))
			return;
		ThreadLocal<Object> binding = groupBinding();
		Object group = binding.get();
		thread.eraseThreadLocals();
		binding.set(group);
	}

	@SuppressWarnings("unchecked")
	private static ThreadLocal<Object> groupBinding() throws ReflectiveOperationException {
		if (groupBinding == null) {
			Field field = Class.forName("sun.nio.ch.Invoker").getDeclaredField("myGroupAndInvokeCount");
			field.setAccessible(true);
			groupBinding = (ThreadLocal<Object>) field.get(null);
		}
		return groupBinding;
	}

	/** Replaces the argument of a method that adds or removes a FlightRecorderListener. */
	public static Object recorderListener(Object listener) throws ClassNotFoundException {
		if (!DvmManager.keepsContexts || listener == null || DvmClasses.isJdk(listener.getClass()))
			return listener;
		return callback(listener, "jdk.jfr.FlightRecorderListener");
	}

	/** Replaces the argument of a method that adds or removes a listener with the named interface. */
	public static Object callback(Object listener, String type) throws ClassNotFoundException {
		if (!DvmManager.keepsContexts || listener == null)
			return listener;
		return Proxy.newProxyInstance(null, new Class<?>[] { Class.forName(type, false, null) }, new Listener(listener));
	}

	/** The task finds the hook by a key of its own, so its field can be replaced. */
	public static void periodicEventAdded(Object task, Runnable hook) {
		if (DvmManager.keepsContexts && !DvmClasses.isJdk(hook.getClass()))
			DvmFields.set(task, DvmFields.search(task, "runnable"), DvmThreadChecks.inCurrentContext(hook));
	}
}
