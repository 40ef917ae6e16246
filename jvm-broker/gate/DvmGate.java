// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.security.AccessControlException;
import java.util.ArrayList;
import jdk.internal.access.SharedSecrets;
import jdk.internal.misc.DvmPolicy.Group;
import jdk.internal.misc.DvmPolicy.Rights;

/**
 * Decides. Hooks run from the JVM's first thread on, so neither this class nor a class of hooks has an initializer.
 * The gate uses no lambda and no regular expression, and calls no method that an application can override.
 */
public final class DvmGate {
	/** Set once, before any application code runs, under a policy of domains and types. */
	static boolean active;
	/** The number of classes that the application class loader had before the gate started. */
	static int preloaded;

	private DvmGate() {}

	/** Hook: the module system is ready. */
	public static void start() {
		// These modules have hooks, but no export in some release.
		for (String name : new String[] { "java.datatransfer", "java.logging", "java.management", "java.naming", "java.prefs",
			"java.rmi", "java.security.jgss", "java.sql", "java.sql.rowset", "java.xml", "jdk.accessibility",
			"jdk.crypto.cryptoki", "jdk.dynalink", "jdk.httpserver", "jdk.jdi", "jdk.jfr", "jdk.management",
			"jdk.management.jfr", "jdk.net", "jdk.sctp", "jdk.security.auth", "jdk.security.jgss", "jdk.zipfs",
			"java.management.rmi", "java.xml.crypto" }) {
			Module module = ModuleLayer.boot().findModule(name).orElse(null);
			try {
				if (module != null)
					SharedSecrets.getJavaLangAccess().addExports(Object.class.getModule(), "jdk.internal.misc", module);
			} catch (UnsupportedOperationException dumping) {
				break; // -Xshare:dump runs no application
			}
		}
		String channel = System.clearProperty("dvm.channel"), modulePath = System.getProperty("jdk.module.path");
		String offered = System.clearProperty("dvm.children"), inherited = System.getenv(DvmChildren.VARIABLE);
		if (runsNoApplication(channel == null))
			return;
		DvmVerdict.readDebugOption();
		if (channel == null && inherited == null)
			inherited = DvmOptions.apply();
		if (channel == null && inherited == null) {
			DvmRelease.warnIfOutdated(); // otherwise dvm-run has done so
			return;
		}
		// Build tools copy their own options to their children, so the variable counts first.
		DvmChildren.socket = inherited != null ? inherited : offered;
		if (inherited != null)
			DvmChannel.openChild();
		else
			DvmChannel.open(Integer.parseInt(channel));
		DvmThread.current().launcher = true;
		DvmLaunch.readProperties();
		DvmPaths.target(System.getProperty("java.home"), true); // initializes the file system while hooks are off
		DvmHints.start();
		boolean hasJavaPolicy = DvmChannel.latest().javaText != null;
		DvmManager.enable(hasJavaPolicy);
		if (hasJavaPolicy)
			DvmVerdict.start(DvmChannel.latest());
		// With an AOT cache (JEP 483), the JVM defines the application's classes before the gate starts.
		Object list = DvmFields.get(DvmClasses.APPLICATION, DvmFields.offset(ClassLoader.class, "classes"));
		Object[] classes = ((ArrayList<?>) list).toArray();
		preloaded = classes.length;
		for (Object type : classes) {
			if (hasJavaPolicy)
				DvmVerdict.classDefined((Class<?>) type);
			else
				DvmLabel.classDefined((Class<?>) type);
		}
		if (hasJavaPolicy)
			return;
		DvmStack.captureAll();
		if (modulePath != null)
			DvmClassPath.addModulePath(modulePath);
		DvmPropertyHooks.start();
		active = true;
	}

	private static String lastOption(String prefix) {
		String value = "";
		String[] arguments = VM.getRuntimeArguments(); // null if there are none
		for (int i = 0; arguments != null && i < arguments.length; i++)
			if (arguments[i].startsWith(prefix))
				value = arguments[i].substring(prefix.length());
		return value;
	}

	/** With -XX:AOTCacheOutput, the JVM passes its options to a child that assembles the cache and runs no application. */
	private static boolean runsNoApplication(boolean mayDump) {
		if (mayDump && lastOption("-Xshare:").equals("dump"))
			return true;
		// An older JVM can be told to ignore the option.
		return lastOption("-XX:AOTMode=").equals("create") && Runtime.version().feature() >= 25;
	}

	public static String domainName(Class<?> type) {
		if (!active)
			return null;
		DvmContext context = DvmLabel.of(type).context;
		Group domain = context.isEmpty() ? null : DvmChannel.policy(System.nanoTime()).domainOf(context.codes[0]);
		return domain == null ? null : domain.name;
	}

	static void check(int operation, DvmTarget target) {
		check(operation, target, System.nanoTime());
	}

	/** Throws AccessControlException unless all code that takes part may perform the operation. */
	static void check(int operation, DvmTarget target, long now) {
		DvmPolicy policy = DvmChannel.policy(now);
		if ((policy.commonOperations(policy.typeOf(target)) & operation) == 0)
			checkStack(policy, operation, target);
	}

	static void checkStack(DvmPolicy policy, int operation, DvmTarget target) {
		DvmContext context = DvmStack.captureAll();
		if (context.isEmpty() ? DvmThread.current().launcher : allows(policy, context, operation, target))
			return;
		DvmStack stack = DvmStack.inspect(policy, operation, target);
		context = stack.context.isEmpty() && !stack.privileged ? stack.context.with(DvmCode.JDK) : stack.context;
		int actual = stack.operation & DvmOperation.ALL;
		if (!allows(policy, context, actual, target) && !DvmOwnerHooks.settingsAllow(policy, actual, target))
			decide(policy, context, actual, target);
	}

	/** Whether the operation is allowed and needs no record. */
	static boolean allows(DvmPolicy policy, DvmContext context, int operation, DvmTarget target) {
		Group type = policy.typeOf(target);
		for (DvmCode code : context.codes) {
			Rights rights = policy.rights(policy.domainOf(code), type);
			if (policy.isRevoked(code) || (rights.audited & operation) != 0
				|| (rights.allowed & operation) == 0 && !isImplied(policy, code, operation, target))
				return false;
		}
		return true;
	}

	/** The rights that need no rule. */
	private static boolean isImplied(DvmPolicy policy, DvmCode code, int operation, DvmTarget target) {
		if (code.permissions != null)
			return DvmLimits.cover(code.permissions, operation, target);
		Group domain = policy.domainOf(code);
		if (target.kind == DvmTarget.PERMISSION)
			return passesGuard(policy, code, target);
		if (target.kind == DvmTarget.PROPERTY && operation == DvmOperation.READ)
			return policy.isStandard(target) && policy.denyingLine(domain, policy.typeOf(target), operation) == null;
		if ((operation & DvmOperation.READ) != 0)
			return code.contains(target.path());
		if (operation == DvmOperation.RESOLVE)
			return policy.mayReach(domain, target) && policy.denyingLine(domain, policy.typeOf(target), operation) == null;
		// A class that has at most the rights of this code has none to steal.
		for (int i = 0; target.owners != null && i < target.owners.codes.length; i++)
			if (target.owners.codes[i] == code || domain != null && policy.domainOf(target.owners.codes[i]) == domain)
				return true;
		return false;
	}

	private static boolean passesGuard(DvmPolicy policy, DvmCode code, DvmTarget permission) {
		Group domain = policy.domainOf(code);
		if (policy.denyingLine(domain, policy.typeOf(permission), DvmOperation.USE) != null)
			return false;
		for (DvmCode guarded : permission.owners.codes) {
			boolean isOwn = guarded == code || domain != null && policy.domainOf(guarded) == domain;
			if (permission.ownersAreStack && isOwn)
				break;
			// The learned policy may give the guarded code more rights, so the caller needs a rule.
			if (policy.learning && !isOwn)
				return false;
			if (!policy.dominates(domain, policy.domainOf(guarded)))
				return false;
		}
		return true;
	}

	static void decide(DvmPolicy policy, DvmContext context, int operation, DvmTarget target) {
		Group type = policy.typeOf(target);
		for (DvmCode code : context.codes)
			if (policy.isRevoked(code))
				throw refuse(policy, code, operation, target, code.location + " is revoked");
		ArrayList<DvmCode> lacking = new ArrayList<>(), audited = new ArrayList<>();
		for (DvmCode code : context.codes) {
			Rights rights = policy.rights(policy.domainOf(code), type);
			if ((rights.allowed & operation) != 0 || isImplied(policy, code, operation, target)) {
				if ((rights.audited & operation) != 0)
					addOncePerDomain(policy, audited, code);
			} else if (policy.enforcing && (rights.permissive & operation) == 0) {
				throw refuse(policy, code, operation, target, reason(policy, code, operation, target));
			} else if (code.permissions == null || !policy.learning) { // no rule can help a sandbox
				addOncePerDomain(policy, lacking, code);
			}
		}
		for (DvmCode code : lacking)
			record("permitted", policy, code, operation, target, reason(policy, code, operation, target));
		for (DvmCode code : audited)
			record("audited", policy, code, operation, target, "");
	}

	private static void addOncePerDomain(DvmPolicy policy, ArrayList<DvmCode> list, DvmCode code) {
		for (DvmCode other : list)
			if (policy.domainOf(code) != null && policy.domainOf(other) == policy.domainOf(code))
				return;
		list.add(code);
	}

	private static String reason(DvmPolicy policy, DvmCode code, int operation, DvmTarget target) {
		if (code.permissions != null)
			return "a ProtectionDomain in the context of doPrivileged() lacks the permission";
		Group domain = policy.domainOf(code), type = policy.typeOf(target);
		String line = policy.denyingLine(domain, type, operation);
		if (line != null)
			return "denied by the rule in line " + line;
		return "missing rule: " + (domain == null ? "domain DOMAIN = code jar=" + DvmTarget.quote(code.location) + "; " : "")
			+ (type == null ? "type TYPE = " + target + "; " : "") + "allow " + (domain == null ? "DOMAIN" : domain.name)
			+ " " + (type == null ? "TYPE" : type.name) + " : " + DvmOperation.name(operation) + ";";
	}

	private static void record(String verdict, DvmPolicy policy, DvmCode code, int operation, DvmTarget target,
		String reason) {
		Group domain = policy.domainOf(code), type = policy.typeOf(target);
		DvmChannel.record(verdict, code.location, code.sha256, domain == null ? "" : domain.name,
			DvmOperation.name(operation), target.toString(), type == null ? "" : type.name, reason);
		DvmHints.recorded(target.toString());
		DvmHints.recorded(code.location);
	}

	private static SecurityException refuse(DvmPolicy policy, DvmCode code, int operation, DvmTarget target,
		String reason) {
		Group domain = policy.domainOf(code);
		record("refused", policy, code, operation, target, reason);
		return new AccessControlException((domain == null ? "code " + code.location : "domain " + domain.name) + " may not "
			+ DvmOperation.name(operation) + " " + target + ": " + reason, DvmPermissions.of(operation, target));
	}
}
