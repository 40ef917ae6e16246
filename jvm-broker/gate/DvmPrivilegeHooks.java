// SPDX-License-Identifier: GPL-2.0-or-later
package jdk.internal.misc;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles.Lookup;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.security.AccessControlContext;
import java.security.AccessController;
import java.security.DomainCombiner;
import java.security.Permission;
import java.security.PrivilegedAction;
import java.security.PrivilegedExceptionAction;
import java.security.ProtectionDomain;
import javax.security.auth.Subject;

/** Hooks for doPrivileged() and its relatives. They only mark the stack; DvmStack decides what a mark means. */
@SuppressWarnings({ "removal", "rawtypes" })
public final class DvmPrivilegeHooks {
	private static final class State {
		static final long FIELD = DvmFields.offset(AccessControlContext.class, DvmFields.ADDED);
		static final long DOMAINS_FIELD = DvmFields.offset(AccessControlContext.class, "context");
		static final long COMBINER_FIELD = DvmFields.offset(AccessControlContext.class, "combiner");
	}

	private DvmPrivilegeHooks() {}

	/** Returns null if the gate cannot tell which code the context stands for. */
	static DvmContext codeOf(AccessControlContext context) {
		return context == null ? DvmContext.EMPTY : (DvmContext) DvmFields.get(context, State.FIELD);
	}

	/** On JDK 17 one variant calls another, and the mark of the first counts. */
	private static boolean needsMark(Object action) {
		return DvmGate.active && action != null && !(action instanceof DvmPrivilege);
	}

	public static PrivilegedAction plain(PrivilegedAction action) {
		return plainIn(action, null);
	}

	public static PrivilegedAction plainIn(PrivilegedAction action, AccessControlContext context) {
		return plainLimited(action, context, null);
	}

	public static PrivilegedAction plainLimited(PrivilegedAction action, AccessControlContext context,
		Permission[] limits) {
		return needsMark(action) ? new DvmPrivilege.Plain(action, AccessController.class, context, limits) : action;
	}

	public static PrivilegedAction plainAs(PrivilegedAction action, AccessControlContext context) {
		return needsMark(action) ? new DvmPrivilege.Plain(action, Subject.class, context, null) : action;
	}

	public static PrivilegedExceptionAction throwing(PrivilegedExceptionAction action) {
		return throwingIn(action, null);
	}

	public static PrivilegedExceptionAction throwingIn(PrivilegedExceptionAction action, AccessControlContext context) {
		return throwingLimited(action, context, null);
	}

	public static PrivilegedExceptionAction throwingLimited(PrivilegedExceptionAction action,
		AccessControlContext context, Permission[] limits) {
		return needsMark(action) ? new DvmPrivilege.Throwing(action, AccessController.class, context, limits) : action;
	}

	public static PrivilegedExceptionAction throwingAs(PrivilegedExceptionAction action, AccessControlContext context) {
		return needsMark(action) ? new DvmPrivilege.Throwing(action, Subject.class, context, null) : action;
	}

	/** Replaces the result of getContext(), which may be an object that earlier callers got too. */
	public static AccessControlContext contextTaken(AccessControlContext context) {
		if (!DvmGate.active)
			return context;
		DvmContext code = DvmStack.capture();
		if (DvmFields.setIfNull(context, State.FIELD, code))
			return context;
		if (System.getSecurityManager() == null)
			context = new AccessControlContext(context,
				(DomainCombiner) DvmFields.get(context, State.COMBINER_FIELD));
		else // it would refuse the copy
			code = code.with(codeOf(context));
		DvmFields.set(context, State.FIELD, code);
		return context;
	}

	public static void contextCopied(Object context, AccessControlContext original) {
		if (DvmGate.active)
			DvmFields.set(context, State.FIELD, codeOf(original));
	}

	public static void contextBuilt(Object context) {
		if (!DvmGate.active)
			return;
		ProtectionDomain[] domains = (ProtectionDomain[]) DvmFields.get(context, State.DOMAINS_FIELD);
		DvmContext code = DvmContext.EMPTY;
		for (int i = 0; domains != null && i < domains.length; i++) {
			DvmLabel label = DvmLabel.known(domains[i]);
			if (label != null)
				code = code.with(label.context);
			// A script's classes may have the sandbox's domain, and their label has only the host that defined them.
			if (label != null && !label.generated)
				continue;
			if (!DvmSandbox.isBuiltByJdk())
				code = code.with(DvmSandbox.contextOf(domains[i]));
			else if (label == null)
				return;
		}
		DvmFields.set(context, State.FIELD, code);
	}

	/**
	 * Gives a handle of doPrivileged() a frame of the class that looked it up, as JDK 17 does. Otherwise whichever code
	 * a plugin gets to invoke the handle would be the caller.
	 */
	public static MethodHandle handleFound(MethodHandle handle, Object member, Lookup lookup)
		throws ReflectiveOperationException {
		if (!DvmGate.active || (lookup.lookupModes() & Lookup.ORIGINAL) == 0 || DvmLabel.isSystem(lookup.lookupClass()))
			return handle;
		Class<?> type = ((Member) member).getDeclaringClass();
		String name = ((Member) member).getName();
		boolean unbound = type == AccessController.class ? name.startsWith("doPrivileged") && Runtime.version().feature() >= 24
			: type == Subject.class && name.equals("doAsPrivileged");
		if (!unbound)
			return handle;
		Method bind = Class.forName("java.lang.invoke.MethodHandleImpl")
			.getDeclaredMethod("bindCaller", MethodHandle.class, Class.class);
		bind.setAccessible(true);
		return (MethodHandle) bind.invoke(null, handle, lookup.lookupClass());
	}
}
