// SPDX-License-Identifier: GPL-2.0-or-later
import inner.Vault;
import java.io.*;
import java.net.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.function.*;

/** Has AllPermission, uses a restricted package, and then lets Visitor try it from each kind of class loader. */
@SuppressWarnings("removal")
public class Packages {
	static class Memory extends ClassLoader {
		ProtectionDomain domain = new ProtectionDomain(null, new Permissions());
		final boolean direct;

		Memory(boolean direct) { this.direct = direct; }

		protected Class<?> loadClass(String name, boolean resolves) throws ClassNotFoundException {
			Class<?> known = findLoadedClass(name);
			if (known != null || !name.startsWith("Visitor"))
				return known != null ? known : AccessController.doPrivileged((PrivilegedAction<Class<?>>) () -> inherit(name));
			byte[] bytes = AccessController.doPrivileged((PrivilegedAction<byte[]>) () -> read(name));
			ByteBuffer buffer = direct ? ByteBuffer.allocateDirect(bytes.length + 9) : ByteBuffer.allocate(bytes.length + 9);
			return defineClass(name, buffer.position(5).put(bytes).flip().position(5), domain);
		}

		Class<?> inherit(String name) {
			try {
				return getParent().loadClass(name);
			} catch (ClassNotFoundException e) {
				throw new NoClassDefFoundError(name);
			}
		}
	}

	static byte[] read(String name) {
		try {
			return Files.readAllBytes(Path.of("visitor", name + ".class"));
		} catch (IOException e) {
			throw new UncheckedIOException(e);
		}
	}

	static void row(String name, Callable<?> action) {
		String verdict;
		try {
			verdict = "done " + action.call();
		} catch (Throwable thrown) {
			while (thrown.getCause() != null && !(thrown instanceof SecurityException))
				thrown = thrown.getCause();
			verdict = thrown instanceof SecurityException ? "refused " + thrown.getMessage() : "FAILED " + thrown;
		}
		System.out.println(name + "\t" + verdict);
	}

	@SuppressWarnings("unchecked")
	static void visit(String place, ClassLoader loader) throws Exception {
		BiConsumer<String, Callable<?>> rows = (name, action) -> row(place + ": " + name, action);
		Map<String, Object> given = Map.of("vault", new Vault(), "door", new Vault.Door(), "hidden", read("Visitor$Hidden"),
			"description", ObjectStreamClass.lookup(Vault.class), "place", place,
			"handle", java.lang.invoke.MethodHandles.lookup().unreflect(Vault.class.getMethod("open")));
		((BiConsumer<Object, Object>) loader.loadClass("Visitor").getConstructor().newInstance()).accept(rows, given);
	}

	/** Every other domain has the permission. The gate gives the entries of the unloaded ones to new links. */
	static int countRefusals() throws Exception {
		int refusals = 0;
		for (int i = 0; i < 200; i++) {
			Permissions granted = new Permissions();
			granted.add(new RuntimePermission(i % 2 == 0 ? "accessClassInPackage.inner" : "none"));
			Memory loader = new Memory(false);
			loader.domain = new ProtectionDomain(null, granted);
			try {
				((Callable<?>) loader.loadClass("Visitor$Early").getConstructor().newInstance()).call();
			} catch (SecurityException refused) {
				refusals++;
			}
			if (i % 50 == 0)
				System.gc();
		}
		return refusals;
	}

	static void restrict() {
		Security.setProperty("package.access", Security.getProperty("package.access") + ",inner.");
	}

	static class Strict extends SecurityManager {
		public void checkPackageAccess(String name) {
			if (name.equals("java.util.zip"))
				throw new SecurityException(name);
		}
	}

	/** JDK 17 refuses the use of the link, and 25 the change. */
	static void restrictLater(String what) throws Exception {
		Callable<?> loaded = (Callable<?>) Class.forName("Visitor$Early").getConstructor().newInstance();
		Vault.open();
		new java.util.zip.CRC32();
		row(what, () -> {
			if (what.equals("a later manager"))
				System.setSecurityManager(new Strict());
			else
				restrict();
			return loaded.call();
		});
	}

	/** Visitor is defined while the policy's file grants it the packages. */
	static void withdraw() throws Exception {
		Class.forName("Visitor");
		ProtectionDomain visitor = Class.forName("Visitor$Early").getProtectionDomain();
		Policy.setPolicy(new Policy() {
			public boolean implies(ProtectionDomain domain, Permission permission) { return domain != visitor; }
		});
		visit("a later policy", ClassLoader.getSystemClassLoader());
	}

	public static void main(String[] arguments) throws Exception {
		String mode = arguments.length > 0 ? arguments[0] : "";
		if (mode.startsWith("a later")) {
			restrictLater(mode);
			return;
		}
		restrict();
		Class.forName("inner.Vault$Alarm", false, Packages.class.getClassLoader());
		System.out.println("the host\tdone " + Vault.open() + sun.misc.Unsafe.ARRAY_BYTE_INDEX_SCALE + new Vault.Door().getClass());
		URL[] urls = { new URL("file:visitor/"), new URL("file:library/") };
		if (mode.equals("withdraw")) {
			withdraw();
			return;
		}
		if (mode.equals("page")) {
			row("a long method", () -> ((Callable<?>) Class.forName("Page").getConstructor().newInstance()).call());
			return;
		}
		if (mode.equals("own")) {
			System.setSecurityManager(new Strict());
			visit("an own manager", new URLClassLoader(urls, null));
			return;
		}
		byte[] future = read("Visitor$Early");
		future[7] = 127;
		row("a class of a later release", () -> {
			try {
				return java.lang.invoke.MethodHandles.lookup().defineClass(future);
			} catch (UnsupportedClassVersionError expected) {
				return "unsupported";
			}
		});
		row("many short-lived domains", Packages::countRefusals);
		visit("the class path", ClassLoader.getSystemClassLoader());
		visit("no parent", new URLClassLoader(urls, null));
		visit("a factory's loader", URLClassLoader.newInstance(urls, null));
		visit("an array", new Memory(false));
		visit("a direct buffer", new Memory(true));
	}
}
