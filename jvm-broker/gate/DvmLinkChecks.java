// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.constantpool.ConstantPoolException;
import java.lang.invoke.MethodHandles.Lookup;
import java.nio.ByteBuffer;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * JDK 17's JVM checks package access when a class first links to another. JDK 25's does not, so a class that links to a
 * restricted package is defined with a check before each such instruction. DvmLinkTable makes the checks.
 */
public final class DvmLinkChecks {
	private static final class State {
		static final long CLASSES_FIELD = DvmFields.offset(ClassLoader.class, "classes");
		static final long DOMAIN_FIELD = DvmFields.offset(ClassLoader.class, "defaultDomain");
		/** The names of the application class loader's first 'named' classes. Its list of classes is the lock. */
		static final Set<String> defined = new HashSet<>();
		static int named;
	}

	private DvmLinkChecks() {}

	private static byte[] withChecks(byte[] bytes, ProtectionDomain domain) {
		if (DvmLinkWriter.isTooNew(bytes)) // the JVM throws UnsupportedClassVersionError
			return bytes;
		try {
			DvmLinkWriter writer = new DvmLinkWriter(bytes);
			Map<String, Integer> links = DvmLinkTable.classDefining(domain, writer.className(), writer.targets());
			if (links.isEmpty())
				return bytes;
			for (String name : writer.supertypes())
				if (links.containsKey(name))
					DvmLinkTable.link(links.get(name));
			return writer.write(links);
		} catch (IllegalArgumentException | IndexOutOfBoundsException e) {
			// The JVM must not get a class that it reads and the gate does not.
			String part = e instanceof ConstantPoolException ? "constant pool" : "code";
			throw new ClassFormatError("cannot check the package access of the class's " + part + ": " + e.getMessage());
		}
	}

	private static boolean isExempt(ClassLoader loader, ProtectionDomain domain) {
		if (loader == DvmClasses.PLATFORM || DvmClasses.loadsTrampoline(loader) || DvmPackageChecks.loadsTranslets(loader))
			return true;
		return loader == DvmClasses.APPLICATION && DvmClasses.isToolModule(DvmClasses.location(domain));
	}

	/** Replaces the array of ClassLoader.defineClass(), which goes on to reject invalid arguments. */
	public static byte[] defining(byte[] bytes, Object loader, int offset, int length, ProtectionDomain given) {
		if (!DvmManager.keepsContexts || bytes == null)
			return bytes;
		if (offset < 0 || length < 0 || length > bytes.length - offset)
			return bytes;
		ProtectionDomain domain = given != null ? given : (ProtectionDomain) DvmFields.get(loader, State.DOMAIN_FIELD);
		if (isExempt((ClassLoader) loader, domain))
			return bytes;
		byte[] checked = withChecks(Arrays.copyOfRange(bytes, offset, offset + length), domain);
		byte[] placed = new byte[offset + checked.length];
		System.arraycopy(checked, 0, placed, offset, checked.length);
		return DvmThread.current().classFile = placed;
	}

	/** Replaces the length after defining() has replaced the array. */
	public static int definedLength(int length, byte[] bytes, int offset) {
		if (!DvmManager.keepsContexts || bytes == null || DvmThread.current().classFile != bytes)
			return length;
		DvmThread.current().classFile = null;
		return bytes.length - offset;
	}

	/** ClassLoader.defineClass() passes only a buffer in the heap on to the method for arrays. */
	public static ByteBuffer definingBuffer(ByteBuffer buffer) {
		if (!DvmManager.keepsContexts || buffer == null || !buffer.isDirect())
			return buffer;
		return ByteBuffer.allocate(buffer.remaining()).put(buffer.duplicate()).flip();
	}

	public static byte[] definingBeside(byte[] bytes, Object lookup) {
		if (!DvmManager.keepsContexts || bytes == null)
			return bytes;
		ProtectionDomain domain = DvmClasses.checkedDomain(((Lookup) lookup).lookupClass());
		return domain == null ? bytes : withChecks(bytes.clone(), domain);
	}

	private static ArrayList<?> applicationClasses() {
		return (ArrayList<?>) DvmFields.get(DvmClasses.APPLICATION, State.CLASSES_FIELD);
	}

	/** Replaces the name of findLoadedClass(), which would take a class without checks from a class-data archive. */
	public static String finding(String name, Object loader) {
		if (!DvmManager.keepsContexts || loader != DvmClasses.APPLICATION)
			return name;
		ArrayList<?> classes = applicationClasses();
		synchronized (classes) {
			while (State.named < classes.size())
				State.defined.add(((Class<?>) classes.get(State.named++)).getName());
			return State.defined.contains(name) ? name : null;
		}
	}

	private static void readPreloaded(Class<?> type, ProtectionDomain domain) throws IOException {
		try (InputStream input = type.getModule().getResourceAsStream(type.getName().replace('.', '/').concat(".class"))) {
			if (input == null)
				throw new IOException("cannot find the class file of " + type.getName() + " from the AOT cache");
			DvmLinkTable.classDefined(domain, type.getName(), new DvmLinkWriter(input.readAllBytes()).targets(), true);
		}
	}

	/** Hook: the manager of the start is installed. The classes of an AOT cache (JEP 483) are defined already. */
	public static void started() throws IOException {
		for (int i = 0; DvmManager.keepsContexts && i < DvmGate.preloaded; i++) {
			Class<?> type = (Class<?>) applicationClasses().get(i);
			ProtectionDomain domain = DvmClasses.checkedDomain(type);
			if (domain != null && !type.isHidden() && !DvmLinkTable.isTrusted(domain))
				readPreloaded(type, domain);
		}
		DvmLinkTable.restrictionsChanged();
	}
}
