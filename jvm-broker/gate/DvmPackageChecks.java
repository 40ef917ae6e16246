// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.ObjectStreamClass;
import java.io.Serializable;
import java.lang.invoke.MethodHandles.Lookup;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.security.ProtectionDomain;
import java.util.Arrays;
import java.util.concurrent.Callable;

/** The checks of accessClassInPackage that JDK 24 removed, other than those of linking (DvmLinkChecks). */
public final class DvmPackageChecks {
	private static final class State {
		/** Classes of the JDK that reflect on a class which their caller names. */
		static final String[] RELAYS = { "com.sun.jmx.mbeanserver.MBeanInstantiator", "javax.management.modelmbean.",
			"javax.management.openmbean.", "javax.swing.UIDefaults$ProxyLazyValue", "javax.swing.text.",
			"sun.reflect.misc.MethodUtil" };
		/** These do so too, but they also reflect on the JDK's internal classes for themselves. */
		static final String[] MIXED_RELAYS = { "com.sun.media.sound.JARSoundbankReader", "com.sun.org.apache.",
			"com.sun.rowset.", "javax.sql.rowset.", "javax.swing.", "javax.xml.", "jdk.dynalink.beans." };
		/** These create an object of any class that their caller names, with the access of their own package. */
		static final String[] SWING_CREATORS = { "javax.swing.JTable$GenericEditor", "javax.swing.UIDefaults$ProxyLazyValue",
			"javax.swing.text.DefaultFormatter", "javax.swing.text.NumberFormatter" };
		/** The loaders from URLClassLoader.newInstance(). */
		static final DvmWeakMap<Boolean> factoryLoaders = new DvmWeakMap<>();
	}

	/** The application's manager overrides checkPackageAccess(), so it may refuse any package. */
	private static volatile boolean asksAll;
	/** The domain of that manager's class, or null. */
	private static volatile ProtectionDomain managerDomain;

	private DvmPackageChecks() {}

	/** The manager may be null. */
	static void managerChosen(SecurityManager manager) {
		asksAll = manager != null && DvmClassChecks.overrides(manager.getClass(), "checkPackageAccess");
		managerDomain = asksAll ? DvmClasses.checkedDomain(manager.getClass()) : null;
	}

	/** Whether the manager may refuse a package whatever the policy grants, and the domain is not its own. */
	static boolean overrulesPolicy(ProtectionDomain domain) {
		return asksAll && domain != managerDomain;
	}

	/** Whether the manager may refuse the package. */
	static boolean concerns(String name) {
		return !name.isEmpty() && (asksAll || DvmPackages.ACCESS.restricts(name));
	}

	/** The manager to ask about the class, which may be null, or null. */
	private static SecurityManager managerFor(Class<?> type) {
		if (DvmManager.checking == null || type == null || !concerns(type.getPackageName()))
			return null;
		boolean isGenerated = Proxy.class.isAssignableFrom(type) || DvmClasses.loadsTrampoline(DvmClasses.loader(type));
		return isGenerated ? null : DvmChecks.manager();
	}

	/** Returns whether the manager was asked. Its own code links too, so inside it only restricted packages count. */
	private static boolean ask(SecurityManager manager, String name) {
		DvmThread thread = DvmThread.current();
		boolean nested = thread.checksPackage;
		if (nested && !DvmPackages.ACCESS.restricts(name))
			return false;
		try {
			thread.checksPackage = true;
			manager.checkPackageAccess(name);
			return true;
		} finally {
			thread.checksPackage = nested;
		}
	}

	/** Only the domain, which may be null, needs the permission, not its callers. Returns whether a manager was asked. */
	static boolean checkDomain(ProtectionDomain domain, String name) {
		SecurityManager manager = DvmChecks.manager();
		if (manager == null)
			return false;
		return DvmAccess.ALL.withDomain(domain).callUnchecked(new Callable<Boolean>() {
			@Override
			public Boolean call() {
				return ask(manager, name);
			}
		});
	}

	/** Code may use the packages of its own loader and of that loader's descendants. */
	static void checkForeign(Class<?> caller, Class<?> type) {
		SecurityManager manager = managerFor(type);
		if (manager != null && !DvmClassChecks.owns(caller, DvmClasses.loader(type)))
			ask(manager, type.getPackageName());
	}

	/** The JDK lets a compiled style sheet link to its packages, whoever runs it. The loader may be null. */
	static boolean loadsTranslets(ClassLoader loader) {
		return loader != null && DvmClasses.isSystem(loader.getClass())
			&& loader.getClass().getName().endsWith("$TransletClassLoader");
	}

	public static void factoryLoaderCreated(Object loader) {
		if (DvmManager.keepsContexts)
			State.factoryLoaders.put(loader, true);
	}

	private static boolean checksItsCallers(Object loader) {
		return loader == DvmClasses.APPLICATION || loader instanceof jdk.internal.loader.Loader
			|| State.factoryLoaders.get(loader) != null;
	}

	static String packageOf(String className) {
		return className == null ? "" : className.substring(0, Math.max(0, className.lastIndexOf('.')));
	}

	public static void classLoading(Object loader, String name) {
		SecurityManager manager = DvmChecks.manager();
		if (manager == null || !concerns(packageOf(name)) || !checksItsCallers(loader))
			return;
		Class<?> caller = DvmCaller.findPastLoaders();
		if (caller != null && !loadsTranslets(DvmClasses.loader(caller)))
			ask(manager, packageOf(name));
	}

	/** Class.forName() is about to run the initializer of a class, which is too early for classFound(). */
	private static void checkInitializing(String name, ClassLoader loader, Class<?> caller) {
		ProtectionDomain domain = caller == null ? null : DvmClasses.checkedDomain(caller);
		if (domain == null || loadsTranslets(DvmClasses.loader(caller)))
			return;
		try {
			checkDomain(domain, packageOf(name));
		} catch (SecurityException refused) {
			try {
				Class.forName(name, false, loader);
			} catch (ClassNotFoundException absent) {
				return;
			}
			throw refused;
		}
	}

	public static void initializingFor(String name, Class<?> caller) {
		if (DvmManager.checking != null && caller != null && concerns(packageOf(name)))
			checkInitializing(name, DvmClasses.loader(caller), caller);
	}

	public static void initializingIn(String name, boolean initializes, ClassLoader loader) {
		if (DvmManager.checking != null && initializes && concerns(packageOf(name)))
			checkInitializing(name, loader, DvmCaller.find());
	}

	private static void checkResolved(ProtectionDomain domain, Class<?> declaring, Class<?>... types) {
		for (Class<?> type : types) {
			while (type.isArray())
				type = type.getComponentType();
			if (type != declaring && !type.isPrimitive() && concerns(type.getPackageName()))
				DvmLinkTable.linked(domain, type.getName());
		}
	}

	/** Takes an array of members, or null. The JVM has linked their class to the types in their signatures. */
	public static void membersResolved(Object members, Object type) {
		Class<?> declaring = (Class<?>) type;
		ProtectionDomain domain = DvmManager.checking == null ? null : DvmClasses.checkedDomain(declaring);
		if (domain == null || members == null || loadsTranslets(DvmClasses.loader(declaring)))
			return;
		for (Object member : (Object[]) members) {
			if (member instanceof Field field)
				checkResolved(domain, declaring, field.getType());
			if (member instanceof RecordComponent component)
				checkResolved(domain, declaring, component.getType());
			if (member instanceof Method method)
				checkResolved(domain, declaring, method.getReturnType());
			if (member instanceof Executable code) {
				checkResolved(domain, declaring, code.getParameterTypes());
				checkResolved(domain, declaring, code.getExceptionTypes());
			}
		}
	}

	/** Takes the result of Class.forName(), for which the JVM asks no loader that already knows the class. */
	public static void classFound(Class<?> type) {
		SecurityManager manager = managerFor(type);
		Class<?> caller = manager == null ? null : DvmCaller.find();
		if (caller == null || loadsTranslets(DvmClasses.loader(caller)))
			return;
		ProtectionDomain domain = DvmClasses.checkedDomain(caller);
		if (domain == null)
			ask(manager, type.getPackageName());
		else
			checkDomain(domain, type.getPackageName());
	}

	/** The class may be null. */
	public static void classRevealed(Object type) {
		Class<?> caller = managerFor((Class<?>) type) == null ? null : DvmCaller.find();
		if (caller != null)
			checkForeign(caller, (Class<?>) type);
	}

	public static void classesRevealed(Class<?>[] types) {
		for (int i = 0; DvmManager.checking != null && types != null && i < types.length; i++)
			classRevealed(types[i]);
	}

	public static void handlerRevealed(Object handler) {
		classRevealed(handler.getClass());
	}

	/** The relay may be null. */
	private static boolean relays(Class<?> relay, String name) {
		if (relay == null)
			return false;
		if (DvmJdkWork.startsWithAny(relay.getName(), State.RELAYS))
			return true;
		return !DvmPackages.isInternal(name) && DvmJdkWork.startsWithAny(relay.getName(), State.MIXED_RELAYS);
	}

	private static void checkSwingAccess(Class<?> type) {
		if (Modifier.isPublic(type.getModifiers()) || !type.getName().startsWith("javax.swing."))
			return;
		Class<?> relay = DvmCaller.findInJdk();
		if (relay != null && DvmJdkWork.startsWithAny(relay.getName(), State.SWING_CREATORS))
			throw new SecurityException(type.getName() + " is not public");
	}

	public static void membersRevealed(Object type) {
		if (DvmManager.checking != null)
			checkSwingAccess((Class<?>) type);
		if (managerFor((Class<?>) type) == null)
			return;
		Class<?> caller = DvmCaller.find();
		if (caller != null)
			checkForeign(caller, (Class<?>) type);
		else if (relays(DvmCaller.findInJdk(), ((Class<?>) type).getPackageName()))
			classUsed((Class<?>) type);
	}

	public static void lookingInto(Object lookup, Class<?> type) {
		if (managerFor(type) == null)
			return;
		Lookup from = (Lookup) lookup;
		boolean isOwn = from.hasFullPrivilegeAccess() && DvmClassChecks.owns(from.lookupClass(), DvmClasses.loader(type));
		SecurityManager manager = isOwn ? null : DvmChecks.direct();
		if (manager != null)
			ask(manager, type.getPackageName());
	}

	/** The JDK is about to use a class for all of its callers. */
	public static void classNamed(String className) {
		SecurityManager manager = DvmChecks.manager();
		if (manager == null || !concerns(packageOf(className)))
			return;
		DvmOwnWork.Finding finding = DvmOwnWork.find(DvmTarget.JVM, 0, null);
		if (finding == DvmOwnWork.Finding.NONE)
			ask(manager, packageOf(className));
		else if (finding == DvmOwnWork.Finding.PRIVILEGED && DvmManager.isCustom(manager))
			checkDomain(null, packageOf(className));
	}

	/** The class may be null. */
	public static void classUsed(Class<?> type) {
		if (managerFor(type) != null)
			classNamed(type.getPackageName().concat("."));
	}

	/** A subclass of a stream sees every class that it reads or writes. */
	public static void classStreamed(ObjectStreamClass description, Object stream) {
		if (DvmManager.checking != null && DvmClasses.loader(stream.getClass()) != null)
			classUsed(description.forClass());
	}

	/** Replaces a bean's class: one that the callers may not use has no members. */
	public static Class<?> introspecting(Class<?> type) {
		try {
			classUsed(type);
			return type;
		} catch (SecurityException refused) {
			return Serializable.class;
		}
	}

	/** Whether the class, which may be null, or a supertype offers the method outside the restricted packages. */
	private static boolean offers(Class<?> type, Method method) {
		if (type == null)
			return false;
		if (Modifier.isPublic(type.getModifiers()) && !concerns(type.getPackageName()))
			for (Method each : type.getMethods())
				if (each.getName().equals(method.getName()) && Arrays.equals(each.getParameterTypes(), method.getParameterTypes()))
					return true;
		for (Class<?> inherited : type.getInterfaces())
			if (offers(inherited, method))
				return true;
		return offers(type.getSuperclass(), method);
	}

	/** Takes the method that java.beans is about to call. */
	public static void beanMethodFound(Method method) {
		if (method == null || managerFor(method.getDeclaringClass()) == null)
			return;
		if (Modifier.isStatic(method.getModifiers()) || !offers(method.getDeclaringClass(), method))
			classUsed(method.getDeclaringClass());
	}
}
