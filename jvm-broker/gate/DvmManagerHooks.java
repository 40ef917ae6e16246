// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.File;
import java.io.FilePermission;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.SocketPermission;
import java.security.AccessControlContext;
import java.security.AccessControlException;
import java.security.NoSuchAlgorithmException;
import java.security.Permission;
import java.security.PermissionCollection;
import java.security.Permissions;
import java.security.Policy;
import java.security.ProtectionDomain;
import java.security.Provider;
import java.security.Security;
import java.security.SecurityPermission;
import java.security.URIParameter;
import java.util.Objects;
import java.util.PropertyPermission;

/** Hooks for the security API itself. Most are the bodies that SecurityManager, AccessController and Policy have lost. */
public final class DvmManagerHooks {
	private DvmManagerHooks() {}

	/** Before JDK 24: replaces the argument of AccessController.checkPermission(). */
	public static Permission checking(Permission permission) {
		if (!DvmManager.isGuarded() || permission == null)
			return permission;
		DvmGuard.instance().checkPermission(permission);
		return DvmPermissions.GRANTED;
	}

	/** The same for AccessControlContext.checkPermission(), which every check passes. */
	public static Permission checkingIn(Permission permission, Object context) {
		DvmVerdict.update();
		if (!DvmManager.isGuarded() || permission == null || permission == DvmPermissions.GRANTED)
			return permission;
		DvmGuard.instance().checkPermission(permission, context);
		return DvmPermissions.GRANTED;
	}

	private static void requireEnabled(Permission permission) {
		if (!DvmManager.enabled)
			throw new AccessControlException("checking permissions is not supported");
		Objects.requireNonNull(permission, "permission can't be null");
	}

	public static void check(Permission permission) {
		requireEnabled(permission);
		if (DvmManager.isGuarded())
			DvmGuard.instance().checkPermission(permission);
		else
			DvmAccess.checkCurrent(permission);
	}

	public static void checkIn(Permission permission, Object context) {
		requireEnabled(permission);
		if (!(context instanceof AccessControlContext))
			throw new SecurityException("the context is not an AccessControlContext");
		if (DvmManager.isGuarded())
			DvmGuard.instance().checkPermission(permission, context);
		else
			DvmAccess.of((AccessControlContext) context).check(permission);
	}

	public static void guard(Object permission) {
		SecurityManager manager = System.getSecurityManager();
		if (manager != null)
			manager.checkPermission((Permission) permission);
		else if (!DvmManager.enabled)
			throw new SecurityException("checking permissions is not supported");
	}

	/** A subclass of SecurityManager may override any method, so each passes through checkPermission(). */
	private static void ask(Object manager, Permission permission) {
		((SecurityManager) manager).checkPermission(permission);
	}

	public static void named(Object manager, String permission) {
		ask(manager, DvmChecks.constant(permission));
	}

	public static void suffixed(Object manager, String permission, String suffix) {
		ask(manager, DvmChecks.create(permission, Objects.requireNonNull(suffix)));
	}

	public static void descriptor(Object manager, String permission, Object descriptor) {
		Objects.requireNonNull(descriptor);
		named(manager, permission);
	}

	static boolean isRoot(ThreadGroup group) {
		return group != null && DvmFields.get(group, "parent") == null;
	}

	public static void thread(Object manager, Thread thread) {
		if (isRoot(thread.getThreadGroup()))
			ask(manager, new RuntimePermission("modifyThread"));
	}

	public static void group(Object manager, ThreadGroup group) {
		if (isRoot(Objects.requireNonNull(group)))
			ask(manager, new RuntimePermission("modifyThreadGroup"));
	}

	public static void exit(Object manager, int status) {
		ask(manager, new RuntimePermission("exitVM." + status));
	}

	static Permission toExecute(String command) {
		return new FilePermission(new File(command).isAbsolute() ? command : "<<ALL FILES>>", "execute");
	}

	public static void execute(Object manager, String command) {
		ask(manager, toExecute(command));
	}

	public static void file(Object manager, String action, String path) {
		ask(manager, new FilePermission(path, action));
	}

	public static void readIn(Object manager, String path, Object context) {
		((SecurityManager) manager).checkPermission(new FilePermission(path, "read"), context);
	}

	static String bracket(String host) {
		return host.indexOf(':') < 0 || host.startsWith("[") ? host : "[" + host + "]";
	}

	/** The port -1 stands for a lookup. */
	static Permission toConnect(String host, int port) {
		if (port == -1)
			return new SocketPermission(bracket(host), "resolve");
		return new SocketPermission(bracket(host) + ":" + port, "connect");
	}

	public static void connect(Object manager, String host, int port) {
		ask(manager, toConnect(host, port));
	}

	public static void connectWith(Object manager, String host, int port, Object context) {
		((SecurityManager) manager).checkPermission(toConnect(host, port), context);
	}

	static Permission toListen(int port) {
		return new SocketPermission("localhost:" + port, "listen");
	}

	public static void listen(Object manager, int port) {
		ask(manager, toListen(port));
	}

	static Permission toAccept(String host, int port) {
		return new SocketPermission(bracket(host) + ":" + port, "accept");
	}

	public static void accept(Object manager, String host, int port) {
		ask(manager, toAccept(host, port));
	}

	public static void multicast(Object manager, InetAddress group) {
		ask(manager, new SocketPermission(bracket(group.getHostAddress()), "connect,accept"));
	}

	public static void property(Object manager, String name) {
		ask(manager, new PropertyPermission(name, "read"));
	}

	public static void packageAccess(Object manager, String name) {
		if (DvmPackages.ACCESS.restricts(name))
			ask(manager, new RuntimePermission("accessClassInPackage." + name));
	}

	public static void packageDefinition(Object manager, String name) {
		if (DvmPackages.DEFINITION.restricts(name))
			ask(manager, new RuntimePermission("defineClassInPackage." + name));
	}

	/** Replaces the result of Policy.getPolicy(). */
	public static Policy policy(Policy stock) {
		return DvmManager.keepsContexts ? DvmManager.policy() : stock;
	}

	/** Runs at the start of Policy.setPolicy(). */
	public static void policyReplacing() {
		if (DvmManager.seesGuard()) {
			DvmGuard.checkReplacing(new SecurityPermission("setPolicy"));
			DvmManager.beginEvaluating();
		}
		DvmVerdict.policyReplaced();
	}

	public static void setPolicy(Policy policy) {
		if (!DvmManager.enabled)
			throw new UnsupportedOperationException("Setting a system-wide Policy object is not supported without -D"
				+ DvmManager.PROPERTY + "=allow or a policy");
		SecurityManager manager = DvmManager.checking;
		if (manager != null)
			manager.checkPermission(new SecurityPermission("setPolicy"));
		policyReplacing();
		DvmManager.setPolicy(policy);
	}

	public static Policy createPolicy(String type, Policy.Parameters parameters) throws NoSuchAlgorithmException {
		SecurityManager manager = DvmManager.checking;
		if (manager != null)
			manager.checkPermission(new SecurityPermission("createPolicy." + Objects.requireNonNull(type)));
		Provider[] providers = Security.getProviders("Policy." + Objects.requireNonNull(type));
		if (providers != null)
			return Policy.getInstance(type, parameters, providers[0]);
		if (!DvmManager.enabled || !type.equalsIgnoreCase("JavaPolicy"))
			throw new NoSuchAlgorithmException(type + " Policy not available");
		if (parameters == null)
			return DvmJavaPolicy.ofConfiguration();
		if (!(parameters instanceof URIParameter))
			throw new IllegalArgumentException("the parameter of a JavaPolicy is not a URIParameter: " + parameters);
		try {
			return DvmJavaPolicy.ofFile(((URIParameter) parameters).getURI().toURL());
		} catch (MalformedURLException e) {
			throw new IllegalArgumentException("the parameter of a JavaPolicy is not a URL", e);
		}
	}

	/** The methods that a subclass of Policy inherits. */
	public static PermissionCollection permissionsOf(Object policy, ProtectionDomain domain) {
		if (!DvmManager.enabled)
			return Policy.UNSUPPORTED_EMPTY_COLLECTION;
		if (domain == null)
			return new Permissions();
		PermissionCollection granted = ((Policy) policy).getPermissions(domain.getCodeSource());
		Permissions copy = new Permissions();
		if (granted != null)
			for (Permission permission : java.util.Collections.list(granted.elements()))
				copy.add(permission);
		return DvmJavaPolicy.withOwn(copy, domain);
	}

	public static boolean implies(Object policy, ProtectionDomain domain, Permission permission) {
		if (!DvmManager.enabled)
			return false;
		PermissionCollection granted = ((Policy) policy).getPermissions(domain);
		return granted != null && granted.implies(permission);
	}
}
