// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.security.AccessController;
import java.security.Permission;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.PropertyPermission;
import java.util.Set;

/**
 * Learn mode. The JVM loads and initializes a class once, and the checks of that work apply to all code on the stack of
 * the first user. Timing can put other code there in the next run. The learner therefore gets a hint for each JAR of the
 * class's loader and of that loader's ancestors, but only for the rights to see classes and to read single settings.
 */
final class DvmFirstUse extends DvmWalk {
	/** Their number is JARs times rights, and a broker learns at most 50,000 operations. */
	private static final int HINTS_MAX = 20000;
	private static final String[] SHARED_PREFIXES = { "accessClassInPackage.", "getenv." };
	private static final Set<String> SHARED_NAMES = Set.of("accessDeclaredMembers", "accessSystemModules",
		"getClassLoader", "getProtectionDomain", "getStackWalkerWithClassReference");

	// The lock of this class protects these fields and each Loader. It is never held while a Policy runs.
	private static final DvmWeakMap<Loader> loaders = new DvmWeakMap<>();
	private static int hints;

	private static final class Loader {
		/** By ProtectionDomain. */
		final DvmWeakMap<DvmCode> codes = new DvmWeakMap<>();
		/** By its text: a Permission, or under a policy of domains a DvmTarget to read. */
		final HashMap<String, Object> rights = new HashMap<>();
	}

	private boolean runsOnce;
	/** The application's class that is being initialized, or that needs the class in question; or null. */
	private Class<?> owner;

	private DvmFirstUse() {}

	@Override
	boolean visit(StackFrame frame) {
		Class<?> type = frame.getDeclaringClass();
		String method = frame.getMethodName();
		if (ClassLoader.class.isAssignableFrom(type) && method.equals("loadClass")) {
			runsOnce = true;
			return true;
		}
		runsOnce |= method.equals("<clinit>");
		if (!runsOnce) {
			// The callers of doPrivileged() do not count, so their order does not matter.
			boolean isPrivileged = type == AccessController.class && method.startsWith("doPrivileged");
			return !isPrivileged && !DvmPrivilege.isMark(type);
		}
		if (DvmClasses.checkedDomain(type) != null)
			owner = type;
		return owner == null;
	}

	private static boolean isShared(Permission permission) {
		String name = permission.getName();
		if (permission.getClass() == PropertyPermission.class)
			return permission.getActions().equals("read") && !name.endsWith("*");
		if (permission.getClass() != RuntimePermission.class || name.endsWith("*"))
			return false;
		return SHARED_NAMES.contains(name) || DvmJdkWork.startsWithAny(name, SHARED_PREFIXES);
	}

	/** Under a java.policy: some code of the current check lacks the permission. */
	static void permitted(Permission permission) {
		if (isShared(permission))
			share(permission);
	}

	/** Under a policy of domains: code without a domain lacks the right in the current check. */
	static void permitted(int operation, DvmTarget target) {
		boolean isSetting = target.kind == DvmTarget.PROPERTY || target.kind == DvmTarget.ENVIRONMENT;
		if (isSetting && operation == DvmOperation.READ && !"*".equals(target.values[0]))
			share(target.copy());
	}

	private static void share(Object right) {
		DvmFirstUse walk = new DvmFirstUse();
		walk.run(METHODS, DvmThread.current());
		if (walk.owner == null)
			return;
		for (ClassLoader each = DvmClasses.loader(walk.owner); each != null; each = DvmClasses.parent(each)) {
			Loader loader = loaderOf(each);
			for (Object domain : addRight(loader, right))
				sendHint((ProtectionDomain) domain, loader.codes.get(domain), right);
		}
	}

	static void classDefined(Class<?> type, DvmCode code) {
		ProtectionDomain domain = DvmClasses.domain(type);
		for (Object right : addCode(loaderOf(DvmClasses.loader(type)), domain, code))
			sendHint(domain, code, right);
	}

	private static synchronized Loader loaderOf(ClassLoader classLoader) {
		if (loaders.get(classLoader) == null)
			loaders.put(classLoader, new Loader());
		return loaders.get(classLoader);
	}

	/** Returns the protection domains that need a hint for the right. */
	private static synchronized ArrayList<Object> addRight(Loader loader, Object right) {
		if (loader.rights.put(right.toString(), right) != null)
			return new ArrayList<>();
		return loader.codes.keys();
	}

	/** Returns the rights for which the code needs a hint. */
	private static synchronized ArrayList<Object> addCode(Loader loader, ProtectionDomain domain, DvmCode code) {
		if (loader.codes.get(domain) != null)
			return new ArrayList<>();
		loader.codes.put(domain, code);
		return new ArrayList<>(loader.rights.values());
	}

	private static synchronized boolean countHint() {
		if (hints == HINTS_MAX)
			return false;
		hints++;
		return true;
	}

	private static void sendHint(ProtectionDomain domain, DvmCode code, Object right) {
		DvmPolicy policy = DvmChannel.latest();
		if (right instanceof Permission permission && !DvmVerdict.needsGrant(domain, permission))
			return;
		// The starting policy has set the code of its domains apart.
		if (right instanceof DvmTarget && policy.domainOf(code) != null)
			return;
		if (!countHint())
			DvmHints.send("overflow");
		else if (right instanceof DvmTarget target)
			DvmHints.sendRead(code, target, policy.typeOf(target));
		else
			DvmHints.send(DvmVerdict.grantOf(DvmVerdict.grantee(domain), (Permission) right));
	}
}
