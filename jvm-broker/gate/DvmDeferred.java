// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.invoke.MethodHandle;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.Executor;

/** Hooks for work that JDK 17 runs in a saved or a fixed context, where the general hooks of DvmKept do not fit. */
public final class DvmDeferred {
	private static final class State {
		/** The code that has registered each service provider of Image I/O. */
		static final DvmWeakMap<DvmAccess> registrants = new DvmWeakMap<>();
		/** Each LoginContext whose creator has supplied the configuration. */
		static final DvmWeakMap<Boolean> selfConfigured = new DvmWeakMap<>();
	}

	private DvmDeferred() {}

	public static Object withoutPermissions(MethodHandle method, Object[] arguments) throws Throwable {
		return DvmKept.call(DvmManager.keepsContexts ? DvmAccess.NOTHING : null, method, arguments);
	}

	/** GSS-API supplies a configuration too, but as the JDK's own work. */
	public static void loginCreated(Object login) {
		if (!DvmManager.keepsContexts)
			return;
		DvmKept.keep(login);
		if (DvmFields.get(login, "config") != null && DvmOwnWork.find(DvmTarget.JVM, 0, null) == DvmOwnWork.Finding.NONE)
			State.selfConfigured.put(login, true);
	}

	/** Wraps the calls of login modules, and so those of the callback handler. */
	public static Object loggingIn(MethodHandle method, Object[] arguments) throws Throwable {
		DvmAccess creator = DvmAccess.keptIn(arguments[0]);
		if (creator == null)
			return DvmKept.call(null, method, arguments);
		DvmThread thread = DvmThread.current();
		boolean outer = thread.logsInAsCreator;
		try {
			thread.logsInAsCreator = State.selfConfigured.get(arguments[0]) != null;
			if (thread.logsInAsCreator)
				return DvmKept.asCreator(method, arguments);
			// A change of context would hide the site at which GSS-API logs in as the JDK's own work.
			if (creator.without(DvmAccess.current()).isUnrestricted())
				return DvmKept.call(null, method, arguments);
			return DvmKept.withCreator(method, arguments);
		} finally {
			thread.logsInAsCreator = outer;
		}
	}

	/** Wraps a delegated task of an SSLEngine, which calls the key manager and the trust manager. */
	public static Object handshaking(MethodHandle method, Object[] arguments) throws Throwable {
		return DvmKept.call(DvmAccess.keptIn(DvmFields.get(arguments[0], "engine")), method, arguments);
	}

	/** Replaces the executor that completes the responses which an HTTP/2 server pushes. */
	public static Executor pushExecutor(Executor executor) {
		if (!DvmManager.keepsContexts)
			return executor;
		DvmAccess requester = DvmAccess.current();
		return new Executor() {
			@Override
			public void execute(Runnable task) {
				executor.execute(DvmThreadChecks.inContext(requester, task));
			}
		};
	}

	/** Replaces the LogManager's call of putIfAbsent(). The manager removes a listener by the key, and runs the value. */
	public static Object putListener(Map<Object, Object> listeners, Object key, Object listener) {
		if (DvmManager.keepsContexts)
			listener = DvmThreadChecks.inCurrentContext((Runnable) listener);
		return listeners.putIfAbsent(key, listener);
	}

	/** The flight recorder's own settings do not belong to its first user. */
	public static void controlCreated(Object control, Object setting) {
		if (DvmManager.keepsContexts && !DvmClasses.isJdk(setting.getClass()))
			DvmKept.keep(control);
	}

	/** Wraps the writing of a flight recording. The code that chose the destination, which is the parameter, counts. */
	public static Object dumping(MethodHandle method, Object[] arguments) throws Throwable {
		return DvmKept.call(DvmAccess.keptIn(arguments[1]), method, arguments);
	}

	/** Replaces a model MBean's call of Class.forName(). An initializer would run without the MBean's creator. */
	public static Class<?> attributeType(String name, boolean initializes, ClassLoader loader) throws ClassNotFoundException {
		return Class.forName(name, initializes && !DvmManager.keepsContexts, loader);
	}

	/** The gate is part of java.base, which does not read java.desktop. */
	private static Class<?> desktop(String name) throws ClassNotFoundException {
		return Class.forName(name, false, null);
	}

	public static void providerRegistering(Object provider) {
		if (!DvmManager.keepsContexts)
			return;
		DvmAccess current = DvmAccess.current();
		synchronized (State.registrants) {
			DvmAccess earlier = State.registrants.get(provider);
			State.registrants.put(provider, earlier == null ? current : current.with(earlier));
		}
	}

	public static void onDeregistration(Object provider, Object registry, Class<?> category) throws Throwable {
		Method method = desktop("javax.imageio.spi.RegisterableService")
			.getMethod("onDeregistration", desktop("javax.imageio.spi.ServiceRegistry"), Class.class);
		DvmKept.reflect(State.registrants.get(provider), method, provider, registry, category);
	}

	/** Every subclass of ImageIcon can reach this component, which may be null. */
	public static void componentShared(Object component) {
		if (component != null && DvmManager.keepsContexts)
			DvmAccess.NOTHING.keepIn(component);
	}

	/** One event repaints the components of all code, so each adds its creator. Returns null if none is known. */
	private static DvmAccess painterOf(Object component) {
		return DvmManager.keepsContexts ? DvmKept.withCurrent(DvmAccess.keptIn(component)) : null;
	}

	public static Runnable surfaceTask(Runnable task, Object component) {
		return new Runnable() {
			@Override
			public void run() {
				DvmAccess painter = painterOf(component);
				if (painter == null)
					task.run();
				else
					DvmThreadChecks.inContext(painter, task).run();
			}
		};
	}

	public static void validate(Object component) throws Throwable {
		DvmKept.reflect(painterOf(component), desktop("java.awt.Component").getMethod("validate"), component);
	}

	public static void paint(Object component, Object graphics) throws Throwable {
		Method method = desktop("java.awt.Component").getMethod("paint", desktop("java.awt.Graphics"));
		DvmKept.reflect(painterOf(component), method, component, graphics);
	}

	public static void paintImmediately(Object component, int x, int y, int width, int height) throws Throwable {
		Method method = desktop("javax.swing.JComponent")
			.getMethod("paintImmediately", int.class, int.class, int.class, int.class);
		DvmKept.reflect(painterOf(component), method, component, x, y, width, height);
	}
}
