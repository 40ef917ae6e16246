// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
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
import java.util.concurrent.Callable;
import javax.security.auth.Subject;
import javax.security.auth.SubjectDomainCombiner;

/** Hooks for doPrivileged() and its relatives. They only mark the stack; DvmMarks decides what a mark means. */
@SuppressWarnings("rawtypes")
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
		return (DvmGate.active || DvmManager.keepsContexts) && action != null && !(action instanceof DvmPrivilege);
	}

	/** Null must not pass for "unlimited". */
	private static Permission[] required(Permission[] limits) {
		if (limits == null && DvmManager.keepsContexts)
			throw new NullPointerException("null permissions parameter");
		return limits;
	}

	private static DvmAccess withSubject(DvmAccess access, Subject subject) {
		return access.withCombiner(subject == null ? null : new SubjectDomainCombiner(subject));
	}

	private static PrivilegedAction plain(PrivilegedAction action, AccessControlContext context,
		Permission[] limits, boolean keepsCombiner) {
		if (!needsMark(action))
			return action;
		DvmPrivilege.Plain mark = new DvmPrivilege.Plain(action, AccessController.class, context, limits);
		mark.keepsCombiner = keepsCombiner;
		if (DvmManager.keepsContexts)
			mark.assigned = DvmAccess.assign(context, mark.limits, keepsCombiner);
		return mark;
	}

	public static PrivilegedAction plain(PrivilegedAction action) {
		return plain(action, null, null, false);
	}

	public static PrivilegedAction plainCombined(PrivilegedAction action) {
		return plain(action, null, null, true);
	}

	public static PrivilegedAction plainIn(PrivilegedAction action, AccessControlContext context) {
		return plain(action, context, null, false);
	}

	public static PrivilegedAction plainLimited(PrivilegedAction action, AccessControlContext context,
		Permission[] limits) {
		return plain(action, context, required(limits), false);
	}

	public static PrivilegedAction plainLimitedCombined(PrivilegedAction action, AccessControlContext context,
		Permission[] limits) {
		return plain(action, context, required(limits), true);
	}

	public static PrivilegedAction plainAs(PrivilegedAction action, AccessControlContext context,
		Subject subject) {
		if (!needsMark(action))
			return action;
		DvmPrivilege.Plain mark = new DvmPrivilege.Plain(action, Subject.class, context, null);
		if (DvmManager.keepsContexts)
			mark.assigned = withSubject(DvmAccess.of(context), subject);
		return mark;
	}

	private static PrivilegedExceptionAction throwing(PrivilegedExceptionAction action, AccessControlContext context,
		Permission[] limits, boolean keepsCombiner) {
		if (!needsMark(action))
			return action;
		DvmPrivilege.Throwing mark = new DvmPrivilege.Throwing(action, AccessController.class, context, limits);
		mark.keepsCombiner = keepsCombiner;
		if (DvmManager.keepsContexts)
			mark.assigned = DvmAccess.assign(context, mark.limits, keepsCombiner);
		return mark;
	}

	public static PrivilegedExceptionAction throwing(PrivilegedExceptionAction action) {
		return throwing(action, null, null, false);
	}

	public static PrivilegedExceptionAction throwingCombined(PrivilegedExceptionAction action) {
		return throwing(action, null, null, true);
	}

	public static PrivilegedExceptionAction throwingIn(PrivilegedExceptionAction action, AccessControlContext context) {
		return throwing(action, context, null, false);
	}

	public static PrivilegedExceptionAction throwingLimited(PrivilegedExceptionAction action, AccessControlContext context,
		Permission[] limits) {
		return throwing(action, context, required(limits), false);
	}

	public static PrivilegedExceptionAction throwingLimitedCombined(PrivilegedExceptionAction action, AccessControlContext context,
		Permission[] limits) {
		return throwing(action, context, required(limits), true);
	}

	public static PrivilegedExceptionAction throwingAs(PrivilegedExceptionAction action, AccessControlContext context,
		Subject subject) {
		if (!needsMark(action))
			return action;
		DvmPrivilege.Throwing mark = new DvmPrivilege.Throwing(action, Subject.class, context, null);
		if (DvmManager.keepsContexts)
			mark.assigned = withSubject(DvmAccess.of(context), subject);
		return mark;
	}

	/** Since JDK 24, Subject.doAs() comes here too. */
	public static Callable<Object> callingAs(Callable<Object> action, Subject subject) {
		if (action == null)
			return null;
		if (!DvmManager.keepsContexts)
			return DvmGate.active ? new DvmSubjects.Binding(action, subject) : action;
		return new DvmPrivilege.Calling<>(action, withSubject(DvmAccess.current(), subject));
	}

	/** Replaces the result of getContext(), which may be an object that earlier callers got too. */
	public static AccessControlContext contextTaken(AccessControlContext context) {
		if (DvmManager.keepsContexts)
			context = DvmAccess.current().toContext();
		if (!DvmGate.active)
			return context;
		Subject subject = DvmManager.isRemoved() && !DvmManager.keepsContexts ? DvmSubjects.current() : null;
		if (subject != null)
			context = new AccessControlContext(context, new SubjectDomainCombiner(subject));
		DvmContext code = DvmStack.capture();
		if (DvmFields.setIfNull(context, State.FIELD, code))
			return context;
		if (!DvmManager.evaluates)
			context = new AccessControlContext(context,
				(DomainCombiner) DvmFields.get(context, State.COMBINER_FIELD));
		else // a SecurityManager would refuse the copy
			code = code.with(codeOf(context));
		DvmFields.set(context, State.FIELD, code);
		return context;
	}

	public static void contextCopied(Object context, AccessControlContext original) {
		if (DvmManager.keepsContexts)
			DvmAccess.authorize((AccessControlContext) context);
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
		if (!DvmGate.active && !DvmManager.keepsContexts)
			return handle;
		if ((lookup.lookupModes() & Lookup.ORIGINAL) == 0 || DvmClasses.isSystem(lookup.lookupClass()))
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
