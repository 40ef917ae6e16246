// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.invoke.MethodHandle;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketPermission;
import java.util.List;
import java.util.PropertyPermission;
import java.util.concurrent.Callable;

/** The checks of RMI that JDK 24 removed. All code shares its ports and connections, so each use of one is checked. */
public final class DvmRemoteChecks {
	private DvmRemoteChecks() {}

	/** A client takes a connection from the pool. */
	public static void calling(Object channel) {
		Object endpoint = DvmManager.checking == null ? null : DvmFields.get(channel, "ep");
		if (endpoint != null)
			DvmNetworkChecks.checkConnect((String) DvmFields.get(endpoint, "host"), DvmFields.getInt(endpoint, "port"));
	}

	/** Replaces a call in the code that rewords the failure to find a class. Its text would blame a missing manager. */
	public static Throwable classMissing(ClassNotFoundException failure) throws ClassNotFoundException {
		if (!DvmManager.enabled)
			return failure.getException();
		throw new ClassNotFoundException(failure.getMessage() + " (the secured JDK " + Runtime.version().feature()
			+ " loads no classes from an RMI codebase: put the class on the class path)", failure.getException());
	}

	/** An object is exported. The hook in bind() checks a port that is not open yet. */
	public static void listening(Object transport) {
		if (DvmManager.checking == null || DvmFields.get(transport, "server") == null)
			return;
		List<?> endpoints = (List<?>) DvmFields.get(transport, "epList");
		Object endpoint;
		synchronized (endpoints) {
			endpoint = endpoints.get(endpoints.size() - 1);
		}
		DvmNetworkChecks.checkListen(DvmFields.getInt(endpoint, "port"));
	}

	/** A thread of the pool takes a connection. A manager may be installed while the connection lasts. */
	public static void serving(Object handler) {
		if (DvmManager.enabled)
			DvmThread.current().remoteClient = (Socket) DvmFields.get(handler, "socket");
	}

	/** Wraps the dispatch of a call: the object's exporter must be allowed to accept the client. */
	static Object dispatch(MethodHandle method, Object[] arguments) throws Throwable {
		SecurityManager manager = DvmManager.checking;
		DvmAccess exporter = manager == null ? null : DvmAccess.keptIn(arguments[0]);
		if (exporter != null) {
			Socket client = DvmThread.current().remoteClient;
			exporter.call(new Callable<Object>() {
				@Override
				public Object call() {
					InetAddress address = client.getInetAddress();
					manager.checkAccept(address == null ? "*" : address.getHostAddress(), client.getPort());
					return null;
				}
			});
		}
		// The connection has no permissions. That suits the distributed garbage collector, which has no exporter, but
		// not an object that was exported under a policy of domains, before the application installed a manager.
		boolean isCollector = arguments[1].getClass().getName().equals("sun.rmi.transport.DGCImpl");
		if (DvmManager.keepsContexts && !isCollector && DvmAccess.keptIn(arguments[0]) == null)
			return DvmKept.call(DvmAccess.ALL, method, arguments);
		return DvmKept.asCreator(method, arguments);
	}

	/** Wraps the thread that renews a client's leases. It runs the socket factory that the server has sent. */
	public static Object renewing(MethodHandle method, Object[] arguments) throws Throwable {
		if (!DvmManager.keepsContexts)
			return DvmKept.call(null, method, arguments);
		// Without these properties, the JDK's factory for TLS could not reconnect, and the leases would expire.
		DvmAccess connecting = DvmAccess.only(new SocketPermission("*", "connect"),
			new PropertyPermission("javax.rmi.ssl.client.*", "read"));
		return DvmKept.call(connecting, method, arguments);
	}
}
