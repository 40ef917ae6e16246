// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;

/** Hooks that find the code which has set a property, and pass each read of such a value to DvmNamedFiles. */
public final class DvmPropertyHooks {
	/** Beyond this many values, the earlier ones count as set by unknown code. */
	private static final int ASSIGNMENTS_MAX = 65536;

	/** The JVM's first table of system properties. Null unless a policy of domains applies. */
	private static Properties table;
	private static volatile boolean tableReplaced;

	private static final class State {
		/** The operator's values. Constant once the gate is active. */
		static final HashMap<Object, Object> initial = new HashMap<>();
		/** A map of another class may run application code. */
		static final Set<Class<?>> PLAIN_MAPS = Set.of(Properties.class, HashMap.class, LinkedHashMap.class, TreeMap.class,
			Map.of().getClass(), Map.of("", "").getClass());

		// The lock of DvmPropertyHooks protects the other fields.
		/** By name and value: the first setter. Code that saves and restores a value has not chosen it. */
		static final HashMap<List<String>, DvmContext> assignments = new HashMap<>();
		static final HashMap<String, DvmContext> securitySetters = new HashMap<>();
		static DvmContext allSetters = DvmContext.EMPTY;
		/** The code that has named a file of security properties, and so may have set any of them. */
		static DvmContext securityFileSetters = DvmContext.EMPTY;
	}

	private DvmPropertyHooks() {}

	static void start() {
		State.initial.putAll(System.getProperties());
		table = System.getProperties();
	}

	private static synchronized void assign(String name, String value, DvmContext code) {
		if (State.assignments.size() >= ASSIGNMENTS_MAX)
			State.assignments.clear();
		// The present value may be of unknown origin, and this code may restore it later.
		if (table.get(name) instanceof String present)
			State.assignments.putIfAbsent(List.of(name, present), possibleSetters());
		State.assignments.putIfAbsent(List.of(name, value), code);
		State.allSetters = State.allSetters.with(code);
	}

	public static void setting(Object name, Object value) {
		if (DvmGate.active && name instanceof String key && value instanceof String text)
			assign(key, text, DvmStack.capture());
	}

	public static void entryPutting(Object properties, Object name, Object value) {
		if (properties == table)
			setting(name, value);
		else if (DvmGate.active && name instanceof String key && value instanceof String text)
			DvmLogHooks.entryPutting(key, text);
	}

	public static void entriesPutting(Object properties, Object entries) {
		if (properties != table || entries == null)
			return;
		if (State.PLAIN_MAPS.contains(entries.getClass()))
			for (Map.Entry<?, ?> entry : ((Map<?, ?>) entries).entrySet())
				setting(entry.getKey(), entry.getValue());
	}

	public static void tableReplacing() {
		tableReplaced = DvmGate.active;
	}

	/** Not every write to the table has a hook, so a value of unknown origin is charged to all code that could write it. */
	private static DvmContext possibleSetters() {
		return State.allSetters.with(DvmOwnerHooks.configurers());
	}

	/** The operator's value, or null. */
	static String initialValue(String name) {
		return State.initial.get(name) instanceof String value ? value : null;
	}

	private static synchronized DvmContext settersOf(String name, String value) {
		DvmContext setters = State.assignments.get(List.of(name, value));
		if (setters == null)
			setters = possibleSetters();
		if (name.equals("java.security.properties"))
			State.securityFileSetters = State.securityFileSetters.with(setters);
		return setters;
	}

	/** Takes the value that the reader gets: another thread could restore the property before the file is opened. */
	private static void observe(String name, String value) {
		if (value != null && !value.equals(State.initial.get(name)))
			DvmNamedFiles.valueRead(name, value, settersOf(name, value));
	}

	public static void entryRead(String value, Object properties, String name) {
		if (properties == table)
			observe(name, value);
	}

	public static void propertyRead(String value, String name) {
		if (tableReplaced)
			observe(name, value);
	}

	public static void propertyOrDefaultRead(String value, String name, String fallback) {
		if (value != fallback)
			propertyRead(value, name);
	}

	/** The reads of an application's own table are not visible. */
	public static void tableTaken(Object properties) {
		if (tableReplaced && properties != table)
			DvmNamedFiles.valueRead("", DvmNamedFiles.UNKNOWN, DvmOwnerHooks.configurers());
	}

	public static void securityPropertySetting(String name) {
		if (!DvmGate.active)
			return;
		DvmContext code = DvmStack.capture();
		synchronized (DvmPropertyHooks.class) {
			State.securitySetters.put(name, code.with(State.securitySetters.get(name)));
		}
	}

	private static synchronized DvmContext securitySettersOf(String name) {
		return State.securityFileSetters.with(State.securitySetters.get(name));
	}

	public static void securityPropertyRead(String value, String name) {
		if (DvmGate.active && value != null)
			DvmNamedFiles.valueRead(name, value, securitySettersOf(name));
	}
}
