// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.security.AccessControlContext;
import java.security.AccessControlException;
import java.security.AllPermission;
import java.security.DomainCombiner;
import java.security.Permission;
import java.security.Permissions;
import java.security.ProtectionDomain;
import java.security.SecurityPermission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.ForkJoinWorkerThread;

/** The content of an AccessControlContext, on the releases that have removed it. It is immutable. */
final class DvmAccess {
	private static final ProtectionDomain[] NO_DOMAINS = {};
	private static final Limit[] NO_LIMITS = {};
	private static final long FIELD = DvmFields.offset(AccessControlContext.class, DvmFields.MANAGER);
	private static final long DOMAINS_FIELD = DvmFields.offset(AccessControlContext.class, "context");
	private static final long COMBINER_FIELD = DvmFields.offset(AccessControlContext.class, "combiner");

	static final DvmAccess ALL = new DvmAccess(NO_DOMAINS, null, NO_LIMITS);
	static final DvmAccess NOTHING = only();

	private final ProtectionDomain[] domains;
	final DomainCombiner combiner;
	private final Limit[] limits;

	/** A limited doPrivileged(). Any other permission needs the context of its call too. */
	private static final class Limit {
		final ArrayList<Permission> permissions = new ArrayList<>();
		final DvmAccess outside;

		Limit(DvmAccess outside) {
			this.outside = outside;
		}

		boolean covers(Permission wanted) {
			for (Permission permission : permissions)
				if (permission.getClass() == wanted.getClass() && permission.implies(wanted))
					return true;
			return false;
		}
	}

	/** Collects the domains down to the caller of doPrivileged(). */
	private static final class Walk extends DvmWalk {
		private final DvmMarks marks;
		private final boolean endsAtSite;
		private StackFrame callee;
		private Class<?> previous;
		private ProtectionDomain domain;
		ProtectionDomain[] domains = NO_DOMAINS;
		DvmAccess assigned;

		Walk(DvmThread thread, boolean endsAtSite) {
			this.endsAtSite = endsAtSite;
			marks = thread.privilege == null ? null : new DvmMarks(thread.privilege, true);
			assigned = thread.access == null ? ALL : thread.access;
		}

		private boolean isSite(StackFrame frame) {
			StackFrame called = callee;
			callee = isGate(frame.getDeclaringClass()) ? null : frame;
			return called != null && DvmClasses.isSystem(frame.getDeclaringClass())
				&& DvmSites.isPrivileged(frame, called, DvmSites.Reach.OPEN);
		}

		@Override
		boolean visit(StackFrame frame) {
			if (endsAtSite && isSite(frame)) {
				assigned = ALL;
				return false;
			}
			Class<?> type = frame.getDeclaringClass();
			if (type != previous) {
				previous = type;
				domain = DvmClasses.checkedDomain(type);
				domains = with(domains, domain);
			}
			DvmPrivilege privilege = marks == null ? null : marks.follow(type, domain != null);
			if (privilege == null)
				return true;
			assigned = privilege.assigned == null ? ALL : privilege.assigned;
			return false;
		}
	}

	private DvmAccess(ProtectionDomain[] domains, DomainCombiner combiner, Limit[] limits) {
		this.domains = domains;
		this.combiner = combiner;
		this.limits = limits;
	}

	static DvmAccess only(Permission... granted) {
		Permissions permissions = new Permissions();
		for (Permission permission : granted)
			permissions.add(permission);
		return new DvmAccess(new ProtectionDomain[] { new ProtectionDomain(null, permissions) }, null, NO_LIMITS);
	}

	private static ProtectionDomain[] with(ProtectionDomain[] domains, ProtectionDomain domain) {
		if (domain == null)
			return domains;
		for (ProtectionDomain member : domains)
			if (member == domain)
				return domains;
		ProtectionDomain[] more = Arrays.copyOf(domains, domains.length + 1);
		more[domains.length] = domain;
		return more;
	}

	private static ProtectionDomain[] union(ProtectionDomain[] domains, ProtectionDomain[] more) {
		for (int i = 0; more != null && i < more.length; i++)
			domains = with(domains, more[i]);
		return domains;
	}

	/** A combiner may change its arguments, and gets null for none. */
	private static ProtectionDomain[] argument(ProtectionDomain[] domains) {
		return domains.length == 0 ? null : domains.clone();
	}

	static DvmAccess current() {
		DvmThread thread = DvmThread.current();
		Walk walk = new Walk(thread, false);
		walk.run(thread.privilege == null ? DvmWalk.CLASSES : DvmWalk.PRIVILEGED, thread);
		return of(walk);
	}

	/** Checks the current context. Before a refusal, a slower walk looks for a site where JDK 17 drops the callers. */
	static void checkCurrent(Permission permission) {
		if (current().allows(permission))
			return;
		DvmThread thread = DvmThread.current();
		Walk walk = new Walk(thread, true);
		walk.run(DvmWalk.METHODS, thread);
		of(walk).check(permission);
	}

	private static DvmAccess of(Walk walk) {
		DvmAccess assigned = walk.assigned;
		if (assigned.combiner == null)
			return new DvmAccess(union(walk.domains, assigned.domains), null, assigned.limits);
		ProtectionDomain[] combined = assigned.combiner.combine(argument(walk.domains), argument(assigned.domains));
		return new DvmAccess(union(NO_DOMAINS, combined), assigned.combiner, assigned.limits);
	}

	/** The context of a new thread. Threads that all code shares inherit nothing from their creator. */
	static DvmAccess inheritedBy(Thread thread) {
		Class<?> type = thread.getClass();
		if (type == ForkJoinWorkerThread.class)
			return only(new RuntimePermission("getClassLoader"), new RuntimePermission("setContextClassLoader"));
		if (DvmThread.isVirtual(type))
			return current();
		if (DvmThread.isInnocuous(type))
			return NOTHING;
		return DvmOwnWork.createsSharedThread(DvmAmendments.Scope.MANAGER) ? ALL : current();
	}

	static DvmAccess of(AccessControlContext context) {
		if (context == null)
			return ALL;
		DvmAccess access = (DvmAccess) DvmFields.get(context, FIELD);
		if (access != null)
			return access;
		return new DvmAccess(union(NO_DOMAINS, (ProtectionDomain[]) DvmFields.get(context, DOMAINS_FIELD)),
			(DomainCombiner) DvmFields.get(context, COMBINER_FIELD), NO_LIMITS);
	}

	/** Marks a context whose creator has passed the check for createAccessControlContext. */
	static void authorize(AccessControlContext context) {
		DvmFields.set(context, FIELD, of(context));
	}

	AccessControlContext toContext() {
		AccessControlContext context = (AccessControlContext) DvmFields.allocate(AccessControlContext.class);
		DvmFields.set(context, DOMAINS_FIELD, argument(domains));
		DvmFields.set(context, COMBINER_FIELD, combiner);
		DvmFields.set(context, FIELD, this);
		return context;
	}

	DvmAccess withCombiner(DomainCombiner other) {
		return new DvmAccess(domains, other, NO_LIMITS);
	}

	/** The domain may be null. */
	DvmAccess withDomain(ProtectionDomain domain) {
		return new DvmAccess(with(domains, domain), combiner, limits);
	}

	/** Needs the permissions of both. */
	DvmAccess with(DvmAccess other) {
		Limit[] more = Arrays.copyOf(limits, limits.length + other.limits.length);
		System.arraycopy(other.limits, 0, more, limits.length, other.limits.length);
		return new DvmAccess(union(domains, other.domains), combiner, more);
	}

	/** The part of this context that the other does not enforce anyway. */
	DvmAccess without(DvmAccess other) {
		ProtectionDomain[] rest = NO_DOMAINS;
		for (ProtectionDomain domain : domains)
			if (with(other.domains, domain) != other.domains)
				rest = with(rest, domain);
		return new DvmAccess(rest, null, limits == other.limits ? NO_LIMITS : limits);
	}

	boolean isUnrestricted() {
		return domains.length == 0 && limits.length == 0;
	}

	/** The owner's class has the added field. */
	void keepIn(Object owner) {
		DvmFields.set(owner, DvmFields.search(owner, DvmFields.MANAGER), this);
	}

	/** Returns null for an object from before the gate kept contexts. */
	static DvmAccess keptIn(Object owner) {
		return (DvmAccess) DvmFields.get(owner, DvmFields.MANAGER);
	}

	/** The rights of the hooked method's caller. Behind a method handle it may be any code that takes part. */
	static DvmAccess ofCaller() {
		Class<?> caller = DvmCaller.find();
		if (caller == null)
			return ALL;
		ProtectionDomain domain = DvmClasses.checkedDomain(caller);
		return domain == null ? current() : ALL.withDomain(domain);
	}

	/** A context that was built from domains counts only for a caller that may create contexts. */
	private static DvmAccess admit(AccessControlContext context) {
		if (context == null || DvmFields.get(context, FIELD) != null || DvmManager.checking == null)
			return of(context);
		for (ProtectionDomain domain : ofCaller().domains)
			if (!domain.implies(new SecurityPermission("createAccessControlContext")))
				return NOTHING;
		return of(context);
	}

	/** The context that a doPrivileged() with these arguments, which may be null, adds to its caller's domain. */
	static DvmAccess assign(AccessControlContext context, Permission[] limits, boolean keepsCombiner) {
		DvmAccess given = admit(context);
		if (given == NOTHING || limits == null && !keepsCombiner)
			return given;
		DvmAccess outside = current();
		DomainCombiner combiner = keepsCombiner && outside.combiner != null ? outside.combiner : given.combiner;
		if (limits == null)
			return given.withCombiner(combiner);
		Limit limit = new Limit(outside);
		for (Permission permission : limits) {
			if (permission.getClass() == AllPermission.class)
				return given.withCombiner(combiner);
			limit.permissions.addAll(DvmGrant.withOtherPath(permission));
		}
		Limit[] more = Arrays.copyOf(given.limits, given.limits.length + 1);
		more[given.limits.length] = limit;
		return new DvmAccess(given.domains, combiner, more);
	}

	/** Runs the action in this context instead of the current one. */
	<T> T call(Callable<T> action) throws Exception {
		return new DvmPrivilege.Calling<>(action, this).call();
	}

	/** Like call(), for an action that declares no exception. */
	<T> T callUnchecked(Callable<T> action) {
		try {
			return call(action);
		} catch (Exception thrown) {
			Unsafe.getUnsafe().throwException(thrown);
			return null;
		}
	}

	/** Asks the manager in this context. Many a manager overrides only the method that takes none. */
	void check(Permission permission, SecurityManager manager) throws Exception {
		if (isUnrestricted())
			return;
		call(new Callable<Object>() {
			@Override
			public Object call() {
				manager.checkPermission(permission);
				return null;
			}
		});
	}

	private static boolean implies(ProtectionDomain domain, Permission permission) {
		// ProtectionDomain.implies() would ask for the policy through a hooked method.
		if (domain.getClass() != ProtectionDomain.class || domain.staticPermissionsOnly())
			return domain.implies(permission);
		return DvmProvider.implies(DvmManager.policy(), domain, permission) || DvmGrant.loaderImplies(domain, permission);
	}

	private boolean passes(Permission permission, boolean isFinal) {
		for (ProtectionDomain domain : domains) {
			boolean implied = implies(domain, permission);
			if (isFinal ? !DvmVerdict.judge(implied, domain, permission) : !DvmVerdict.allows(implied, domain, permission))
				return false;
		}
		for (Limit limit : limits)
			if (!limit.covers(permission) && !limit.outside.passes(permission, isFinal))
				return false;
		return true;
	}

	private boolean decide(Permission permission, boolean isFinal) {
		DvmVerdict.update();
		DvmThread thread = DvmThread.current();
		boolean nested = thread.decides;
		try {
			thread.decides = true;
			return passes(permission, isFinal);
		} finally {
			thread.decides = nested;
		}
	}

	/** Whether the permission is granted. It leaves no record. */
	boolean allows(Permission permission) {
		return decide(permission, false);
	}

	void check(Permission permission) {
		if (!decide(permission, true))
			throw new AccessControlException("access denied " + permission + DvmManager.advice, permission);
	}
}
