// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.security.CodeSource;
import java.security.Permission;
import java.security.PermissionCollection;
import java.security.Policy;
import java.security.Principal;
import java.security.ProtectionDomain;
import java.util.Locale;
import sun.net.www.ParseUtil;
import sun.nio.cs.UTF_8;

/**
 * What dvm-run adds to a java.policy: reloads, modes, records, revocations and the ceiling of a central policy. Each
 * protection domain of a check comes here with the answer of the JVM's Policy. The class has no initializer.
 */
public final class DvmVerdict {
	/** The table in effect, or null unless dvm-run has sent a java.policy. */
	private static volatile DvmPolicy table;
	/** The Policy that reads the table's text. The application may have replaced it. */
	private static Policy loaded;
	private static volatile boolean replaced;
	/** By CodeSource, which a combiner's copy of a domain shares. */
	private static DvmWeakMap<DvmCode> codes;
	private static URL textUrl;
	/** The directory of the JARs from a broker, or null. */
	private static String served;
	/** The stream for java.security.debug=access, or null. A later System.err could run checks of its own. */
	private static PrintStream debug;
	private static boolean tracesRefusals;

	private static final class Text extends URLStreamHandler {
		@Override
		protected URLConnection openConnection(URL url) {
			return new URLConnection(url) {
				@Override
				public void connect() {}

				@Override
				public InputStream getInputStream() {
					return new ByteArrayInputStream(DvmChannel.latest().javaText.getBytes(UTF_8.INSTANCE));
				}
			};
		}
	}

	private DvmVerdict() {}

	static void start(DvmPolicy first) {
		codes = new DvmWeakMap<>();
		served = System.getProperty("dvm.jars");
		if (served != null)
			served = DvmPaths.target(served, true).path();
		try {
			textUrl = new URL("dvm", "", -1, "policy", new Text());
		} catch (MalformedURLException e) {
			throw new InternalError(e);
		}
		// An option with "==" keeps its meaning: no other policy file counts.
		String only = System.getProperty(DvmManager.POLICY_PROPERTY, "").startsWith("=") ? "=" : "";
		if (!first.isCentral)
			System.setProperty(DvmManager.POLICY_PROPERTY, only + first.javaFile);
		table = first;
	}

	static void readDebugOption() {
		String option = System.getProperty("java.security.debug");
		if (option == null)
			return;
		option = option.toLowerCase(Locale.ROOT);
		if (option.contains("access") || option.contains("all"))
			debug = System.err;
		// Earlier releases print the stack by themselves.
		tracesRefusals = DvmManager.isRemoved() && (option.contains("failure") || option.contains("stack"));
	}

	static boolean isAttached() {
		return table != null;
	}

	static boolean hasCeiling() {
		update();
		return table.isCentral || table.hasRevocations();
	}

	/** Runs before the manager is installed. */
	static void loadPolicy() {
		if (table != null && table.isCentral) {
			DvmProvider.readSettings(true);
			Policy.setPolicy(DvmJavaPolicy.ofCentral(textUrl, served));
		}
		loaded = Policy.getPolicy();
		replaced = false;
	}

	/** Hook: a Policy reads dvm-run's file as dvm-run has last accepted it. */
	public static URL policyOpening(URL url) {
		boolean isOurs = table != null && url.getProtocol().equals("file")
			&& ParseUtil.decode(url.getFile()).equals(table.javaFile);
		return isOurs ? textUrl : url;
	}

	static boolean isPolicyReplaced() {
		return replaced;
	}

	static void policyReplaced() {
		replaced = true;
	}

	static void classDefined(Class<?> type) {
		ProtectionDomain domain = DvmClasses.checkedDomain(type);
		URL location = domain == null ? null : DvmClasses.location(domain);
		if (location != null && codes.get(domain.getCodeSource()) == null)
			addCode(domain, location);
	}

	private static void addCode(ProtectionDomain domain, URL location) {
		DvmThread thread = DvmThread.current();
		boolean wasTrusted = thread.trusted;
		try {
			thread.trusted = true;
			codes.put(domain.getCodeSource(), DvmCode.of(location));
		} finally {
			thread.trusted = wasTrusted;
		}
	}

	/** Applies a new table before a check begins. */
	static void update() {
		if (table != null && DvmChannel.policy(System.nanoTime()) != table && !DvmThread.current().trusted)
			reload();
	}

	private static synchronized void reload() {
		DvmPolicy latest = DvmChannel.latest();
		DvmThread thread = DvmThread.current();
		try {
			thread.trusted = true;
			if (loaded != null && !latest.javaText.equals(table.javaText))
				loaded.refresh();
			table = latest;
		} finally {
			thread.trusted = false;
		}
	}

	/** Returns null for a domain from which no class was defined, or that has no location. */
	private static DvmCode codeOf(ProtectionDomain domain) {
		CodeSource source = domain.getCodeSource();
		return source == null || codes == null ? null : codes.get(source);
	}

	private static boolean isRevoked(DvmPolicy current, ProtectionDomain domain) {
		DvmCode code = current.hasRevocations() ? codeOf(domain) : null;
		return code != null && current.isRevoked(code);
	}

	private static boolean isGrantedCentrally(boolean implied, ProtectionDomain domain, Permission permission) {
		if (domain.staticPermissionsOnly() || !replaced)
			return implied;
		PermissionCollection own = domain.getPermissions();
		return loaded.implies(domain, permission) || own != null && own.implies(permission)
			|| DvmGrant.loaderImplies(domain, permission);
	}

	/** Whether the domain has the permission. 'implied' is the answer of the JVM's Policy. */
	static boolean allows(boolean implied, ProtectionDomain domain, Permission permission) {
		DvmPolicy current = table;
		if (current == null)
			return implied;
		DvmThread thread = DvmThread.current();
		if (thread.trusted)
			return true;
		if (isRevoked(current, domain))
			return false;
		if (current.isCentral && !isGrantedCentrally(implied, domain, permission))
			return false;
		return implied || permission == thread.ceiling;
	}

	/** Hook: like allows(), but it leaves a record, and a mode other than enforce lets the operation pass. */
	public static boolean judge(boolean implied, Object domain, Permission permission) {
		ProtectionDomain judged = (ProtectionDomain) domain;
		if (allows(implied, judged, permission))
			return true;
		if (DvmGate.active)
			return permission == DvmPermissions.GRANTED || DvmThread.current().busy || DvmThread.current().trusted;
		DvmPolicy current = table;
		if (debug != null)
			explain(judged, permission);
		if (current == null)
			return false;
		boolean revoked = isRevoked(current, judged), permitted = !current.enforcing && !revoked;
		record(permitted ? "permitted" : "refused", judged, permission);
		return permitted;
	}

	private static String codeBase(DvmCode code, URL location) {
		if (code == null || code.file == null || !code.location.equals(code.file))
			return location.toString();
		String path = ParseUtil.encodePath(code.file) + (location.getPath().endsWith("/") && code.sha256 == null ? "/" : "");
		if (served == null || !code.file.startsWith(served + "/"))
			return "file:" + DvmHints.throughLink(path);
		return "file:${dvm.jars}" + path.substring(ParseUtil.encodePath(served).length());
	}

	/** The words between "grant" and its body. Only its principals single out a domain without a location. */
	private static String grantee(ProtectionDomain domain) {
		URL location = DvmClasses.location(domain);
		if (location != null)
			return " codeBase " + DvmTarget.quote(codeBase(codeOf(domain), location));
		StringBuilder text = new StringBuilder();
		for (Principal principal : domain.getPrincipals())
			text.append(text.length() == 0 ? " principal " : ", principal ").append(principal.getClass().getName())
				.append(' ').append(DvmTarget.quote(String.valueOf(principal.getName())));
		return text.toString();
	}

	private static String reason(ProtectionDomain domain, Permission permission) {
		if (table != null && isRevoked(table, domain))
			return codeOf(domain).location + " is revoked";
		if (domain.staticPermissionsOnly())
			return "a ProtectionDomain with fixed permissions lacks it, such as that of a thread that the JDK shares; "
				+ "no grant applies";
		return "missing grant: grant" + grantee(domain) + " { permission " + DvmGrant.format(permission) + "; };";
	}

	private static void explain(ProtectionDomain domain, Permission permission) {
		if (DvmThread.current().trusted)
			return;
		debug.print(DvmChannel.format("access: access denied " + permission + ": " + reason(domain, permission)));
		if (tracesRefusals)
			new Exception("Stack trace").printStackTrace(debug);
	}

	private static void record(String verdict, ProtectionDomain domain, Permission permission) {
		DvmCode code = codeOf(domain);
		URL location = DvmClasses.location(domain);
		String jar = location == null ? DvmCode.MEMORY.location : location.toString(), entry = DvmGrant.format(permission);
		DvmChannel.record(verdict, code == null ? jar : code.location, code == null ? null : code.sha256, "", "permission",
			entry, "", reason(domain, permission));
		DvmHints.recorded(entry);
	}
}
