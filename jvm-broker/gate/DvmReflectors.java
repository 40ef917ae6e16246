// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.ReflectPermission;
import java.security.Permission;
import java.security.ProtectionDomain;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Set;
import jdk.internal.access.SharedSecrets;
import jdk.internal.reflect.ConstantPool;

/**
 * Learn mode under a java.policy. A reflector is a method that has reached setAccessible() within its own class and
 * without doPrivileged(), so each of its callers needs suppressAccessChecks. A server that creates its data often makes
 * such a call only when it loads the data again. The learner therefore gets a hint for each loaded class that has one.
 */
final class DvmReflectors extends DvmWalk {
	private static final Permission NEEDED = new ReflectPermission("suppressAccessChecks");

	// A method is its class, name and descriptor. The lock of this class protects both fields.
	private static final Set<String> reflectors = new HashSet<>();
	/** By method: the grantees whose classes refer to it. */
	private static final HashMap<String, Set<String>> callers = new HashMap<>();

	private final Set<String> found = new HashSet<>();
	private boolean inSetAccessible;
	/** The class that has called setAccessible(), or null. */
	private Class<?> reflecting;

	private DvmReflectors() {}

	@Override
	boolean visit(StackFrame frame) {
		Class<?> type = frame.getDeclaringClass();
		if (reflecting == null && AccessibleObject.class.isAssignableFrom(type)) {
			inSetAccessible = true;
			return frame.getMethodName().equals("checkPermission") || frame.getMethodName().endsWith("Accessible");
		}
		if (!inSetAccessible)
			return true;
		if (reflecting == null)
			reflecting = type;
		if (type == reflecting)
			found.add(type.getName().replace('.', '/') + " " + frame.getMethodName() + " " + frame.getDescriptor());
		return type == reflecting;
	}

	/** A reflector that the starting policy already trusts, such as a host's, extends nothing to its callers. */
	static void permitted(ProtectionDomain domain, Permission permission) {
		if (!NEEDED.equals(permission))
			return;
		DvmReflectors walk = new DvmReflectors();
		walk.run(METHODS, DvmThread.current());
		if (walk.reflecting == null || DvmClasses.domain(walk.reflecting).getCodeSource() != domain.getCodeSource())
			return;
		for (String method : walk.found)
			addReflector(method);
	}

	static void classDefined(Class<?> type, String grantee) {
		ConstantPool pool = SharedSecrets.getJavaLangAccess().getConstantPool(type);
		for (int i = 1; i < pool.getSize(); i++)
			if (isMethodAt(pool, i))
				addCaller(String.join(" ", pool.getMemberRefInfoAt(i)), grantee);
	}

	private static boolean isMethodAt(ConstantPool pool, int index) {
		try {
			return pool.getTagAt(index) == ConstantPool.Tag.METHODREF;
		} catch (IllegalArgumentException unknownTag) {
			return false;
		}
	}

	private static synchronized void addReflector(String method) {
		if (reflectors.add(method))
			for (String grantee : callers.getOrDefault(method, Set.of()))
				sendHint(grantee);
	}

	private static synchronized void addCaller(String method, String grantee) {
		if (method.startsWith("java/"))
			return;
		callers.putIfAbsent(method, new HashSet<>(2));
		if (callers.get(method).add(grantee.intern()) && reflectors.contains(method))
			sendHint(grantee);
	}

	private static void sendHint(String grantee) {
		DvmHints.send(DvmVerdict.grantOf(grantee, NEEDED));
	}
}
