// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import static jdk.internal.misc.DvmOperation.CONNECT;
import static jdk.internal.misc.DvmOperation.LISTEN;
import static jdk.internal.misc.DvmOperation.RESOLVE;

import java.io.Closeable;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.net.UnknownHostException;
import java.util.Locale;

/** Hooks for sockets, name lookups and the JDK's HTTP clients. */
public final class DvmNetworkHooks {
	private static final int ECHO_PORT = 7, HTTP_PORT = 80, HTTPS_PORT = 443;

	private static final class State {
		/** By InetAddress. Its own host name proves nothing: getByAddress() accepts any. */
		static final DvmWeakMap<String> names = new DvmWeakMap<>();
		static final DvmWeakMap<DvmContext> requesters = new DvmWeakMap<>(); // by MultiExchange or server channel
	}

	private DvmNetworkHooks() {}

	private static String normalize(String host) {
		return (host.endsWith(".") ? host.substring(0, host.length() - 1) : host).toLowerCase(Locale.ROOT);
	}

	/** A null address is the wildcard; a negative port is unknown. */
	private static void check(int operation, InetAddress address, int port) {
		if (!DvmGate.active)
			return;
		String text = address == null || address.isAnyLocalAddress() ? "0.0.0.0" : address.getHostAddress();
		if (text.indexOf('%') >= 0)
			text = text.substring(0, text.indexOf('%'));
		DvmTarget target = new DvmTarget(DvmTarget.SOCKET, text, port < 0 ? null : Integer.toString(port), null);
		target.hostName = address == null ? null : State.names.get(address);
		DvmNamedFiles.checkSocket(operation, target);
		DvmGate.check(operation, target);
	}

	private static void checkName(int operation, String host, String port) {
		DvmTarget target = new DvmTarget(DvmTarget.SOCKET, null, port, null);
		target.hostName = normalize(host);
		DvmGate.check(operation, target);
	}

	public static void connect(Object address, int port) {
		check(CONNECT, (InetAddress) address, port);
		if (DvmManager.checking != null)
			DvmNetworkChecks.checkConnect((InetAddress) address, port);
	}

	public static void send(Object socketAddress) {
		if (socketAddress instanceof InetSocketAddress peer)
			connect(peer.getAddress(), peer.getPort());
	}

	public static void sendPacket(Object packet) {
		connect(((DatagramPacket) packet).getAddress(), ((DatagramPacket) packet).getPort());
	}

	public static void join(Object group) {
		if (group instanceof InetSocketAddress address)
			connect(address.getAddress(), -1);
		else
			connect(group, -1);
	}

	public static void probe(Object address) {
		check(CONNECT, (InetAddress) address, ECHO_PORT);
	}

	/** Clients bind to port 0 too. */
	public static void bind(Object address, int port) {
		if (port != 0)
			check(LISTEN, (InetAddress) address, port);
		else
			DvmHints.hasFreePort = true;
		if (DvmManager.checking != null)
			DvmNetworkChecks.checkListen(port);
	}

	/** A server socket listens even on port 0. */
	public static void bindServer(Object socketAddress) {
		if (socketAddress == null)
			check(LISTEN, null, 0);
		else if (socketAddress instanceof InetSocketAddress local && local.getPort() == 0)
			check(LISTEN, local.getAddress(), 0);
	}

	/** Accepting needs no right of its own, but a revocation ends the right to listen. A null context is the thread's. */
	private static void checkAccept(DvmContext context) {
		DvmPolicy policy = DvmGate.active ? DvmChannel.policy(System.nanoTime()) : null;
		if (policy == null || !policy.hasRevocations())
			return;
		DvmTarget target = new DvmTarget(DvmTarget.SOCKET, "0.0.0.0", null, null);
		for (DvmCode code : (context == null ? DvmStack.capture() : context).codes)
			if (policy.isRevoked(code))
				DvmGate.decide(policy, DvmContext.EMPTY.with(code), LISTEN, target);
	}

	private static void admit(Object channel, DvmContext context) throws IOException {
		try {
			checkAccept(context);
		} catch (SecurityException refused) {
			((Closeable) channel).close();
			throw refused;
		}
	}

	public static void socketAccepted(Object implementation) {
		try {
			checkAccept(null);
		} catch (SecurityException refused) {
			DvmThread thread = DvmThread.current();
			boolean wasTrusted = thread.trusted;
			try {
				thread.trusted = true;
				DvmNetworkChecks.invoke(implementation, java.net.SocketImpl.class, "close");
			} finally {
				thread.trusted = wasTrusted;
			}
			throw refused;
		}
	}

	public static void channelAccepted(Object channel) throws IOException {
		admit(channel, null);
	}

	public static void acceptRequested(Object server) {
		if (DvmGate.active)
			State.requesters.put(server, DvmStack.capture());
	}

	/** May run on a thread of the JDK. */
	public static void asynchronouslyAccepted(Object channel, Object server) throws IOException {
		if (DvmGate.active)
			admit(channel, State.requesters.get(server));
	}

	private static void checkUnix(int operation, Object path) {
		DvmChecks.checkAlways("java.net.NetPermission accessUnixDomainSocket");
		if (DvmGate.active && DvmPaths.isDefault(path))
			DvmGate.check(operation, new DvmTarget(DvmTarget.SOCKET, null, null, DvmPaths.target(path, true).path()));
	}

	public static void connectUnix(Object path) {
		checkUnix(CONNECT, path);
	}

	public static void bindUnix(Object path) {
		checkUnix(LISTEN, path);
	}

	public static void resolve(Object host) {
		if (DvmGate.active && !normalize((String) host).equals("localhost"))
			checkName(RESOLVE, (String) host, null);
		if (DvmManager.checking != null)
			DvmNetworkChecks.checkConnect((String) host, -1);
	}

	public static void resolved(Object addresses, Object host) {
		if (DvmGate.active)
			for (InetAddress address : (InetAddress[]) addresses)
				State.names.put(address, normalize((String) host));
	}

	/** For a request that may use a pooled connection or a proxy, and so makes no connect() to its host. */
	static void checkRequest(String host, int port) {
		try {
			check(CONNECT, InetAddress.getByName(host), port);
		} catch (UnknownHostException e) {
			checkName(CONNECT, host, Integer.toString(port));
		}
	}

	/** A connection or JAR is taken from a cache that all code shares. */
	public static void reuse(Object location) {
		URL url = (URL) location;
		if (DvmManager.checking != null)
			DvmNetworkChecks.checkCached(url);
		if (!DvmGate.active)
			return;
		String[] local = DvmCode.split(url);
		if (local != null)
			DvmFileHooks.checkPolicy(DvmOperation.READ, local[0], true);
		else if (url.getHost() != null && !url.getHost().isEmpty())
			checkRequest(url.getHost(), url.getPort() >= 0 ? url.getPort() : defaultPort(url.getProtocol()));
	}

	private static int defaultPort(String scheme) {
		return scheme.equalsIgnoreCase("https") || scheme.equalsIgnoreCase("wss") ? HTTPS_PORT : HTTP_PORT;
	}

	public static void requestSubmitted(Object multiExchange) {
		if (DvmGate.active)
			State.requesters.put(multiExchange, DvmStack.capture());
		DvmNetworkChecks.requested(multiExchange);
	}

	/** HttpClient is about to send a request, a retry or a redirect, on a thread of its own. */
	public static void requestSending(Object exchange) {
		if (!DvmGate.active && DvmManager.checking == null)
			return;
		Object request = DvmFields.get(exchange, "request");
		URI uri = (URI) DvmFields.get(request, "uri");
		if (uri == null) // the CONNECT to a proxy, for a request that was checked
			return;
		if (DvmManager.checking != null)
			DvmNetworkChecks.checkExchange(request, uri, DvmFields.get(exchange, "multi"));
		if (!DvmGate.active)
			return;
		DvmThread thread = DvmThread.current();
		DvmThread.Task task = thread.enter(exchange, State.requesters.get(DvmFields.get(exchange, "multi")), true);
		try {
			checkRequest(uri.getHost(), uri.getPort() >= 0 ? uri.getPort() : defaultPort(uri.getScheme()));
		} finally {
			thread.task = task.outer;
		}
	}
}
