// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.security.AccessController;
import java.security.Permission;
import java.security.PrivilegedAction;
import java.util.PropertyPermission;
import java.util.concurrent.Callable;

/**
 * One call of the manager about an operation that the JDK performs for its callers or for itself. A subclass of
 * SecurityManager may override any of its methods, so the gate calls the same method as JDK 17. The class has no
 * initializer.
 */
final class DvmQuestion implements Callable<Object> {
	static final int PERMISSION = 0, READ = 1, WRITE = 2, DELETE = 3, EXECUTE = 4, CONNECT = 5, LISTEN = 6, ACCEPT = 7,
		PROPERTY = 8, LOADER = 9;

	private final SecurityManager manager;
	private final int method;
	/** The permission that the JDK's own manager checks in that method. askPrivileged() needs none. */
	private final Permission permission;
	/** A path, a host or a property. */
	private final String name;
	private final int port;

	DvmQuestion(SecurityManager manager, int method, Permission permission, String name, int port) {
		this.manager = manager;
		this.method = method;
		this.permission = permission;
		this.name = name;
		this.port = port;
	}

	DvmQuestion(SecurityManager manager, Permission permission) {
		this(manager, readsProperty(permission) ? PROPERTY : PERMISSION, permission, permission.getName(), 0);
	}

	private static boolean readsProperty(Permission permission) {
		return permission instanceof PropertyPermission && permission.getActions().equals("read");
	}

	@Override
	public Object call() {
		switch (method) {
		case READ -> manager.checkRead(name);
		case WRITE -> manager.checkWrite(name);
		case DELETE -> manager.checkDelete(name);
		case EXECUTE -> manager.checkExec(name);
		case CONNECT -> manager.checkConnect(name, port);
		case LISTEN -> manager.checkListen(port);
		case ACCEPT -> manager.checkAccept(name, port);
		case PROPERTY -> manager.checkPropertyAccess(name);
		case LOADER -> manager.checkCreateClassLoader();
		default -> manager.checkPermission(permission);
		}
		return null;
	}

	/** Asks in the context that the call has on JDK 17. The arguments are those of DvmOwnWork.find(). */
	void ask(int target, int operation) {
		if (DvmChecks.passes(manager, permission))
			return;
		DvmOwnWork.Finding finding = DvmOwnWork.find(target, operation, permission.getName());
		if (finding == DvmOwnWork.Finding.NONE)
			call();
		else if (finding == DvmOwnWork.Finding.PRIVILEGED)
			askPrivileged();
	}

	/** The callers do not count, so only a manager with rules of its own can refuse. */
	void askPrivileged() {
		if (DvmManager.isCustom(manager))
			callPrivileged(this);
	}

	/** A manager that examines getClassContext() knows privileged work by the frame of AccessController. */
	static void callPrivileged(Callable<Object> question) {
		AccessController.doPrivileged(new PrivilegedAction<Object>() {
			@Override
			public Object run() {
				return DvmAccess.ALL.callUnchecked(question);
			}
		});
	}
}
