// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FilePermission;
import java.lang.reflect.ReflectPermission;
import java.net.SocketPermission;
import java.nio.file.LinkPermission;
import java.security.AllPermission;
import java.security.Permission;
import java.util.Locale;
import java.util.PropertyPermission;

/** Compares an operation with the permissions of a limited doPrivileged() or a sandbox. */
final class DvmLimits {
	private DvmLimits() {}

	/** Null limits cover everything; a null target stands for every operation. */
	static boolean cover(Permission[] limits, int operation, DvmTarget target) {
		if (limits == null)
			return true;
		for (Permission limit : limits)
			if (limit instanceof AllPermission || target != null && covers(limit, operation & DvmOperation.ALL, target))
				return true;
		return false;
	}

	private static boolean covers(Permission limit, int operation, DvmTarget target) {
		if (target.kind == DvmTarget.PERMISSION)
			return limit.getClass() == target.permission.getClass() && limit.implies(target.permission);
		if (target.kind == DvmTarget.PROPERTY)
			return limit instanceof PropertyPermission && !target.values[0].isEmpty()
				&& limit.implies(new PropertyPermission(target.values[0], DvmOperation.name(operation)));
		if (target.kind == DvmTarget.ENVIRONMENT)
			return limit instanceof RuntimePermission && limit.implies(new RuntimePermission("getenv." + target.values[0]));
		if (limit instanceof FilePermission)
			return hasAction(limit, operation) && coversFile(limit.getName(), target.path());
		if (limit instanceof SocketPermission)
			return hasAction(limit, operation) && coversSocket(limit.getName().toLowerCase(Locale.ROOT), target);
		if (limit instanceof LinkPermission)
			return operation == DvmOperation.LINK;
		if (limit instanceof ReflectPermission)
			return operation == DvmOperation.REFLECT && limit.implies(new ReflectPermission("suppressAccessChecks"));
		if (!(limit instanceof RuntimePermission))
			return false;
		if (operation == DvmOperation.LOAD)
			return limit.implies(new RuntimePermission("loadLibrary." + target.values[0]));
		return operation == DvmOperation.EXIT && limit.implies(new RuntimePermission("exitVM.*"));
	}

	private static boolean hasAction(Permission limit, int operation) {
		return ("," + limit.getActions() + ",").contains("," + DvmOperation.name(operation) + ",");
	}

	private static boolean coversFile(String name, String path) {
		if (path == null)
			return false;
		if (name.equals("<<ALL FILES>>"))
			return true;
		String last = name.substring(name.lastIndexOf('/') + 1);
		if (!last.equals("-") && !last.equals("*"))
			return path.equals(DvmPaths.target(name, true).path());
		String directory = DvmPaths.target(name.substring(0, name.length() - 1) + ".", true).path();
		if (directory == null)
			return false;
		String prefix = directory.equals("/") ? directory : directory + "/";
		return path.startsWith(prefix) && (last.equals("-") || path.indexOf('/', prefix.length()) < 0);
	}

	/** SocketPermission.implies() would look names up. */
	private static boolean coversSocket(String name, DvmTarget socket) {
		if (socket.kind != DvmTarget.SOCKET || socket.values[2] != null)
			return false;
		int colon = name.indexOf(':', name.indexOf(']') + 1);
		String host = (colon < 0 ? name : name.substring(0, colon)).replace("[", "").replace("]", "");
		if (!coversHost(host, socket))
			return false;
		String ports = colon < 0 ? "" : name.substring(colon + 1);
		if (ports.isEmpty() || ports.equals("*") || socket.values[1] == null)
			return true;
		int dash = ports.indexOf('-'), port = Integer.parseInt(socket.values[1]);
		if (dash < 0)
			return port == Integer.parseInt(ports);
		return (dash == 0 || port >= Integer.parseInt(ports.substring(0, dash)))
			&& (dash == ports.length() - 1 || port <= Integer.parseInt(ports.substring(dash + 1)));
	}

	private static boolean coversHost(String host, DvmTarget socket) {
		String address = socket.values[DvmTarget.HOST];
		if (host.equals("*") || host.equals(address) || host.equals(socket.hostName))
			return true;
		if (host.startsWith("*."))
			return socket.hostName != null && socket.hostName.endsWith(host.substring(1));
		return host.equals("localhost") && ("127.0.0.1".equals(address) || "0.0.0.0".equals(address));
	}
}
