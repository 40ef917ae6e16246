// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandleInfo;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodHandles.Lookup;
import java.lang.module.ModuleReference;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.lang.reflect.ReflectPermission;
import java.net.URI;
import java.net.URL;
import java.security.CodeSource;
import java.security.Permission;
import java.security.PermissionCollection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import jdk.internal.loader.BuiltinClassLoader;

/** The checks on class loaders and reflection that JDK 24 removed. Most depend on the caller's class loader. */
public final class DvmClassChecks {
	private static final String GET_LOADER = "java.lang.RuntimePermission getClassLoader";

	private DvmClassChecks() {}

	/** Whether the caller's loader is the loader or one of its ancestors. */
	static boolean owns(Class<?> caller, ClassLoader loader) {
		ClassLoader own = DvmClasses.loader(caller);
		while (loader != null && loader != own)
			loader = DvmClasses.parent(loader);
		return loader != null;
	}

	public static void loaderCreating() {
		SecurityManager manager = DvmChecks.direct();
		if (manager != null)
			manager.checkCreateClassLoader();
	}

	/** Every loader comes here once. The JDK creates some for its caller's code, as in URLClassLoader.newInstance(). */
	public static void anyLoaderCreating() {
		SecurityManager manager = DvmChecks.manager();
		if (manager != null)
			new DvmQuestion(manager, DvmQuestion.LOADER, null, null, 0).askPrivileged();
	}

	/**
	 * A loader reads with the rights of its creator, which needs no permission for URLClassLoader.newInstance(). Each entry
	 * comes here before its first use, also one from a manifest. The loader skips it after an IOException.
	 */
	public static void entryOpening(Object classPath, URL entry) throws Exception {
		SecurityManager manager = DvmChecks.manager();
		DvmAccess creator = manager == null ? null : DvmAccess.keptIn(classPath);
		if (creator == null)
			return;
		boolean isLocal = DvmGrant.fileOf(entry) != null;
		Permission permission = isLocal ? DvmGrant.toRead(entry) : new RuntimePermission("createClassLoader");
		try {
			creator.check(permission, manager);
		} catch (SecurityException refused) {
			throw new IOException(refused);
		}
	}

	/** Takes the result of a method that reveals a loader. */
	public static void loaderRevealed(ClassLoader loader) {
		SecurityManager manager = loader == null ? null : DvmChecks.manager();
		Class<?> caller = manager == null ? null : DvmCaller.find();
		if (caller != null && !owns(caller, loader))
			manager.checkPermission(DvmChecks.constant(GET_LOADER));
	}

	public static void bootLoaderNamed(ClassLoader loader) {
		if (loader == null)
			DvmChecks.check(GET_LOADER);
	}

	/** Takes the result of URLClassLoader.getPermissions(). */
	public static void permissionsAssigned(PermissionCollection permissions, CodeSource source) {
		URL location = DvmManager.enabled && source != null ? source.getLocation() : null;
		Permission read = location == null ? null : DvmGrant.toRead(location);
		if (read != null)
			permissions.add(read);
	}

	public static void declaredMembers(Object type) {
		SecurityManager manager = DvmChecks.manager();
		Class<?> caller = manager == null ? null : DvmCaller.find();
		if (caller == DvmCaller.UNKNOWN || caller != null && DvmClasses.loader(caller) != DvmClasses.loader((Class<?>) type))
			manager.checkPermission(DvmChecks.constant("java.lang.RuntimePermission accessDeclaredMembers"));
		DvmPackageChecks.membersRevealed(type);
	}

	/** Takes the method or constructor that encloses a class, or null. */
	public static void enclosingRevealed(Object member) {
		if (member != null)
			declaredMembers(((Member) member).getDeclaringClass());
	}

	/** Takes the class, method or constructor that declares a type variable. */
	public static void declarationRevealed(Object declaration) {
		if (DvmManager.checking == null)
			return;
		Class<?> type = declaration instanceof Member member ? member.getDeclaringClass() : (Class<?>) declaration;
		DvmPackageChecks.classRevealed(type);
		if (declaration instanceof Member member && !Modifier.isPublic(member.getModifiers() & type.getModifiers()))
			DvmChecks.check("java.lang.RuntimePermission accessDeclaredMembers");
	}

	/** The reader of a module in the image opens no file. */
	public static void moduleOpening(Object reference) {
		URI location = DvmManager.checking == null ? null : ((ModuleReference) reference).location().orElse(null);
		if (location != null && "jrt".equals(location.getScheme()))
			DvmChecks.check("java.lang.RuntimePermission accessSystemModules");
	}

	public static void moduleNamed(Module module) {
		SecurityManager manager = module == null ? null : DvmChecks.manager();
		Class<?> caller = manager == null ? null : DvmCaller.find();
		if (caller != null && caller.getModule() != module)
			manager.checkPermission(DvmChecks.constant(GET_LOADER));
	}

	public static void lookupRevealed(Lookup lookup) {
		if (lookup != MethodHandles.publicLookup())
			DvmChecks.check("java.lang.RuntimePermission dynalink.getLookup");
	}

	public static void classLookedUp(Object lookup, Class<?> type) {
		DvmPackageChecks.lookingInto(lookup, type);
		if (DvmManager.checking != null && !((Lookup) lookup).hasFullPrivilegeAccess())
			DvmChecks.check(GET_LOADER);
	}

	/** Lookup.in() reaches the classes of a package, or of a nest, that the caller has no Lookup of. */
	public static void memberLookedUp(Object lookup, Object member) {
		if (DvmManager.checking == null || ((Lookup) lookup).hasFullPrivilegeAccess())
			return;
		if (!Modifier.isPublic(((Member) member).getModifiers()))
			DvmChecks.check("java.lang.RuntimePermission accessDeclaredMembers");
	}

	public static void handleRevealed(MethodHandleInfo member, Object lookup) {
		if (DvmManager.checking == null)
			return;
		DvmPackageChecks.lookingInto(lookup, member.getDeclaringClass());
		if (!((Lookup) lookup).hasFullPrivilegeAccess() && !Modifier.isPublic(member.getModifiers()))
			DvmChecks.check("java.lang.RuntimePermission accessDeclaredMembers");
	}

	/** A proxy of an interface that is not public is defined in that interface's package. */
	public static void proxyCreating(ClassLoader loader, Class<?>[] interfaces) {
		SecurityManager manager = interfaces == null ? null : DvmChecks.manager();
		Class<?> caller = manager == null ? null : DvmCaller.find();
		if (caller == null)
			return;
		if (loader == null)
			manager.checkPermission(DvmChecks.constant(GET_LOADER));
		for (Class<?> type : interfaces) {
			DvmPackageChecks.checkForeign(caller, type);
			boolean beside = DvmClasses.loader(caller) == loader && caller.getPackageName().equals(type.getPackageName());
			if (!Modifier.isPublic(type.getModifiers()) && !beside)
				manager.checkPermission(new ReflectPermission("newProxyInPackage." + type.getPackageName()));
		}
	}

	/** Replaces the result of findResource(): a resource that the caller may not read is not found. */
	public static URL resourceFound(URL url) {
		SecurityManager manager = url == null ? null : DvmChecks.manager();
		if (manager == null)
			return url;
		String file = DvmGrant.fileOf(url);
		if (file == null && !DvmClasses.isInImage(url) || DvmCaller.findPastLoaders() == null)
			return url;
		try {
			if (file == null)
				manager.checkPermission(DvmChecks.constant("java.lang.RuntimePermission accessSystemModules"));
			else
				manager.checkRead(file);
			return url;
		} catch (SecurityException refused) {
			return null;
		}
	}

	/** The same for a stream, which the JDK's loaders open without a URL. The module is null for the class path. */
	public static InputStream resourceOpened(InputStream input, Object loader, String module, String name)
		throws IOException {
		if (input == null || DvmChecks.manager() == null || DvmCaller.findPastLoaders() == null)
			return input;
		if (resourceFound(((BuiltinClassLoader) loader).findResource(module, name)) != null)
			return input;
		input.close();
		return null;
	}

	public static Enumeration<URL> resourcesFound(Enumeration<URL> urls) {
		if (DvmChecks.manager() == null || DvmCaller.findPastLoaders() == null)
			return urls;
		ArrayList<URL> readable = new ArrayList<>();
		for (URL url : Collections.list(urls))
			if (resourceFound(url) != null)
				readable.add(url);
		return Collections.enumeration(readable);
	}

	/** A subclass that overrides one of the methods can bypass what its superclass guards. */
	static boolean overrides(Class<?> type, String... names) {
		for (; !DvmClasses.isJdk(type); type = type.getSuperclass())
			for (java.lang.reflect.Method method : type.getDeclaredMethods())
				for (String name : names)
					if (method.getName().equals(name))
						return true;
		return false;
	}

	public static void streamCreated(Object stream) {
		if (DvmManager.checking != null
			&& overrides(stream.getClass(), "readFields", "readUnshared", "putFields", "writeUnshared"))
			DvmChecks.checkAlways("java.io.SerializablePermission enableSubclassImplementation");
	}

	static void checkThreadClass(Class<?> type) {
		if (overrides(type, "getContextClassLoader", "setContextClassLoader"))
			DvmChecks.checkAlways("java.lang.RuntimePermission enableContextClassLoaderOverride");
	}

	public static void substituting(boolean enables) {
		if (enables)
			DvmChecks.check("java.io.SerializablePermission enableSubstitution");
	}
}
