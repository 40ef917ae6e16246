// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.reflect.InvocationTargetException;
import java.security.Permission;
import java.security.Policy;
import java.security.ProtectionDomain;
import java.security.Security;
import java.util.concurrent.Callable;

/** The settings by which JDK 17 chooses and reads its Policy. One that would have no effect stops the start. */
final class DvmProvider {
	private static final String PROPERTY = "policy.provider";

	/** An application's Policy is also asked about the relative or absolute counterpart of a file's name. */
	private static boolean triesOtherPath;

	private DvmProvider() {}

	/** The class of the site's own Policy, or null. */
	private static String name() {
		String name = Security.getProperty(PROPERTY);
		return name == null || name.isEmpty() || name.equals("sun.security.provider.PolicyFile") ? null : name;
	}

	private static SecurityException unsupported(String setting, String value, String remedy) {
		return new SecurityException("cannot apply the security setting " + setting + "=" + value + ": " + remedy);
	}

	/** Runs if the gate reads the policy files. */
	static void readSettings(boolean isCentral) {
		String expands = Security.getProperty("policy.expandProperties");
		if (expands != null && !expands.equalsIgnoreCase("true"))
			throw unsupported("policy.expandProperties", expands, "properties are always expanded; remove it");
		if ("false".equalsIgnoreCase(System.getProperty("sun.security.policy.utf8")))
			throw unsupported("sun.security.policy.utf8", "false", "convert the policy files to UTF-8, and remove it");
		String sockets = System.getProperty("sun.net.maxDatagramSockets");
		if (sockets != null && DvmManager.isRemoved())
			throw unsupported("sun.net.maxDatagramSockets", sockets, "this JDK has no such limit; remove it");
		if (isCentral && name() != null)
			throw unsupported(PROPERTY, name(), "the policy comes from a broker; remove it, or call Policy.setPolicy()");
		triesOtherPath = "true".equals(System.getProperty("jdk.security.filePermCompat"));
	}

	/** Returns the site's own Policy, or the given one if the site has none. */
	static Policy create(Policy standard) {
		String name = name();
		if (name == null)
			return standard;
		try {
			return DvmAccess.ALL.call(new Callable<Policy>() {
				@Override
				public Policy call() throws ReflectiveOperationException {
					return (Policy) Class.forName(name, true, ClassLoader.getSystemClassLoader()).getConstructor().newInstance();
				}
			});
		} catch (Exception | LinkageError e) {
			Throwable cause = e instanceof InvocationTargetException ? e.getCause() : e;
			throw unsupported(PROPERTY, name, "cannot create the Policy: " + cause);
		}
	}

	static boolean implies(Policy policy, ProtectionDomain domain, Permission permission) {
		if (!triesOtherPath || policy instanceof DvmJavaPolicy)
			return policy.implies(domain, permission);
		for (Permission named : DvmGrant.withOtherPath(permission))
			if (policy.implies(domain, named))
				return true;
		return false;
	}
}
