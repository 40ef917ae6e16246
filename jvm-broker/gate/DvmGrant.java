// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.File;
import java.io.FilePermission;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.MalformedURLException;
import java.net.SocketPermission;
import java.net.URL;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.CodeSource;
import java.security.Permission;
import java.security.PermissionCollection;
import java.security.Permissions;
import java.security.Principal;
import java.security.ProtectionDomain;
import java.security.UnresolvedPermission;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.security.auth.Subject;
import jdk.internal.util.StaticProperty;
import sun.net.www.ParseUtil;

/** One grant entry of a java.policy, with its properties and aliases resolved. */
final class DvmGrant {
	static final String ANY = "*", SELF = "${{self}}";

	/** Only the location, which may be null. */
	CodeSource source;
	/** May be null. */
	Certificate[] signers;
	/** Pairs of class and name, each of which may be ANY. */
	final ArrayList<String[]> principals = new ArrayList<>();
	final ArrayList<Permission> permissions = new ArrayList<>();
	/** The permissions with SELF in their name. */
	final ArrayList<UnresolvedPermission> personal = new ArrayList<>();

	/** Makes a permission of the JDK now; any other is made when a check names its class. */
	static Permission create(String type, String name, String actions, Certificate[] signers)
		throws ReflectiveOperationException {
		Class<? extends Permission> known;
		try {
			known = Class.forName(type, false, DvmClasses.PLATFORM).asSubclass(Permission.class);
		} catch (ClassNotFoundException ofApplication) {
			return new UnresolvedPermission(type, name, actions, signers);
		}
		String[] arguments = { name, actions };
		int least = actions != null ? 2 : name != null ? 1 : 0;
		for (int count = least;; count++) {
			Class<?>[] types = new Class<?>[count];
			Arrays.fill(types, String.class);
			try {
				return known.getConstructor(types).newInstance((Object[]) Arrays.copyOf(arguments, count));
			} catch (NoSuchMethodException e) {
				if (count == arguments.length)
					throw e;
			} catch (InvocationTargetException e) {
				throw new InstantiationException(e.getCause().toString());
			}
		}
	}

	/** The permission as a policy file names it. */
	static String format(Permission permission) {
		StringBuilder text = new StringBuilder();
		for (char c : permission.getClass().getName().toCharArray())
			text.append(c == '.' || Character.isJavaIdentifierPart(c) ? c : '_');
		String name = permission.getName(), actions = permission.getActions();
		if (name != null)
			text.append(' ').append(DvmTarget.quote(name));
		if (actions != null && !actions.isEmpty())
			text.append(", ").append(DvmTarget.quote(actions));
		return text.toString();
	}

	/** A FilePermission compares names as they are written, so a grant counts both as absolute and as relative. */
	static List<Permission> withOtherPath(Permission permission) {
		if (!(permission instanceof FilePermission) || permission.getName().equals("<<ALL FILES>>"))
			return List.of(permission);
		try {
			Path path = Path.of(permission.getName()).normalize(), here = Path.of(StaticProperty.userDir());
			Path other = path.isAbsolute() ? here.relativize(path) : here.resolve(path).normalize();
			return List.of(permission, new FilePermission(other.toString(), permission.getActions()));
		} catch (InvalidPathException e) {
			return List.of(permission);
		}
	}

	/** The file of a file: or jar:file: URL, or null. */
	static String fileOf(URL url) {
		url = withoutEntry(url);
		String host = url.getHost();
		boolean local = host == null || host.isEmpty() || host.equals("~") || host.equalsIgnoreCase("localhost");
		return local && url.getProtocol().equals("file") ? DvmCode.decode(url.getFile()) : null;
	}

	private static URL withoutEntry(URL url) {
		int separator = url.getProtocol().equals("jar") ? url.getFile().indexOf("!/") : -1;
		try {
			return separator < 0 ? url : new URL(url.getFile().substring(0, separator));
		} catch (MalformedURLException e) {
			return url;
		}
	}

	/** The permission that a class loader gives to the code from a location, or null. */
	static Permission toRead(URL location) {
		String file = fileOf(location);
		if (file != null)
			return new FilePermission(file.endsWith("/") ? file + "-" : file, "read");
		String host = withoutEntry(location).getHost();
		return host == null || host.isEmpty() ? null : new SocketPermission(host, "connect,accept");
	}

	/** What the domain's loader grants. The JDK's own loaders may have made their domains before the gate started. */
	static boolean loaderImplies(ProtectionDomain domain, Permission permission) {
		PermissionCollection own = domain.getPermissions();
		if (own != null && own.implies(permission))
			return true;
		ClassLoader loader = domain.getClassLoader();
		URL location = DvmClasses.location(domain);
		boolean builtIn = loader == DvmClasses.APPLICATION || loader instanceof jdk.internal.loader.Loader;
		if (!builtIn || location == null)
			return false;
		if (loader == DvmClasses.APPLICATION && new RuntimePermission("exitVM").implies(permission))
			return true;
		Permission read = permission instanceof FilePermission ? toRead(location) : null;
		for (Permission named : read == null ? List.<Permission>of() : withOtherPath(read))
			if (named.implies(permission))
				return true;
		return false;
	}

	/** Resolves the links in a local location, which may be null or end with a wildcard. */
	static URL canonical(URL location) {
		String path = location == null ? null : fileOf(location);
		if (path == null)
			return location;
		try {
			return ParseUtil.fileToEncodedURL(new File(path).getCanonicalFile());
		} catch (IOException e) {
			return location;
		}
	}

	private static boolean isAmong(Certificate signer, Certificate[] certificates) {
		for (Certificate certificate : certificates)
			if (signer.equals(certificate))
				return true;
		return false;
	}

	/** A principal class may stand for a group, whose implies() decides. */
	private static boolean isHeld(String type, String name, Principal[] held) {
		if (type.equals(ANY))
			return true;
		for (Principal principal : held)
			if (name.equals(ANY) && principal.getClass().getName().equals(type))
				return true;
		if (name.equals(ANY))
			return false;
		try {
			Object wanted = Class.forName(type, false, Thread.currentThread().getContextClassLoader())
				.asSubclass(Principal.class).getConstructor(String.class).newInstance(name);
			return ((Principal) wanted).implies(new Subject(true, new HashSet<>(Arrays.asList(held)), Set.of(), Set.of()));
		} catch (ReflectiveOperationException | RuntimeException e) {
			for (Principal principal : held)
				if (principal.getClass().getName().equals(type) && name.equals(principal.getName()))
					return true;
			return false;
		}
	}

	/** The certificates may be null. */
	boolean admits(Certificate[] certificates, Principal[] held) {
		for (int i = 0; signers != null && i < signers.length; i++)
			if (certificates == null || !isAmong(signers[i], certificates))
				return false;
		for (String[] wanted : principals)
			if (held.length == 0 || !isHeld(wanted[0], wanted[1], held))
				return false;
		return true;
	}

	private String describe(Principal[] held) {
		ArrayList<String> entries = new ArrayList<>();
		for (String[] wanted : principals) {
			if (!wanted[1].equals(ANY))
				entries.add(wanted[0] + " \"" + wanted[1] + "\"");
			for (Principal principal : held)
				if (wanted[1].equals(ANY) && (wanted[0].equals(ANY) || wanted[0].equals(principal.getClass().getName())))
					entries.add(principal.getClass().getName() + " \"" + principal.getName() + "\"");
		}
		return String.join(", ", entries);
	}

	void addTo(Permissions granted, Principal[] held) {
		for (Permission permission : permissions)
			granted.add(permission);
		for (int i = 0; i < personal.size() && !principals.isEmpty(); i++) {
			UnresolvedPermission entry = personal.get(i);
			granted.add(new UnresolvedPermission(entry.getUnresolvedType(),
				entry.getUnresolvedName().replace(SELF, describe(held)), entry.getUnresolvedActions(),
				entry.getUnresolvedCerts()));
		}
	}
}
