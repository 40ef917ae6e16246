// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

/** Operations as bits. The names are those of jvm-broker/security/vocabulary.c. */
final class DvmOperation {
	static final int READ = 1, WRITE = 1 << 1, DELETE = 1 << 2, EXECUTE = 1 << 3, LINK = 1 << 4, LOAD = 1 << 5,
		CONNECT = 1 << 6, LISTEN = 1 << 7, RESOLVE = 1 << 8, REFLECT = 1 << 9, EXIT = 1 << 10, NATIVE = 1 << 11,
		MANAGE = 1 << 12, USE = 1 << 13;
	/** Reads attributes. It is READ, except inside a JDK method that deletes or changes the file. */
	static final int STAT = READ | 1 << 30;
	static final int ALL = (1 << 14) - 1;

	private static final String[] NAMES = { "read", "write", "delete", "execute", "link", "load", "connect", "listen",
		"resolve", "reflect", "exit", "native", "manage", "use" };

	private DvmOperation() {}

	static String name(int operation) {
		return NAMES[Integer.numberOfTrailingZeros(operation)];
	}

	static int ofKind(int kind) {
		return switch (kind) {
		case DvmTarget.FILE -> READ | WRITE | DELETE | EXECUTE | LINK | LOAD;
		case DvmTarget.SOCKET -> CONNECT | LISTEN | RESOLVE;
		case DvmTarget.LIBRARY -> LOAD;
		case DvmTarget.CLASS -> REFLECT;
		case DvmTarget.JVM -> EXIT | NATIVE | MANAGE;
		case DvmTarget.PROPERTY -> READ | WRITE;
		case DvmTarget.ENVIRONMENT -> READ;
		case DvmTarget.TLS -> WRITE;
		default -> 0;
		};
	}

	static int parse(String name) {
		return 1 << DvmTarget.indexOf(NAMES, name);
	}
}
