// SPDX-License-Identifier: GPL-2.0-or-later
import inner.Vault;
import java.beans.*;
import java.io.*;
import java.lang.invoke.MethodHandles;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.function.*;

/** Tries each way into a restricted package, for Packages.java. */
public class Visitor implements BiConsumer<BiConsumer<String, Callable<?>>, Map<String, Object>> {
	static class Heir extends Vault {}

	public static class Hidden implements Callable<Object> {
		public Object call() { return Vault.open(); }
	}

	public static class Early implements Callable<Object> {
		public Object call() { return Vault.open() + new java.util.zip.CRC32().getValue(); }
	}

	static class Signatures {
		Vault field;

		Signatures(Vault[] vaults) {}

		void take(Vault vault) {}
	}

	record Holder(Vault vault) {}

	/** The stack maps of this method name an object that is not yet initialized. */
	static Object fallBack(boolean tries) {
		for (int i = 0; tries && i < 3; i++) {
			try {
				return new StringBuilder(i > 1 ? "" : new Vault().get());
			} catch (SecurityException refused) {
				continue;
			}
		}
		return "without";
	}

	static Object defineHidden(byte[] bytes) throws Exception {
		return ((Callable<?>) MethodHandles.lookup().defineHiddenClass(bytes, true).lookupClass().getConstructor().newInstance()).call();
	}

	static class Typed {
		static Object create() { return (Function<Vault, Object>) vault -> ""; }
	}

	static Object write(Object object) throws IOException {
		new ObjectOutputStream(new ByteArrayOutputStream()) {}.writeObject(object);
		return null;
	}

	public void accept(BiConsumer<String, Callable<?>> rows, Map<String, Object> given) {
		Object vault = given.get("vault");
		rows.accept("a call", () -> Vault.open());
		rows.accept("a field", () -> Vault.code);
		rows.accept("new", () -> new Vault().get());
		rows.accept("a class literal", () -> Vault.class);
		rows.accept("an array", () -> new Vault[0].getClass());
		rows.accept("an array of arrays", () -> new Vault[1][1].getClass());
		rows.accept("a lambda's type", () -> Typed.create() != null);
		rows.accept("a field's type", () -> Signatures.class.getDeclaredFields().length);
		rows.accept("a method's type", () -> Signatures.class.getDeclaredMethods().length);
		rows.accept("a constructor's type", () -> Signatures.class.getDeclaredConstructors().length);
		rows.accept("a component's type", () -> Holder.class.getRecordComponents().length);
		rows.accept("an initializer by new", () -> new Vault.Alarm() != null);
		rows.accept("an initializer by name", () -> Class.forName("inner.Vault$Alarm"));
		rows.accept("an initializer in a loader", () -> Class.forName("inner.Vault$Alarm", true, Visitor.class.getClassLoader()));
		rows.accept("the initializer's effect", () -> Thread.currentThread().getName());
		rows.accept("instanceof", () -> vault instanceof Vault);
		rows.accept("a method reference", () -> ((Supplier<?>) Vault::open).get());
		rows.accept("a subclass", () -> Class.forName("Visitor$Heir"));
		rows.accept("a hidden class", () -> defineHidden((byte[]) given.get("hidden")));
		rows.accept("sun.misc", () -> sun.misc.Unsafe.ARRAY_BYTE_INDEX_SCALE);
		rows.accept("another package", () -> new java.util.zip.CRC32().getValue());
		rows.accept("an unused link", () -> fallBack(false));
		rows.accept("a fallback", () -> fallBack(true));
		rows.accept("an interface", () -> ((Supplier<?>) vault).get());
		rows.accept("forName", () -> Class.forName("inner.Vault"));
		if (given.get("place").equals("an own manager"))
			return;
		rows.accept("loadClass", () -> Visitor.class.getClassLoader().loadClass("inner.Vault"));
		rows.accept("revealDirect", () -> MethodHandles.publicLookup().revealDirect((java.lang.invoke.MethodHandle) given.get("handle")));
		rows.accept("getDeclaringClass", () -> given.get("door").getClass().getDeclaringClass());
		rows.accept("getEnclosingClass", () -> given.get("door").getClass().getEnclosingClass());
		rows.accept("getNestHost", () -> given.get("door").getClass().getNestHost());
		rows.accept("getNestMembers", () -> vault.getClass().getNestMembers().length);
		rows.accept("forClass", () -> ((ObjectStreamClass) given.get("description")).forClass());
		rows.accept("a field updater", () -> AtomicIntegerFieldUpdater.newUpdater(vault.getClass(), "visits") != null);
		rows.accept("an own stream", () -> write(vault));
		rows.accept("a bean's properties", () -> Introspector.getBeanInfo(vault.getClass()).getPropertyDescriptors().length);
		rows.accept("a bean's interface", () -> new Expression(vault, "get", null).getValue());
		rows.accept("a bean's class", () -> new Expression(Class.class, "forName", new Object[] { "inner.Vault" }).getValue());
		rows.accept("a bean's method", () -> succeeds(new Expression(vault, "getCode", null)::getValue));
		rows.accept("a bean's constructor", () -> succeeds(new Expression(vault.getClass(), "new", null)::getValue));
		rows.accept("a lazy value", () -> new javax.swing.UIDefaults.ProxyLazyValue("inner.Vault", "open").createValue(null));
	}

	/** JDK 17 does not find these, and 25 refuses them. */
	static boolean succeeds(Callable<?> action) throws Exception {
		try {
			return action.call() != null;
		} catch (NoSuchMethodException | SecurityException refused) {
			return false;
		}
	}
}
