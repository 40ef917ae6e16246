// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import sun.nio.cs.UTF_8;

/** Keeps secured JVMs among the descendants under the policy. A variable names the socket of tools/dvm-run/children.c. */
public final class DvmChildren {
	static final String VARIABLE = "DVM_RUN_SOCKET";
	private static final String SOCKETS = "sun.nio.ch.UnixDomainSockets";
	private static final int STATUS_KILLED = 128 + 9;

	/** In the abstract namespace; null if dvm-run is too old to have one. */
	static String socket;

	private DvmChildren() {}

	/** Hook: the variable is set also if the caller has cleared the environment. */
	public static void starting(Object builder) {
		if (socket == null)
			return;
		DvmThread thread = DvmThread.current();
		boolean wasTrusted = thread.trusted;
		try {
			thread.trusted = true;
			((ProcessBuilder) builder).environment().put(VARIABLE, socket);
		} finally {
			thread.trusted = wasTrusted;
		}
	}

	private static Method method(String type, String name, Class<?>... parameters) throws ReflectiveOperationException {
		Method method = Class.forName(type).getDeclaredMethod(name, parameters);
		method.setAccessible(true);
		return method;
	}

	/** The public API has no abstract addresses, which also keeps application code from this socket. */
	static FileDescriptor connect() throws ReflectiveOperationException {
		FileDescriptor descriptor = (FileDescriptor) method(SOCKETS, "socket").invoke(null);
		method(SOCKETS, "connect0", FileDescriptor.class, byte[].class).invoke(null, descriptor,
			("\0" + socket).getBytes(UTF_8.INSTANCE));
		return descriptor;
	}

	/** Without dvm-run this JVM would miss revocations. Runtime.halt() has a hook. */
	static void halt() {
		try {
			// A setting that reflection reads must not lead here again.
			DvmThread.current().checksSetting = DvmThread.current().trusted = true;
			new FileOutputStream(FileDescriptor.err).write("dvm-run has exited; stopping this JVM\n".getBytes(UTF_8.INSTANCE));
		} catch (IOException closed) {
			// Its reader may have exited with dvm-run.
		}
		try {
			method("java.lang.Shutdown", "halt", int.class).invoke(null, STATUS_KILLED);
		} catch (ReflectiveOperationException e) {
			throw new InternalError(e);
		}
	}
}
