// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

/** Private fields of JDK classes. The hook tables list those that must exist, and add ADDED and MANAGER. */
final class DvmFields {
	static final String ADDED = "dvm$state", MANAGER = "dvm$manager";

	private static final Unsafe UNSAFE = Unsafe.getUnsafe();

	private DvmFields() {}

	static long offset(Class<?> declaring, String name) {
		return UNSAFE.objectFieldOffset(declaring, name);
	}

	static Object get(Object object, long offset) {
		return UNSAFE.getReferenceAcquire(object, offset);
	}

	static void set(Object object, long offset, Object value) {
		UNSAFE.putReferenceRelease(object, offset, value);
	}

	static boolean setIfNull(Object object, long offset, Object value) {
		return UNSAFE.compareAndSetReference(object, offset, null, value);
	}

	/** An object whose constructor, and so its hooks, has not run. */
	static Object allocate(Class<?> type) {
		try {
			return UNSAFE.allocateInstance(type);
		} catch (InstantiationException e) {
			throw new InternalError(e);
		}
	}

	/** The offset of a field of the object's class or of a superclass. An application's subclass must not hide it. */
	static long search(Object object, String name) {
		for (Class<?> type = object.getClass();; type = type.getSuperclass()) {
			if (!DvmClasses.isSystem(type))
				continue;
			try {
				return offset(type, name);
			} catch (InternalError absent) {
				if (type == Object.class)
					throw absent;
			}
		}
	}

	static Object get(Object object, String name) {
		return get(object, search(object, name));
	}

	static Object getStatic(Class<?> declaring, String name) throws NoSuchFieldException {
		java.lang.reflect.Field field = declaring.getDeclaredField(name);
		return get(UNSAFE.staticFieldBase(field), UNSAFE.staticFieldOffset(field));
	}

	static int getInt(Object object, String name) {
		return UNSAFE.getInt(object, search(object, name));
	}

	static void setBoolean(Object object, String name, boolean value) {
		UNSAFE.putBoolean(object, search(object, name), value);
	}

	static boolean getBoolean(Object object, String name) {
		return UNSAFE.getBoolean(object, search(object, name));
	}
}
