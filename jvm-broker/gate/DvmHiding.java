// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.InterfaceAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.PosixFileAttributeView;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import jdk.internal.util.StaticProperty;

/** Hooks that replace a result which JDK 17 hides from a caller without the permission: addresses, paths and owners. */
public final class DvmHiding {
	private static final class State {
		/** The first "name/address" in the text of a socket: IPv6 in brackets, IPv4, or a ServerSocket's IPv6. */
		static final Pattern LOCAL = Pattern.compile("[\\w.-]*/(?:\\[([^\\]]+)]|([\\d.]+)(?=[:,])|([^,]+)(?=,localport))");
	}

	private DvmHiding() {}

	private static boolean mayResolve(SecurityManager manager, String address) {
		try {
			manager.checkConnect(address, -1);
			return true;
		} catch (SecurityException refused) {
			return false;
		}
	}

	private static boolean isHidden(InetAddress address) {
		SecurityManager manager = address == null || DvmManager.checking == null ? null : DvmChecks.direct();
		return manager != null && !mayResolve(manager, address.getHostAddress());
	}

	private static boolean lacks(String permission) {
		try {
			DvmChecks.check(permission);
			return false;
		} catch (SecurityException refused) {
			return true;
		}
	}

	public static InetAddress address(InetAddress local) {
		return isHidden(local) ? InetAddress.getLoopbackAddress() : local;
	}

	public static SocketAddress socketAddress(SocketAddress local) {
		if (local instanceof UnixDomainSocketAddress && lacks("java.net.NetPermission accessUnixDomainSocket"))
			return UnixDomainSocketAddress.of("");
		if (local instanceof InetSocketAddress bound && isHidden(bound.getAddress()))
			return new InetSocketAddress(InetAddress.getLoopbackAddress(), bound.getPort());
		return local;
	}

	/** A DatagramSocket shows the wildcard instead. */
	public static InetAddress datagramAddress(InetAddress local) {
		return isHidden(local) ? new InetSocketAddress(0).getAddress() : local;
	}

	public static SocketAddress datagramSocketAddress(SocketAddress local) {
		if (local instanceof InetSocketAddress bound && isHidden(bound.getAddress()))
			return new InetSocketAddress(bound.getPort());
		return local;
	}

	/** Takes the result of toString(), which the JDK calls for any code. */
	public static String text(String text) {
		SecurityManager manager = DvmChecks.manager();
		Matcher local = manager == null ? null : State.LOCAL.matcher(text);
		if (local == null || !local.find())
			return text;
		int group = 1;
		while (local.group(group) == null)
			group++;
		if (mayResolve(manager, local.group(group)))
			return text;
		return local.replaceFirst(InetAddress.getLoopbackAddress().toString());
	}

	private static List<InetAddress> visible(List<InetAddress> addresses) {
		ArrayList<InetAddress> visible = new ArrayList<>();
		for (InetAddress address : addresses)
			if (!isHidden(address))
				visible.add(address);
		return visible;
	}

	public static Enumeration<InetAddress> addresses(Enumeration<InetAddress> all) {
		if (!lacks("java.net.NetPermission getNetworkInformation"))
			return all;
		return Collections.enumeration(visible(Collections.list(all)));
	}

	public static Stream<InetAddress> addressStream(Stream<InetAddress> all) {
		return lacks("java.net.NetPermission getNetworkInformation") ? visible(all.toList()).stream() : all;
	}

	public static List<InterfaceAddress> bindings(List<InterfaceAddress> all) {
		if (DvmManager.checking == null)
			return all;
		ArrayList<InterfaceAddress> visible = new ArrayList<>();
		for (InterfaceAddress binding : all)
			if (!isHidden(binding.getAddress()))
				visible.add(binding);
		return visible;
	}

	public static byte[] hardwareAddress(byte[] address) {
		return lacks("java.net.NetPermission getNetworkInformation") ? null : address;
	}

	private static boolean mayRead(SecurityManager manager, String path) {
		try {
			manager.checkRead(path);
			return true;
		} catch (SecurityException refused) {
			return false;
		}
	}

	public static Iterable<FileStore> fileStores(Iterable<FileStore> all) {
		SecurityManager manager = DvmChecks.direct();
		if (manager == null)
			return all;
		if (lacks("java.lang.RuntimePermission getFileStoreAttributes"))
			return List.of();
		ArrayList<FileStore> visible = new ArrayList<>();
		for (FileStore store : all)
			if (mayRead(manager, DvmFields.get(store, "file").toString()))
				visible.add(store);
		return visible;
	}

	/** Takes the new name, and "class#field" for the default directory, which a refusal must not show. */
	public static void temporaryNamed(Object name, Object directory, String standard) throws ReflectiveOperationException {
		if (DvmChecks.manager() == null)
			return;
		String[] field = standard.split("#");
		if (directory != DvmFields.getStatic(Class.forName(field[0]), field[1]))
			return;
		try {
			DvmChecks.checkFile(DvmOperation.WRITE, name.toString());
		} catch (SecurityException naming) {
			throw new SecurityException("cannot create a temporary file without a FilePermission to write in java.io.tmpdir");
		}
	}

	/** Replaces the name of a font's file in a message. */
	public static String fontFile(String name) {
		if (DvmManager.checking == null || name == null || !name.startsWith(StaticProperty.javaIoTmpDir()))
			return name;
		return DvmDesktopChecks.offered(true, "java.util.PropertyPermission java.io.tmpdir read") ? name : "temp file";
	}

	/** A copy to another file system. Without the permission, it uses only the basic attributes, as JDK 17 always does. */
	public static FileAttributeView viewForCopy(Path path, Class<? extends FileAttributeView> type, LinkOption[] options) {
		FileAttributeView view = Files.getFileAttributeView(path, type, options);
		SecurityManager manager = view == null || type != PosixFileAttributeView.class ? null : DvmChecks.manager();
		if (manager == null)
			return view;
		return DvmChecks.isGranted(manager, new RuntimePermission("accessUserInformation"), DvmTarget.JVM) ? view : null;
	}
}
