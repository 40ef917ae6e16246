// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.net.URL;
import java.net.URLClassLoader;
import java.security.ProtectionDomain;
import java.util.IdentityHashMap;

/**
 * The code that bounds the rights of the classes with one loader and protection domain: their location, and the
 * creator of the loader, which could have claimed any location. Classes without a location have their definers instead,
 * and DvmCode.MEMORY. A domain with fixed permissions bounds its classes too.
 */
final class DvmLabel {
	private static final DvmLabel TRANSPARENT = new DvmLabel(null, DvmContext.EMPTY, false);
	private static final long LOADER_FIELD = DvmFields.offset(ClassLoader.class, DvmFields.ADDED);
	private static final ClassLoader APPLICATION = DvmClasses.APPLICATION;
	private static final ProtectionDomain ABSENT = DvmClasses.ABSENT;

	private static final ClassValue<DvmLabel> CACHE = new ClassValue<>() {
		@Override
		protected DvmLabel computeValue(Class<?> type) {
			return find(DvmClasses.loader(type), DvmClasses.domain(type), false);
		}
	};

	/** Null for generated classes. */
	final DvmCode code;
	volatile DvmContext context;
	final boolean generated;

	private static final class Loader {
		final DvmContext creator;
		/** The creator for the classes whose location cannot be false. It ends at a doPrivileged(). */
		final DvmContext privilegedCreator;
		final IdentityHashMap<ProtectionDomain, DvmLabel> labels = new IdentityHashMap<>(4);

		Loader(DvmContext creator, DvmContext privilegedCreator) {
			this.creator = creator;
			this.privilegedCreator = privilegedCreator;
		}
	}

	private DvmLabel(DvmCode code, DvmContext context, boolean generated) {
		this.code = code;
		this.context = context;
		this.generated = generated;
	}

	static DvmLabel of(Class<?> type) {
		return DvmClasses.isSystem(type) ? TRANSPARENT : CACHE.get(type);
	}

	/** Returns null unless the protection domain is that of a defined class. */
	static DvmLabel known(ProtectionDomain domain) {
		if (domain == ABSENT)
			return TRANSPARENT;
		ClassLoader classLoader = domain.getClassLoader();
		Loader loader = classLoader == null ? null : (Loader) DvmFields.get(classLoader, LOADER_FIELD);
		if (loader == null)
			return null;
		synchronized (loader) {
			return loader.labels.get(domain);
		}
	}

	/** JDK 17 creates one such loader for each reflective accessor, also while it walks a stack. */
	private static boolean isAccessorLoader(ClassLoader loader) {
		return loader.getClass().getClassLoader() == null
			&& loader.getClass().getName().equals("jdk.internal.reflect.DelegatingClassLoader");
	}

	static void loaderCreated(ClassLoader loader) {
		if (DvmFields.get(loader, LOADER_FIELD) != null || isAccessorLoader(loader))
			return;
		// The JDK's URLClassLoader gives each class the URL that it came from.
		boolean truthful = loader instanceof URLClassLoader && DvmClasses.isSystem(loader.getClass());
		DvmContext creator = DvmStack.captureCreator(false, false);
		DvmFields.set(loader, LOADER_FIELD, new Loader(creator, truthful ? DvmStack.captureCreator(false, true) : creator));
	}

	/** Any code can give a URL a handler that supplies other bytes, and the jar: handler may come from a factory. */
	private static boolean isPlainFile(URL url) {
		return url.getProtocol().equals("file")
			&& DvmClasses.isSystem(DvmFields.get(url, DvmFields.offset(URL.class, "handler")).getClass());
	}

	/** Keeps a loader from passing its classes off as the JDK's by copying their protection domain. */
	static void classDefining(ClassLoader loader, ProtectionDomain domain) {
		if (domain == ABSENT)
			find(loader, domain, true);
	}

	/** Runs before the class can, so that the fast path knows all loaded code. */
	static void classDefined(Class<?> type) {
		if (DvmClasses.isSystem(type) || isAccessorLoader(DvmClasses.loader(type)))
			return;
		DvmLabel label = find(DvmClasses.loader(type), DvmClasses.domain(type), false);
		if (!label.generated)
			return;
		DvmContext definer = DvmStack.captureCreator(true, false);
		synchronized (label) {
			label.context = label.context.with(definer);
		}
	}

	private static DvmLabel find(ClassLoader classLoader, ProtectionDomain domain, boolean claimed) {
		if (DvmFields.get(classLoader, LOADER_FIELD) == null) // the JVM created it
			DvmFields.setIfNull(classLoader, LOADER_FIELD, new Loader(DvmContext.EMPTY, DvmContext.EMPTY));
		Loader loader = (Loader) DvmFields.get(classLoader, LOADER_FIELD);
		DvmLabel label;
		synchronized (loader) {
			label = loader.labels.get(domain);
		}
		if (label != null)
			return label;
		if (domain == ABSENT && !claimed)
			return TRANSPARENT;
		label = create(classLoader, loader, domain);
		synchronized (loader) {
			loader.labels.putIfAbsent(domain, label);
			return loader.labels.get(domain);
		}
	}

	private static DvmLabel create(ClassLoader classLoader, Loader loader, ProtectionDomain domain) {
		URL location = DvmClasses.location(domain);
		if (classLoader == APPLICATION && DvmClasses.isToolModule(location))
			return TRANSPARENT;
		boolean claimsImage = classLoader != APPLICATION && DvmClasses.isInImage(location);
		boolean hasFixedRights = domain != ABSENT && domain.staticPermissionsOnly() && domain.getPermissions() != null;
		DvmContext bound = hasFixedRights ? DvmSandbox.contextOf(domain) : DvmContext.EMPTY;
		if (location != null && !claimsImage) {
			DvmContext creator = isPlainFile(location) ? loader.privilegedCreator : loader.creator;
			DvmCode code = DvmCode.of(location);
			return new DvmLabel(code, DvmContext.EMPTY.with(code).with(creator).with(bound), false);
		}
		// The JDK's loaders define its own helpers: trampolines, and style sheets without calls into Java.
		if (!hasFixedRights && !DvmClasses.isSystem(classLoader.getClass()))
			bound = bound.with(DvmCode.memory());
		return new DvmLabel(null, loader.creator.with(bound), true);
	}
}
