// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.StackWalker.StackFrame;
import java.util.HashMap;

/**
 * The JDK reads some files that a property names without asking for its caller's rights, and then reveals their content.
 * A policy of domains may let any code set properties, so the code that has named such a file needs the right to read it.
 */
public final class DvmNamedFiles {
	private static final class State {
		static final String[] LOGGING = { "java.util.logging.LogManager#readConfiguration",
			"java.util.logging.LogManager#updateConfiguration" };
		static final String[] SEEDING = { "sun.security.provider.NativePRNG",
			"sun.security.provider.SeedGenerator$URLSeedGenerator" };
		static final String TRUST = "sun.security.ssl.TrustStoreManager";
		static final Setting[] SETTINGS = {
			new Setting("com.sun.org.apache.xalan.internal.serialize.encodings",
				"com.sun.org.apache.xml.internal.serializer.Encodings"),
			new Setting("content.types.user.table", "sun.net.www.MimeTable"),
			new Setting("java.home", LOGGING[0], LOGGING[1], TRUST),
			new Setting("java.security.egd", SEEDING),
			new Setting("java.security.krb5.conf", "sun.security.krb5.Config"),
			// That file can set securerandom.source.
			new Setting("java.security.properties", "java.security.Security#<clinit>", SEEDING[0], SEEDING[1]),
			new Setting("java.util.currency.data", "java.util.Currency"),
			new Setting("java.util.logging.config.file", LOGGING),
			new Setting("java.xml.config.file", "jdk.xml.internal.JdkXmlConfig", "jdk.xml.internal.SecuritySupport#readConfig"),
			new Setting("javax.net.ssl.keyStore", "sun.security.ssl.SSLContextImpl$DefaultManagersHolder#getKeyManagers"),
			new Setting("javax.net.ssl.trustStore", TRUST),
			new Setting("javax.sound.config.file", "com.sun.media.sound.JSSecurityManager#loadProperties"),
			new Setting("securerandom.source", SEEDING),
			new Setting("sun.awt.fontconfig", "sun.awt.FontConfiguration#readFontConfigFile"),
		};
		/** Constant once the gate is active. */
		static final HashMap<String, Setting> byName = new HashMap<>();
	}

	private static final class Setting {
		final String name;
		/** The frames that read the file. */
		final String[] readers;
		/** The operator's value, or null. */
		private final String initial;
		/** The last value given to System.setProperty(), or null, and the code that gave it. */
		private String assigned;
		private DvmContext assigner;
		/** The code that may have chosen a value which has been read since. */
		volatile DvmContext choosers = DvmContext.EMPTY;

		Setting(String name, String... readers) {
			this.name = name;
			this.readers = readers;
			initial = System.getProperty(name);
		}

		synchronized void assign(String value, DvmContext code) {
			assigned = value;
			assigner = code;
		}

		/** A write to the table of System.getProperties() has no hook, so any code that has the table may have made it. */
		synchronized void observe(String value) {
			if (!value.equals(initial))
				addChoosers(value.equals(assigned) ? assigner : DvmOwnerHooks.configurers());
		}

		synchronized void addChoosers(DvmContext code) {
			choosers = choosers.with(code);
		}
	}

	/** Searches the JDK's frames for a reader. The classes that a reader loads or initializes have other files. */
	private static final class Search extends DvmWalk {
		private final String[] readers;
		boolean found;

		Search(String[] readers) {
			this.readers = readers;
		}

		@Override
		boolean visit(StackFrame frame) {
			if (!DvmClasses.isJdk(frame.getDeclaringClass()))
				return false;
			String name = DvmJdkWork.nameOf(frame);
			found = DvmJdkWork.startsWithAny(name, readers);
			return !found && !name.endsWith("#<clinit>") && !DvmJdkWork.readsClassPath(name);
		}
	}

	private DvmNamedFiles() {}

	static void start() {
		for (Setting setting : State.SETTINGS)
			State.byName.put(setting.name, setting);
	}

	private static Setting find(String name) {
		return DvmGate.active ? State.byName.get(name) : null;
	}

	public static void propertySetting(String name, String value) {
		Setting setting = find(name);
		if (setting != null)
			setting.assign(value, DvmStack.capture());
	}

	public static void securityPropertySetting(String name) {
		if (DvmGate.active && "securerandom.source".equals(name))
			find(name).addChoosers(DvmStack.capture());
	}

	/** Sees the value that the JDK uses. Another thread could restore the property before the file is opened. */
	public static void propertyRead(String value, String name) {
		Setting setting = find(name);
		if (setting != null && value != null)
			setting.observe(value);
	}

	public static void propertyOrDefaultRead(String value, String name, String fallback) {
		if (value != fallback)
			propertyRead(value, name);
	}

	/** Applies to every caller: the host may be the first to use a setting that a plugin has changed. */
	static void check(DvmPolicy policy, int operation, DvmTarget target) {
		if (target.kind != DvmTarget.FILE || operation != DvmOperation.READ)
			return;
		if ("/dev/random".equals(target.path()) || "/dev/urandom".equals(target.path()))
			return;
		for (Setting setting : State.SETTINGS) {
			DvmContext choosers = setting.choosers;
			if (choosers.isEmpty() || DvmGate.allows(policy, choosers, operation, target))
				continue;
			Search search = new Search(setting.readers);
			search.run(DvmWalk.METHODS, DvmThread.current());
			if (search.found)
				DvmGate.decide(policy, choosers, operation, target);
		}
	}
}
