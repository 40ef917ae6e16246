// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import jdk.internal.loader.BuiltinClassLoader;

/**
 * The entries of the JDK's class loaders. A loader reads an entry with the rights of the code that configured it, not
 * with those of the code that needs a class.
 */
final class DvmClassPath {
	private static final DvmWeakMap<DvmContext> creators = new DvmWeakMap<>(); // by URLClassPath
	private static final DvmWeakMap<HashSet<String>> entries = new DvmWeakMap<>(); // resolved paths, by URLClassPath
	private static final HashMap<String, ArrayList<DvmContext>> owners = new HashMap<>(); // by resolved path

	private DvmClassPath() {}

	static void configured(Object classPath) {
		DvmContext context = DvmStack.captureCreator(false, true);
		synchronized (creators) {
			creators.put(classPath, context.with(creators.get(classPath)));
		}
	}

	static void opened(Object classPath, URL entry) {
		String[] parts = DvmCode.split(entry);
		if (parts == null)
			return;
		add(parts[0], DvmContext.EMPTY.with(creators.get(classPath)));
		synchronized (entries) {
			if (entries.get(classPath) == null)
				entries.put(classPath, new HashSet<>());
			entries.get(classPath).add(parts[0]);
		}
	}

	static void addModulePath(String path) {
		for (String entry : path.split(File.pathSeparator))
			add(DvmPaths.target(entry, true).path(), DvmContext.EMPTY);
	}

	private static synchronized void add(String path, DvmContext owner) {
		ArrayList<DvmContext> list = owners.get(path);
		if (list == null)
			owners.put(path, list = new ArrayList<>());
		for (DvmContext known : list)
			if (owner.with(known).codes.length == owner.codes.length)
				return;
		list.add(owner);
	}

	/** The owner of a JAR of the loader or its ancestors, whose resources the loader's classes can read; or null. */
	static DvmContext ownerIfVisible(DvmTarget jar, ClassLoader loader) {
		for (; loader != null; loader = (ClassLoader) DvmFields.get(loader, DvmFields.offset(ClassLoader.class, "parent"))) {
			Object classPath = null;
			if (loader instanceof URLClassLoader)
				classPath = DvmFields.get(loader, DvmFields.offset(URLClassLoader.class, "ucp"));
			else if (loader instanceof BuiltinClassLoader)
				classPath = DvmFields.get(loader, DvmFields.offset(BuiltinClassLoader.class, "ucp"));
			boolean visible;
			synchronized (entries) {
				HashSet<String> paths = classPath == null ? null : entries.get(classPath);
				visible = paths != null && paths.contains(jar.path());
			}
			if (visible)
				return DvmContext.EMPTY.with(creators.get(classPath));
		}
		return null;
	}

	/** Returns an owner of an entry that holds the file, preferably one that may read it; null if there is none. */
	static synchronized DvmContext owner(DvmPolicy policy, DvmTarget file) {
		DvmContext first = null;
		for (String path = file.path(); path != null && path.length() > 1;
			path = path.substring(0, path.lastIndexOf('/'))) {
			ArrayList<DvmContext> list = owners.get(path);
			for (int i = 0; list != null && i < list.size(); i++) {
				if (DvmGate.allows(policy, list.get(i), DvmOperation.READ, file))
					return list.get(i);
				if (first == null)
					first = list.get(i);
			}
		}
		return first;
	}
}
