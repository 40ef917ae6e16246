// SPDX-License-Identifier: GPL-2.0-or-later
import java.security.*;
import java.util.*;

/** A manager that permits everything. It records each call, and whether the JDK's manager would have refused it. */
@SuppressWarnings("removal")
public class Recorder extends SecurityManager {
	private static final ThreadLocal<String> method = new ThreadLocal<>();
	private static final ThreadLocal<Set<String>> calls = new ThreadLocal<>();

	private static void record(Permission permission, boolean isGranted) {
		// String concatenation would be linked inside the manager, and ask it again.
		if (calls.get() != null)
			calls.get().add(new StringBuilder(isGranted ? "(privileged " : "(caller ")
				.append(Objects.toString(method.get(), "checkPermission")).append(' ').append(permission.getClass().getName())
				.append(' ').append(permission.getName()).append(' ').append(permission.getActions()).append(')').toString());
		method.remove();
	}

	/** Runs the operation without permissions. The calls of other threads depend on timing, and are left out. */
	static Set<String> callsOf(Needs.Operation operation) {
		calls.set(new TreeSet<>());
		try {
			Needs.refusal(operation, new Permissions());
		} catch (IllegalStateException failure) {
			failure.printStackTrace();
			calls.get().add("(FAILED " + failure.getCause().getClass() + ")");
		}
		return new TreeSet<>(calls.get());
	}

	@Override public void checkPermission(Permission permission) {
		try {
			super.checkPermission(permission);
			record(permission, true);
		} catch (SecurityException refused) {
			record(permission, false);
		}
	}

	@Override public void checkPermission(Permission permission, Object context) {
		try {
			super.checkPermission(permission, context);
			record(permission, true);
		} catch (SecurityException refused) {
			record(permission, false);
		}
	}

	@Override public void checkRead(String file) { method.set("checkRead"); super.checkRead(file); }

	@Override public void checkWrite(String file) { method.set("checkWrite"); super.checkWrite(file); }

	@Override public void checkDelete(String file) { method.set("checkDelete"); super.checkDelete(file); }

	@Override public void checkExec(String file) { method.set("checkExec"); super.checkExec(file); }

	@Override public void checkLink(String library) { method.set("checkLink"); super.checkLink(library); }

	@Override public void checkConnect(String host, int port) { method.set("checkConnect"); super.checkConnect(host, port); }

	@Override public void checkListen(int port) { method.set("checkListen"); super.checkListen(port); }

	@Override public void checkAccept(String host, int port) { method.set("checkAccept"); super.checkAccept(host, port); }

	@Override public void checkPropertyAccess(String name) { method.set("checkPropertyAccess"); super.checkPropertyAccess(name); }

	@Override public void checkCreateClassLoader() { method.set("checkCreateClassLoader"); super.checkCreateClassLoader(); }

	@Override public void checkSetFactory() { method.set("checkSetFactory"); super.checkSetFactory(); }
}
