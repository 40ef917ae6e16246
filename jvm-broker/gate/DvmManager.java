// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.security.AllPermission;
import java.security.Policy;
import java.security.Security;

/**
 * The JVM's SecurityManager and Policy. Before JDK 24 they are the JDK's own, and this class only installs and observes
 * them. Later releases have empty shells, which DvmManagerHooks fills. The class has no initializer.
 */
public final class DvmManager {
	static final String PROPERTY = "java.security.manager", POLICY_PROPERTY = "java.security.policy";

	/** Set once: a policy or an option has asked for the security API. */
	static boolean enabled;
	/** There is a java.policy, or the application has once installed its own manager or Policy. */
	static volatile boolean evaluates;
	/** The gate keeps access control contexts, because the JDK does not. */
	static volatile boolean keepsContexts;
	/** The manager that the gate's hooks ask. It stays null where the JDK asks by itself. */
	static volatile SecurityManager checking;
	/** Ends the message of a refusal. It is empty unless a stock JDK would have had no manager from the start. */
	static String advice = "";
	private static volatile Policy policy;
	private static Policy interim;
	/** The values of PROPERTY: as given, and for the manager to install. Each may be null. */
	private static String given, wanted;

	private DvmManager() {}

	static boolean isRemoved() {
		return Runtime.version().feature() >= 24;
	}

	/** Runs before the JDK reads PROPERTY. With a java.policy, a manager is installed also if no option names one. */
	static void enable(boolean hasJavaPolicy) {
		enabled = true;
		given = System.getProperty(PROPERTY);
		boolean namesManager = given != null && !given.equals("allow") && !given.equals("disallow");
		if (namesManager)
			wanted = given;
		else if (hasJavaPolicy)
			wanted = "";
		if (isRemoved())
			System.clearProperty(PROPERTY);
		else if (wanted != null || given == null)
			System.setProperty(PROPERTY, "allow");
	}

	/** Hook: the system class loader is ready. */
	public static void start() throws ReflectiveOperationException {
		if (!enabled)
			return;
		if (given == null)
			System.clearProperty(PROPERTY);
		else
			System.setProperty(PROPERTY, given);
		if (!DvmGate.active || wanted != null)
			beginEvaluating();
		if (wanted == null)
			return;
		DvmVerdict.loadPolicy();
		SecurityManager own = create(wanted), manager = DvmCeiling.around(own);
		if (isRemoved()) {
			DvmPackageChecks.managerChosen(own);
			checking = manager;
			return;
		}
		// System.setSecurityManager() would warn that it is deprecated.
		Method install = System.class.getDeclaredMethod("implSetSecurityManager", SecurityManager.class);
		install.setAccessible(true);
		install.invoke(null, manager);
	}

	private static SecurityManager create(String name) {
		if (name.isEmpty() || name.equals("default"))
			return new SecurityManager();
		try {
			return (SecurityManager) Class.forName(name, false, DvmClasses.APPLICATION).getConstructor().newInstance();
		} catch (ReflectiveOperationException | ClassCastException e) {
			throw new SecurityException("cannot create the SecurityManager " + name,
				e instanceof InvocationTargetException ? e.getCause() : e);
		}
	}

	static synchronized void beginEvaluating() {
		if (isRemoved() && !keepsContexts) {
			for (String name : new String[] { "package.access", "package.definition" })
				if (Security.getProperty(name) == null)
					Security.setProperty(name, "sun.misc.,sun.reflect.");
			DvmProvider.readSettings(false);
			DvmOwnWork.prepare();
			DvmAccess.current();
			keepsContexts = true;
			if (DvmGate.active)
				DvmEarlierClasses.record();
		}
		evaluates = true;
	}

	/** Whether the application sees DvmGuard: it has a policy of domains, and no manager of its own. */
	static boolean seesGuard() {
		return DvmGate.active && System.getSecurityManager().getClass() == DvmGuard.class;
	}

	/** Whether DvmGuard also answers for AccessController, which it leaves to a Policy that the application has set. */
	static boolean isGuarded() {
		return seesGuard() && !DvmVerdict.isPolicyReplaced();
	}

	/** Hook: replaces the result of System.getSecurityManager(). The JDK's own calls do not come here. */
	public static SecurityManager visible(SecurityManager installed) {
		SecurityManager manager = installed == null ? checking : installed;
		if (manager == null)
			return DvmGate.active ? DvmGuard.instance() : null;
		if (manager.getClass() != DvmCeiling.class)
			return manager;
		SecurityManager own = ((DvmCeiling) manager).own;
		// Without a manager, a library would skip its check and still call doPrivileged().
		return own == null && DvmVerdict.hasCeiling() ? manager : own;
	}

	/** Hook: replaces the argument of System.setSecurityManager(). */
	public static SecurityManager replacing(SecurityManager manager) {
		if (!enabled)
			return manager;
		if (manager instanceof DvmGuard || manager instanceof DvmCeiling) // the caller restores what it has found
			manager = null;
		if (seesGuard() && manager != null)
			DvmGuard.checkReplacing(new RuntimePermission("setSecurityManager"));
		if (manager != null) {
			beginEvaluating();
			// A policy that is first consulted inside the manager would call the manager again.
			if (DvmClasses.checkedDomain(manager.getClass()) != null)
				DvmClasses.domain(manager.getClass()).implies(new AllPermission());
		}
		return DvmCeiling.around(manager);
	}

	/** Hook: the body of System.setSecurityManager() since JDK 24. */
	public static void install(SecurityManager manager) {
		if (!enabled || "disallow".equals(given))
			throw new UnsupportedOperationException("Setting a Security Manager is not supported without -D" + PROPERTY
				+ "=allow or a policy");
		SecurityManager current = checking;
		if (current != null)
			current.checkPermission(new RuntimePermission("setSecurityManager"));
		SecurityManager replacement = replacing(manager);
		DvmPackageChecks.managerChosen(manager);
		checking = replacement;
		DvmLinkTable.restrictionsChanged();
	}

	/** The Policy since JDK 24. It reads its files when it is first used. */
	static Policy policy() {
		Policy current = policy;
		return current != null ? current : createPolicy();
	}

	private static synchronized Policy createPolicy() {
		if (policy != null)
			return policy;
		// The files decide while the site's own Policy is constructed, but only for this thread, which holds the lock.
		if (interim != null)
			return interim;
		try {
			interim = DvmJavaPolicy.ofConfiguration();
			return policy = DvmProvider.create(interim);
		} finally {
			interim = null;
		}
	}

	static void setPolicy(Policy replacement) {
		policy = replacement;
	}

	/** Whether the application's manager is of another class than the JDK's. */
	static boolean isCustom(SecurityManager manager) {
		SecurityManager own = manager instanceof DvmCeiling ceiling ? ceiling.own : manager;
		return own != null && own.getClass() != SecurityManager.class;
	}

	/** Whether asking the manager runs no application code, so that the gate may try a permission without it. */
	static boolean isPlain(SecurityManager manager) {
		return manager.getClass() == SecurityManager.class && policy instanceof DvmJavaPolicy;
	}
}
