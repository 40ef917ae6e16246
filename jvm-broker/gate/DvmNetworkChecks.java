// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.Closeable;
import java.io.FilePermission;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetPermission;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URL;
import java.net.URLPermission;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousSocketChannel;
import java.nio.channels.SocketChannel;
import java.security.Permission;
import java.util.List;
import java.util.Map;
import sun.net.www.MessageHeader;
import sun.nio.ch.IOStatus;

/** The checks on sockets and URLs that JDK 24 removed. DvmNetworkHooks calls those that share a hook. */
public final class DvmNetworkChecks {
	private static final class State {
		/** By MultiExchange or asynchronous server channel: the context of the code that waits for it. */
		static final DvmWeakMap<DvmAccess> requesters = new DvmWeakMap<>();
	}

	private DvmNetworkChecks() {}

	private static DvmQuestion connecting(SecurityManager manager, String host, int port) {
		return new DvmQuestion(manager, DvmQuestion.CONNECT, DvmManagerHooks.toConnect(host, port), host, port);
	}

	/** The port -1 stands for a lookup. */
	static void checkConnect(String host, int port) {
		SecurityManager manager = DvmChecks.manager();
		if (manager != null)
			connecting(manager, host, port).ask(DvmTarget.SOCKET, 0);
	}

	static void checkConnect(InetAddress address, int port) {
		SecurityManager manager = address == null ? null : DvmChecks.manager();
		if (manager != null && address.isMulticastAddress())
			manager.checkMulticast(address);
		else if (manager != null)
			checkConnect(address.getHostAddress(), port);
	}

	static void checkListen(int port) {
		SecurityManager manager = DvmChecks.manager();
		if (manager != null)
			new DvmQuestion(manager, DvmQuestion.LISTEN, DvmManagerHooks.toListen(port), null, port).ask(DvmTarget.SOCKET, 0);
	}

	private static DvmQuestion accepting(SecurityManager manager, InetSocketAddress peer) {
		String host = peer.getAddress().getHostAddress();
		return new DvmQuestion(manager, DvmQuestion.ACCEPT, DvmManagerHooks.toAccept(host, peer.getPort()), host, peer.getPort());
	}

	private static void checkAccept(SocketAddress peer) {
		if (!(peer instanceof InetSocketAddress)) {
			DvmChecks.checkIndirect(new NetPermission("accessUnixDomainSocket"));
			return;
		}
		SecurityManager manager = DvmChecks.manager();
		if (manager != null)
			accepting(manager, (InetSocketAddress) peer).ask(DvmTarget.SOCKET, 0);
	}

	static Object invoke(Object object, Class<?> type, String name) {
		try {
			Method method = type.getDeclaredMethod(name);
			method.setAccessible(true);
			return method.invoke(object);
		} catch (ReflectiveOperationException e) {
			throw new SecurityException("cannot call " + name + "() for a check", e);
		}
	}

	public static void socketAccepted(Object implementation) {
		if (DvmManager.checking == null)
			return;
		try {
			checkAccept(new InetSocketAddress((InetAddress) DvmFields.get(implementation, "address"),
				DvmFields.getInt(implementation, "port")));
		} catch (SecurityException refused) {
			invoke(implementation, java.net.SocketImpl.class, "close");
			throw refused;
		}
	}

	private static void admit(Closeable channel, SocketAddress peer) throws IOException {
		try {
			checkAccept(peer);
		} catch (SecurityException refused) {
			channel.close();
			throw refused;
		}
	}

	public static void channelAccepted(SocketChannel channel) throws IOException {
		if (DvmManager.checking != null)
			admit(channel, channel.getRemoteAddress());
	}

	public static void requested(Object request) {
		if (DvmManager.checking != null)
			State.requesters.put(request, DvmAccess.current());
	}

	/** Runs on a thread of the JDK. A request from before the manager's installation has no context. */
	private static void checkFor(Object request, Permission permission) {
		SecurityManager manager = DvmManager.checking;
		DvmAccess requester = State.requesters.get(request);
		if (manager != null && requester != null)
			manager.checkPermission(permission, requester.toContext());
	}

	public static void asynchronouslyAccepted(AsynchronousSocketChannel channel, Object server, InetSocketAddress peer)
		throws IOException {
		SecurityManager manager = DvmManager.checking;
		DvmAccess requester = manager == null ? null : State.requesters.get(server);
		if (requester == null)
			return;
		try {
			requester.callUnchecked(accepting(manager, peer));
		} catch (SecurityException refused) {
			channel.close();
			throw refused;
		}
	}

	/** A connected socket receives from its peer without further checks. */
	public static void datagramsExpected(SocketAddress peer) {
		if (DvmManager.checking == null || !(peer instanceof InetSocketAddress address) || address.isUnresolved())
			return;
		checkConnect(address.getAddress(), address.getPort());
		if (!address.getAddress().isMulticastAddress())
			checkAccept(peer);
	}

	/** Replaces the length of a datagram: one from a peer that may not be accepted is dropped. */
	public static int received(int length, Object channel, ByteBuffer buffer, boolean connected) {
		if (DvmManager.checking == null || connected || length < 0)
			return length;
		try {
			// The channel's own method for this address consumes it.
			Object source = DvmFields.get(channel, "sourceSockAddr");
			checkAccept((SocketAddress) invoke(source, source.getClass(), "decode"));
			return length;
		} catch (SecurityException refused) {
			int start = buffer.position() - length;
			buffer.put(start, new byte[length]).position(start);
			return IOStatus.UNAVAILABLE;
		}
	}

	private static boolean mayResolve(String host) {
		try {
			checkConnect(host, -1);
			return true;
		} catch (SecurityException refused) {
			return false;
		}
	}

	/** These replace a result that the caller may not look up. */
	public static InetAddress localHost(InetAddress address) {
		return DvmChecks.manager() == null || mayResolve(address.getHostName()) ? address : InetAddress.getLoopbackAddress();
	}

	public static String hostName(String name, InetAddress address) {
		return DvmChecks.manager() == null || mayResolve(name) ? name : address.getHostAddress();
	}

	public static void channelInherited(Object channel) {
		DvmChecks.checkUnlessNull("java.lang.RuntimePermission inheritedChannel", channel);
	}

	/** HttpClient's sockets are the JDK's own work, so a selector that may name any proxy is checked in their place. */
	public static void selectorChosen(ProxySelector selector) {
		if (DvmManager.checking == null || selector == null)
			return;
		if (!DvmClasses.isSystem(selector.getClass()))
			DvmChecks.check("java.net.NetPermission setProxySelector");
		else if (selector.getClass().getEnclosingClass() == ProxySelector.class) // ProxySelector.of()
			proxyChosen(selector.select(URI.create("http://localhost/")).get(0));
	}

	public static void proxyChosen(Proxy proxy) {
		SecurityManager manager = proxy == null ? null : DvmChecks.direct();
		if (manager == null || !(proxy.address() instanceof InetSocketAddress address))
			return;
		manager.checkConnect(address.isUnresolved() ? address.getHostName() : address.getAddress().getHostAddress(),
			address.getPort());
	}

	/** A proxy of the caller's choice sees the cookies, so a caller without the permission sends none. */
	public static void connectionCreated(Object connection) {
		if (DvmManager.checking == null || !(DvmFields.get(connection, "instProxy") instanceof sun.net.ApplicationProxy))
			return;
		long cookies = DvmFields.search(connection, "cookieHandler");
		try {
			if (DvmFields.get(connection, cookies) != null)
				DvmChecks.checkAlways("java.net.NetPermission getCookieHandler");
		} catch (SecurityException refused) {
			DvmFields.set(connection, cookies, null);
		}
	}

	/** A socket through a proxy makes no connect() to its peer. */
	public static void proxiedConnecting(SocketAddress peer) {
		if (DvmManager.checking != null && peer instanceof InetSocketAddress address)
			checkConnect(address.isUnresolved() ? address.getHostName() : address.getAddress().getHostAddress(),
				address.getPort());
	}

	private static Permission toRequest(String scheme, String host, int port, String path, String method, Map<?, ?> headers) {
		StringBuilder actions = new StringBuilder(method);
		char separator = ':';
		for (Object name : headers.keySet()) {
			if (name != null && name.toString().indexOf(' ') < 0) { // the request line is stored as a header
				actions.append(separator).append(name);
				separator = ',';
			}
		}
		return new URLPermission(scheme + "://" + host + (port < 0 ? "" : ":" + port) + path, actions.toString());
	}

	private static int portOf(URL url) {
		return url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
	}

	private static boolean mayRequest(SecurityManager manager, HttpURLConnection connection, URL url) {
		Class<?> type = sun.net.www.protocol.http.HttpURLConnection.class;
		Map<?, ?> headers = ((MessageHeader) invoke(connection, type, "getUserSetHeaders")).getHeaders();
		Permission permission;
		try {
			permission = toRequest(url.getProtocol(), url.getHost(), url.getPort(), url.getPath(),
				connection.getRequestMethod(), headers);
		} catch (IllegalArgumentException unnameable) {
			return false;
		}
		return DvmChecks.isGranted(manager, permission, DvmTarget.CODE);
	}

	/** A request needs a URLPermission, or the right to connect to its host. All of its sockets are then privileged. */
	public static void urlRequesting(Object connection, URL url) {
		SecurityManager manager = DvmChecks.manager();
		if (manager == null)
			return;
		DvmQuestion question = connecting(manager, url.getHost(), portOf(url));
		if (mayRequest(manager, (HttpURLConnection) connection, url))
			question.askPrivileged();
		else
			question.ask(DvmTarget.CODE, 0);
	}

	/** A request takes a connection from the pool, if there is one. A manager may know the server only by its address. */
	public static void connectionReused(sun.net.www.http.HttpClient client, URL url) {
		SecurityManager manager = client == null ? null : DvmChecks.manager();
		if (manager == null || !DvmManager.isCustom(manager) || client.getProxyHostUsed() != null)
			return;
		try {
			// Through SOCKS, the address of the server may be unknown.
			InetAddress server = ((Socket) DvmFields.get(client, "serverSocket")).getInetAddress();
			if (server != null)
				connecting(manager, server.getHostAddress(), portOf(url)).askPrivileged();
		} catch (SecurityException refused) {
			client.closeServer();
			throw refused;
		}
	}

	/** A JAR from the cache that all code shares. A cached connection is the work of HttpURLConnection. */
	static void checkCached(URL url) {
		String file = DvmGrant.fileOf(url);
		if (file != null)
			DvmChecks.checkFile(DvmOperation.READ, file);
		else if (!url.getHost().isEmpty())
			checkConnect(url.getHost(), portOf(url));
	}

	public static void urlConnecting(Object connection) {
		if (DvmManager.checking != null)
			urlRequesting(connection, ((HttpURLConnection) connection).getURL());
	}

	/** The server chooses the file's name. */
	public static void downloading(Object directory) {
		if (DvmManager.checking == null || !DvmPaths.isDefault(directory))
			return;
		DvmChecks.checkIndirect(new FilePermission(directory + "/*", "write"));
		DvmChecks.checkIndirect(new FilePermission(directory.toString(), "read"));
	}

	/** JDK 17 does not find a jrt: resource for a caller without the permission. */
	public static void imageConnecting() throws IOException {
		try {
			DvmChecks.check("java.lang.RuntimePermission accessSystemModules");
		} catch (SecurityException refused) {
			throw new IOException("the resource of the run-time image is not found", refused);
		}
	}

	public static void methodChosen(String method) {
		if ("TRACE".equals(method))
			DvmChecks.check("java.net.NetPermission allowHttpTrace");
	}

	/** HttpClient needs a URLPermission for each request, retry and redirect. */
	static void checkExchange(Object request, URI uri, Object multiExchange) {
		Map<?, ?> headers = (Map<?, ?>) DvmFields.get(DvmFields.get(request, "userHeaders"), "headers");
		String method = (String) DvmFields.get(request, "method");
		checkFor(multiExchange, toRequest(uri.getScheme(), uri.getHost(), uri.getPort(), uri.getRawPath(), method, headers));
		// The operator may allow this header, which selects another site at the same address.
		List<?> hosts = (List<?>) headers.get("Host");
		String host = hosts == null ? uri.getHost() : (String) hosts.get(0);
		if (!host.equalsIgnoreCase(uri.getHost()))
			checkFor(multiExchange, toRequest(uri.getScheme(), host, -1, uri.getRawPath(), method, headers));
	}
}
