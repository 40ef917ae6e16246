// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FilePermission;
import java.lang.reflect.ReflectPermission;
import java.net.NetPermission;
import java.net.SocketPermission;
import java.nio.file.LinkPermission;
import java.security.Permission;
import java.security.SecurityPermission;
import java.util.PropertyPermission;

/** Names the operations of a policy of domains and types as permissions. */
final class DvmPermissions {
	/** Stands in for a permission that DvmGuard has passed, where the JDK goes on to check it. */
	static final Permission GRANTED = new SecurityPermission("dvm.granted");

	private DvmPermissions() {}

	/** The permission that a SecurityManager would have checked for the operation. */
	static Permission of(int operation, DvmTarget target) {
		if (target.permission != null)
			return target.permission;
		String name = target.values.length == 0 || target.values[0] == null ? "" : target.values[0];
		String action = DvmOperation.name(operation);
		if (operation == DvmOperation.LOAD)
			return new RuntimePermission("loadLibrary." + name);
		if (operation == DvmOperation.LINK)
			return new LinkPermission("symbolic");
		return switch (target.kind) {
		case DvmTarget.FILE -> new FilePermission(name, action);
		case DvmTarget.SOCKET -> ofSocket(action, target);
		case DvmTarget.CLASS -> new ReflectPermission("suppressAccessChecks");
		case DvmTarget.PROPERTY -> new PropertyPermission(name.isEmpty() ? "*" : name, action);
		case DvmTarget.ENVIRONMENT -> new RuntimePermission("getenv." + name);
		case DvmTarget.TLS -> new SecurityPermission(name);
		default -> new RuntimePermission(operation == DvmOperation.EXIT ? "exitVM" : action);
		};
	}

	private static Permission ofSocket(String action, DvmTarget socket) {
		if (socket.values[2] != null)
			return new NetPermission("accessUnixDomainSocket");
		String host = socket.hostName != null ? socket.hostName : socket.values[DvmTarget.HOST];
		String port = socket.values[1] == null ? "" : ":" + socket.values[1];
		try {
			return new SocketPermission(DvmManagerHooks.bracket(host) + port, action);
		} catch (IllegalArgumentException malformed) {
			return new SocketPermission("*" + port, action);
		}
	}
}
