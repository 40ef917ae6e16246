// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.security.AccessControlContext;
import java.security.Permission;
import java.security.PermissionCollection;
import java.security.ProtectionDomain;
import java.util.Collections;
import java.util.Enumeration;

/** Translates a ProtectionDomain that an application made for an AccessControlContext, as script engines do. */
final class DvmSandbox {
	private DvmSandbox() {}

	/** For the constructor's hook. The JDK's own contexts take no part in decisions, and must not end the fast path. */
	static boolean isBuiltByJdk() {
		boolean passedConstructor = false;
		for (StackFrame frame : DvmStack.frames()) {
			Class<?> type = frame.getDeclaringClass();
			if (passedConstructor)
				return DvmClasses.isJdk(type) && type != Constructor.class && !DvmMarks.isInvoker(type);
			passedConstructor = type == AccessControlContext.class;
		}
		return false;
	}

	/** The collection may be the application's, so it is read here and not during a decision. */
	static DvmContext contextOf(ProtectionDomain domain) {
		PermissionCollection collection = domain.getPermissions();
		Permission[] permissions = new Permission[0];
		Enumeration<Permission> elements = collection == null ? null : collection.elements();
		if (elements != null) // a collection that only answers implies() gives no right
			permissions = Collections.list(elements).toArray(permissions);
		if (DvmLimits.cover(permissions, 0, null))
			return DvmContext.EMPTY;
		URL location = domain.getCodeSource() == null ? null : domain.getCodeSource().getLocation();
		if (permissions.length == 0 && location != null && !domain.staticPermissionsOnly())
			return DvmContext.EMPTY.with(DvmCode.of(location));
		return DvmContext.EMPTY.with(DvmCode.sandbox(permissions));
	}
}
