// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

/** An object of the policy language: a class and its attributes, of which null is unknown. */
final class DvmTarget {
	static final int CODE = 0, FILE = 1, SOCKET = 2, LIBRARY = 3, CLASS = 4, JVM = 5, METHOD = 6, DOMAIN = 7;
	static final int PROPERTY = 8, ENVIRONMENT = 9, TLS = 10, PERMISSION = 11;
	static final int HOST = 0; // the first attribute of a socket
	static final int SHA256 = 1; // the second attribute of code
	private static final String[] NONE = {};

	static final String[] KINDS = { "code", "file", "socket", "library", "class", "jvm", "method", "domain", "property",
		"environment", "tls", "permission" };
	static final String[][] ATTRIBUTES = { { "jar", "sha256" }, { "path" }, { "host", "port", "path" }, { "name" },
		{ "name", "jar" }, {}, { "class", "name" }, { "name" }, { "name" }, { "name" }, { "name" },
		{ "class", "name" } };

	final int kind;
	final String[] values;
	/** SOCKET: the name whose lookup gave the address, or that is being looked up. */
	String hostName;
	/** CODE: the SHA-256 of its file and of each nested JAR that holds it. Each of them selects and revokes it. */
	String[] digests = NONE;
	/** CLASS: the code that bounds the rights of the class. PERMISSION: the code that it guards. */
	DvmContext owners;
	/** PERMISSION: the owners are in the order of the stack, and each is guarded only against its callers. */
	boolean ownersAreStack;
	/** The permission that application code has asked for, or null. */
	java.security.Permission permission;
	/** Caches DvmPolicy.typeOf(). */
	DvmPolicy.Membership membership;

	DvmTarget(int kind, String... values) {
		this.kind = kind;
		this.values = values;
	}

	static int indexOf(String[] names, String name) {
		for (int i = 0; i < names.length; i++)
			if (names[i].equals(name))
				return i;
		throw new IllegalArgumentException("unknown name in the policy table: " + name);
	}

	DvmTarget copy() {
		return new DvmTarget(kind, values);
	}

	String path() {
		return kind == FILE ? values[0] : null;
	}

	static String quote(String value) {
		return "\"" + value.replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
	}

	@Override
	public String toString() {
		StringBuilder text = new StringBuilder(KINDS[kind]);
		for (int i = 0; i < values.length; i++) {
			String value = i == HOST && hostName != null ? hostName : values[i];
			if (value != null)
				text.append(' ').append(ATTRIBUTES[kind][i]).append('=').append(quote(value));
		}
		return text.toString();
	}
}
