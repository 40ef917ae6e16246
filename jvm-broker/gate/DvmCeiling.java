// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FileDescriptor;
import java.net.InetAddress;
import java.security.Permission;

/**
 * The manager that the JDK asks after the application has installed its own, or none. A central policy and revocations
 * are checked first, so the application's manager can only refuse more.
 */
final class DvmCeiling extends SecurityManager {
	/** The manager that the application has installed, or null. */
	final SecurityManager own;
	private final SecurityManager[] managers;

	/** Ignores what the application's Policy refuses: that is for its manager to decide. */
	private static final class Bound extends SecurityManager {
		private void check(Permission permission, boolean hasContext, Object context) {
			DvmThread thread = DvmThread.current();
			if (!DvmVerdict.hasCeiling())
				return;
			Permission outer = thread.ceiling;
			try {
				thread.ceiling = permission;
				if (hasContext)
					super.checkPermission(permission, context);
				else
					super.checkPermission(permission);
			} finally {
				thread.ceiling = outer;
			}
		}

		@Override
		public void checkPermission(Permission permission) {
			check(permission, false, null);
		}

		@Override
		public void checkPermission(Permission permission, Object context) {
			check(permission, true, context);
		}
	}

	private DvmCeiling(SecurityManager own) {
		this.own = own;
		managers = own == null ? new SecurityManager[] { new Bound() } : new SecurityManager[] { new Bound(), own };
	}

	/** The manager to install for the application's, which may be null. */
	static SecurityManager around(SecurityManager own) {
		boolean isPlain = own != null && own.getClass() == SecurityManager.class;
		if (isPlain || !DvmVerdict.isAttached())
			return own;
		DvmThread thread = DvmThread.current();
		boolean wasTrusted = thread.trusted;
		try {
			thread.trusted = true; // the constructor needs createSecurityManager
			return new DvmCeiling(own);
		} finally {
			thread.trusted = wasTrusted;
		}
	}

	/** The manager that the JDK asks, for the one that the application sees. */
	static SecurityManager bounding(SecurityManager visible) {
		return visible instanceof DvmCeiling ? visible : around(visible);
	}

	private SecurityManager[] managers() {
		return DvmThread.current().trusted ? new SecurityManager[0] : managers;
	}

	@Override
	public Object getSecurityContext() {
		return managers[managers.length - 1].getSecurityContext();
	}

	@Override
	public ThreadGroup getThreadGroup() {
		return managers[managers.length - 1].getThreadGroup();
	}

	@Override
	public void checkPermission(Permission permission) {
		for (SecurityManager manager : managers())
			manager.checkPermission(permission);
	}

	@Override
	public void checkPermission(Permission permission, Object context) {
		for (SecurityManager manager : managers())
			manager.checkPermission(permission, context);
	}

	@Override
	public void checkCreateClassLoader() {
		for (SecurityManager manager : managers())
			manager.checkCreateClassLoader();
	}

	@Override
	public void checkAccess(Thread thread) {
		for (SecurityManager manager : managers())
			manager.checkAccess(thread);
	}

	@Override
	public void checkAccess(ThreadGroup group) {
		for (SecurityManager manager : managers())
			manager.checkAccess(group);
	}

	@Override
	public void checkExit(int status) {
		for (SecurityManager manager : managers())
			manager.checkExit(status);
	}

	@Override
	public void checkExec(String command) {
		for (SecurityManager manager : managers())
			manager.checkExec(command);
	}

	@Override
	public void checkLink(String library) {
		for (SecurityManager manager : managers())
			manager.checkLink(library);
	}

	@Override
	public void checkRead(FileDescriptor descriptor) {
		for (SecurityManager manager : managers())
			manager.checkRead(descriptor);
	}

	@Override
	public void checkRead(String file) {
		for (SecurityManager manager : managers())
			manager.checkRead(file);
	}

	@Override
	public void checkRead(String file, Object context) {
		for (SecurityManager manager : managers())
			manager.checkRead(file, context);
	}

	@Override
	public void checkWrite(FileDescriptor descriptor) {
		for (SecurityManager manager : managers())
			manager.checkWrite(descriptor);
	}

	@Override
	public void checkWrite(String file) {
		for (SecurityManager manager : managers())
			manager.checkWrite(file);
	}

	@Override
	public void checkDelete(String file) {
		for (SecurityManager manager : managers())
			manager.checkDelete(file);
	}

	@Override
	public void checkConnect(String host, int port) {
		for (SecurityManager manager : managers())
			manager.checkConnect(host, port);
	}

	@Override
	public void checkConnect(String host, int port, Object context) {
		for (SecurityManager manager : managers())
			manager.checkConnect(host, port, context);
	}

	@Override
	public void checkListen(int port) {
		for (SecurityManager manager : managers())
			manager.checkListen(port);
	}

	@Override
	public void checkAccept(String host, int port) {
		for (SecurityManager manager : managers())
			manager.checkAccept(host, port);
	}

	@Override
	public void checkMulticast(InetAddress group) {
		for (SecurityManager manager : managers())
			manager.checkMulticast(group);
	}

	@Override
	public void checkMulticast(InetAddress group, byte ttl) {
		for (SecurityManager manager : managers())
			manager.checkMulticast(group, ttl);
	}

	@Override
	public void checkPropertiesAccess() {
		for (SecurityManager manager : managers())
			manager.checkPropertiesAccess();
	}

	@Override
	public void checkPropertyAccess(String name) {
		for (SecurityManager manager : managers())
			manager.checkPropertyAccess(name);
	}

	@Override
	public void checkPrintJobAccess() {
		for (SecurityManager manager : managers())
			manager.checkPrintJobAccess();
	}

	@Override
	public void checkPackageAccess(String name) {
		for (SecurityManager manager : managers())
			manager.checkPackageAccess(name);
	}

	@Override
	public void checkPackageDefinition(String name) {
		for (SecurityManager manager : managers())
			manager.checkPackageDefinition(name);
	}

	@Override
	public void checkSetFactory() {
		for (SecurityManager manager : managers())
			manager.checkSetFactory();
	}

	@Override
	public void checkSecurityAccess(String target) {
		for (SecurityManager manager : managers())
			manager.checkSecurityAccess(target);
	}
}
