// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Set;
import jdk.internal.access.SharedSecrets;
import jdk.internal.reflect.ConstantPool;

/**
 * Under a policy of domains, classes get no checks of their links until the application installs a manager or a Policy.
 * This class then gives DvmLinkTable the links of the classes that are already loaded.
 */
final class DvmEarlierClasses {
	private static final DvmWeakMap<Boolean> loaders = new DvmWeakMap<>();

	private DvmEarlierClasses() {}

	static void loaderCreated(ClassLoader loader) {
		if (DvmManager.isRemoved() && !DvmManager.keepsContexts)
			loaders.put(loader, true);
	}

	/** Returns "" for a constant that is not text. */
	private static String textAt(ConstantPool pool, int index) {
		try {
			return pool.getTagAt(index) == ConstantPool.Tag.UTF8 ? pool.getUTF8At(index) : "";
		} catch (IllegalArgumentException unknownTag) {
			return "";
		}
	}

	/** The JVM shows a class constant only by resolving it, so each text that could be the name of one counts. */
	private static Set<String> targetsOf(Class<?> type) {
		ConstantPool pool = SharedSecrets.getJavaLangAccess().getConstantPool(type);
		Set<String> targets = new HashSet<>();
		for (int i = 1; i < pool.getSize(); i++) {
			String text = textAt(pool, i);
			if (text.indexOf('/') <= 0)
				continue;
			if (text.indexOf(';') < 0) {
				targets.add(text.replace('/', '.'));
				continue;
			}
			for (String part : text.split(";"))
				if (part.indexOf('L') >= 0 && part.indexOf('/') > 0)
					targets.add(part.substring(part.indexOf('L') + 1).replace('/', '.'));
		}
		targets.remove(type.getName());
		return targets;
	}

	static void record() {
		ArrayList<Object> all = loaders.keys();
		all.add(DvmClasses.APPLICATION);
		for (Object loader : all) {
			ArrayList<?> list = (ArrayList<?>) DvmFields.get(loader, DvmFields.offset(ClassLoader.class, "classes"));
			Object[] classes;
			synchronized (list) {
				classes = list.toArray();
			}
			for (Object each : classes) {
				Class<?> type = (Class<?>) each;
				ProtectionDomain domain = DvmClasses.checkedDomain(type);
				if (domain != null && !DvmPackageChecks.loadsTranslets((ClassLoader) loader))
					DvmLinkTable.classDefined(domain, type.getName(), targetsOf(type), false);
			}
		}
	}
}
