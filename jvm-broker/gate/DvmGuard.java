// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FilePermission;
import java.lang.StackWalker.StackFrame;
import java.net.SocketPermission;
import java.security.AccessControlContext;
import java.security.AccessController;
import java.security.Permission;
import java.util.Locale;
import java.util.PropertyPermission;

/**
 * The SecurityManager that application code sees under a policy of domains and types, so that a library's own checks
 * still guard its doPrivileged(). The JDK does not see it.
 */
final class DvmGuard extends SecurityManager {
	private static final class Holder {
		static final DvmGuard INSTANCE = new DvmGuard();
	}

	/** The code of the frames that lead to a check, innermost first. Any of them may be what the check guards. */
	private static final class Callers extends DvmWalk {
		/** The code that takes part. A doPrivileged() leaves out its callers. */
		private final DvmContext involved = DvmStack.captureAll();
		DvmContext codes = DvmContext.EMPTY;
		/** As in a GuardedObject, whose owner has no frame and may be any code. */
		boolean jdkAsks;

		private static boolean passesOn(Class<?> type) {
			return isGate(type) || type == SecurityManager.class || type == Permission.class
				|| type == AccessController.class || type == AccessControlContext.class;
		}

		@Override
		boolean visit(StackFrame frame) {
			Class<?> type = frame.getDeclaringClass();
			DvmContext own = DvmLabel.of(type).context;
			if (own.isEmpty()) {
				jdkAsks = codes.isEmpty() && !passesOn(type);
				return !jdkAsks;
			}
			if (involved.contains(own.codes[0]))
				codes = codes.with(own.codes[0]);
			return true;
		}
	}

	private DvmGuard() {}

	static SecurityManager instance() {
		return Holder.INSTANCE;
	}

	@Override
	public void checkPermission(Permission permission) {
		check(permission, DvmStack.capture());
	}

	@Override
	public void checkPermission(Permission permission, Object context) {
		if (!(context instanceof AccessControlContext))
			throw new SecurityException("the context is not an AccessControlContext");
		check(permission, DvmPrivilegeHooks.codeOf((AccessControlContext) context));
	}

	/** A policy has no rules for packages, and class loaders ask on behalf of any code. */
	@Override
	public void checkPackageAccess(String name) {}

	@Override
	public void checkPackageDefinition(String name) {}

	/** A null context is unknown, and has no right. */
	static void check(Permission permission, DvmContext context) {
		if (context == null)
			context = DvmContext.EMPTY.with(DvmCode.sandbox(new Permission[0]));
		DvmPolicy policy = DvmChannel.policy(System.nanoTime());
		if (checkOperations(policy, permission, context))
			return;
		Callers callers = new Callers();
		DvmWalk.CLASSES.walk(callers);
		if (callers.jdkAsks)
			checkNamed(policy, permission, context, DvmCode.loaded(), false);
		else
			checkNamed(policy, permission, context, callers.codes, true);
	}

	/** A manager or a Policy can refuse anything to any code. */
	static void checkReplacing(Permission permission) {
		checkNamed(DvmChannel.policy(System.nanoTime()), permission, DvmStack.capture(), DvmCode.loaded(), false);
	}

	/** Without a rule, code passes a guard if it gains nothing by it: it has every right of the guarded code. */
	private static void checkNamed(DvmPolicy policy, Permission permission, DvmContext context, DvmContext guarded,
		boolean isStack) {
		DvmTarget target = new DvmTarget(DvmTarget.PERMISSION, permission.getClass().getName(), permission.getName());
		target.owners = guarded;
		target.ownersAreStack = isStack;
		target.permission = permission;
		DvmGate.decide(policy, context, DvmOperation.USE, target);
	}

	private static boolean checkActions(DvmPolicy policy, Permission permission, DvmContext context, DvmTarget target) {
		target.permission = permission;
		String actions = permission.getActions();
		for (String action : actions.split(",")) {
			// Every SocketPermission includes resolve.
			if (action.equals("resolve") && actions.indexOf(',') >= 0)
				continue;
			if (action.equals("accept"))
				return false;
			DvmGate.decide(policy, context, DvmOperation.parse(action.equals("readlink") ? "read" : action), target);
		}
		return true;
	}

	/** Returns false if the permission does not stand for operations on one object that the policy checks. */
	private static boolean checkOperations(DvmPolicy policy, Permission permission, DvmContext context) {
		String name = permission.getName();
		if (name == null || name.indexOf('*') >= 0)
			return false;
		if (permission instanceof FilePermission) {
			boolean isPattern = name.equals("-") || name.endsWith("/-") || name.equals("<<ALL FILES>>");
			return !isPattern && checkActions(policy, permission, context, DvmPaths.target(name, true).copy());
		}
		if (permission instanceof PropertyPermission)
			return !policy.checks(DvmTarget.PROPERTY)
				|| checkActions(policy, permission, context, new DvmTarget(DvmTarget.PROPERTY, name));
		if (permission instanceof SocketPermission) {
			DvmTarget socket = socketOf(name.toLowerCase(Locale.ROOT));
			return socket != null && checkActions(policy, permission, context, socket);
		}
		if (!(permission instanceof RuntimePermission) || !name.startsWith("exitVM"))
			return false;
		DvmGate.decide(policy, context, DvmOperation.EXIT, new DvmTarget(DvmTarget.JVM));
		return true;
	}

	/** Returns null for a range of ports. */
	private static DvmTarget socketOf(String name) {
		int colon = name.indexOf(':', name.indexOf(']') + 1);
		String host = (colon < 0 ? name : name.substring(0, colon)).replace("[", "").replace("]", "");
		String port = colon < 0 ? null : name.substring(colon + 1);
		if (port != null && (port.isEmpty() || port.indexOf('-') >= 0))
			return null;
		DvmTarget target = new DvmTarget(DvmTarget.SOCKET, host, port, null);
		target.hostName = host;
		return target;
	}
}
