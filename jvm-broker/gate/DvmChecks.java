// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FilePermission;
import java.nio.file.LinkPermission;
import java.security.Permission;
import java.security.Provider;
import java.security.Security;
import java.security.SecurityPermission;
import java.util.PropertyPermission;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The checks that JDK 24 removed. A row of jvm-broker/jdk/checks names its permission as "CLASS NAME" or
 * "CLASS NAME ACTIONS". No class of checks has an initializer.
 */
public final class DvmChecks {
	private static final class State {
		static final ConcurrentHashMap<String, Permission> constants = new ConcurrentHashMap<>();
	}

	private DvmChecks() {}

	/** Appends the suffix to the name. */
	static Permission create(String permission, String suffix) {
		String[] words = permission.split(" ", -1);
		try {
			// A tool module's permission class is not visible from the platform loader.
			Class<?> type = Class.forName(words[0], false, DvmClasses.APPLICATION);
			if (words.length == 2)
				return (Permission) type.getConstructor(String.class).newInstance(words[1] + suffix);
			return (Permission) type.getConstructor(String.class, String.class).newInstance(words[1] + suffix, words[2]);
		} catch (java.lang.reflect.InvocationTargetException e) {
			throw (RuntimeException) e.getCause();
		} catch (ReflectiveOperationException e) {
			throw new SecurityException("cannot create the permission " + permission, e);
		}
	}

	static Permission constant(String permission) {
		Permission known = State.constants.get(permission);
		if (known == null)
			State.constants.put(permission, known = create(permission, ""));
		return known;
	}

	/** The manager, or null if there is none or the gate itself is at work. */
	static SecurityManager manager() {
		SecurityManager manager = DvmManager.checking;
		if (manager == null)
			return null;
		DvmThread thread = DvmThread.current();
		return thread.busy || thread.trusted || DvmChannel.receiver == Thread.currentThread() ? null : manager;
	}

	/** The manager to ask about a method that the JDK calls for itself at will, or null. */
	static SecurityManager direct() {
		SecurityManager manager = manager();
		return manager == null || !DvmCaller.isApplication() ? null : manager;
	}

	/** One walk without method names settles most checks. Inside a decision, it could lead to that decision again. */
	static boolean passes(SecurityManager manager, Permission permission) {
		return DvmManager.isPlain(manager) && !DvmThread.current().decides && DvmAccess.current().allows(permission);
	}

	/** For a permission that the JDK can do without. Under the JDK's own manager, a refusal leaves no record. */
	static boolean isGranted(SecurityManager manager, Permission permission, int target) {
		if (!DvmManager.isCustom(manager))
			return DvmAccess.current().allows(permission);
		try {
			new DvmQuestion(manager, permission).ask(target, 0);
			return true;
		} catch (SecurityException refused) {
			return false;
		}
	}

	/** For an operation that the JDK performs for its callers, unless DvmOwnWork finds otherwise. */
	static void checkIndirect(Permission permission) {
		SecurityManager manager = manager();
		if (manager != null)
			new DvmQuestion(manager, permission).ask(DvmTarget.JVM, 0);
	}

	/** The hook of most rows. */
	public static void check(String permission) {
		SecurityManager manager = DvmManager.checking == null ? null : direct();
		if (manager != null)
			new DvmQuestion(manager, constant(permission)).call();
	}

	/** A null suffix is for the method to reject. */
	public static void checkSuffixed(String permission, Object suffix) {
		SecurityManager manager = DvmManager.checking == null || suffix == null ? null : direct();
		if (manager != null)
			manager.checkPermission(create(permission, suffix.toString()));
	}

	public static void checkUnlessNull(String permission, Object argument) {
		if (argument != null)
			check(permission);
	}

	/** For a method that other JDK classes call on behalf of their callers. */
	public static void checkAlways(String permission) {
		if (DvmManager.checking != null)
			checkIndirect(constant(permission));
	}

	public static void checkFactory() {
		SecurityManager manager = direct();
		if (manager != null)
			manager.checkSetFactory();
	}

	public static void checkPrinting() {
		SecurityManager manager = direct();
		if (manager != null)
			manager.checkPrintJobAccess();
	}

	public static void checkProperties() {
		SecurityManager manager = direct();
		if (manager != null)
			manager.checkPropertiesAccess();
	}

	/** An empty name is for the method to reject. */
	static void checkProperty(String name) {
		SecurityManager manager = manager();
		if (manager == null || name == null || name.isEmpty() || passes(manager, new PropertyPermission(name, "read")))
			return;
		if (DvmCaller.isApplication())
			manager.checkPropertyAccess(name);
		else if (DvmManager.isCustom(manager) && readsChosenProperty(DvmCaller.findInJdk()))
			new DvmQuestion(manager, new PropertyPermission(name, "read")).askPrivileged();
	}

	/** These classes take the name from an expression or a file, which any code may write. The class may be null. */
	private static boolean readsChosenProperty(Class<?> reader) {
		String name = reader == null ? "" : reader.getNestHost().getName();
		return name.equals("sun.security.util.PropertyExpander")
			|| name.equals("com.sun.org.apache.xpath.internal.functions.FuncSystemProperty");
	}

	/** The JDK reads the property that names an XML factory, and its error shows the value. */
	public static void checkFactoryId(String standard, String id) {
		if (DvmManager.checking != null && !standard.equals(id))
			checkProperty(id);
	}

	/** Under a manager, no code may turn it off. The JDK's own parsers follow their caller's factory. */
	public static void checkSecureProcessing(String exception, String feature, boolean value) throws Exception {
		if (value || !"http://javax.xml.XMLConstants/feature/secure-processing".equals(feature) || direct() == null)
			return;
		throw (Exception) Class.forName(exception, false, null).getConstructor(String.class)
			.newInstance("FEATURE_SECURE_PROCESSING cannot be turned off under a SecurityManager");
	}

	public static void checkSecurity(String target, Object suffix) {
		SecurityManager manager = direct();
		if (manager != null)
			manager.checkSecurityAccess(target + suffix);
	}

	private static boolean managesProviders(Class<?> type) {
		if (type == null || Provider.class.isAssignableFrom(type.getNestHost()) || type.getNestHost() == Security.class)
			return true;
		return type.getName().startsWith("sun.security.") || type.getName().startsWith("com.sun.security.");
	}

	/** A provider is a Map, so any of the JDK's classes may change it for a caller: Properties, for one. */
	public static void checkProvider(String target, Object provider) {
		SecurityManager manager = provider == null ? null : manager();
		if (manager != null && (DvmCaller.isApplication() || !managesProviders(DvmCaller.findInJdk())))
			manager.checkSecurityAccess(target + DvmFields.get(provider, DvmFields.offset(Provider.class, "name")));
	}

	static void checkInsertProvider(Object provider) {
		if (manager() == null || DvmAccess.current().allows(new SecurityPermission("insertProvider")))
			return;
		checkProvider("insertProvider.", provider);
	}

	public static void securityPropertySet(String name) {
		if (DvmManager.keepsContexts && name.startsWith("package.")) {
			DvmPackages.ACCESS.read();
			DvmPackages.DEFINITION.read();
			DvmLinkTable.restrictionsChanged();
		}
	}

	static void checkFile(int operation, String path) {
		SecurityManager manager = manager();
		if (manager == null)
			return;
		Permission permission = operation == DvmOperation.EXECUTE ? DvmManagerHooks.toExecute(path)
			: new FilePermission(path, DvmOperation.name(operation));
		int method = switch (operation) {
		case DvmOperation.READ -> DvmQuestion.READ;
		case DvmOperation.WRITE -> DvmQuestion.WRITE;
		case DvmOperation.DELETE -> DvmQuestion.DELETE;
		default -> DvmQuestion.EXECUTE;
		};
		new DvmQuestion(manager, method, permission, path, 0).ask(DvmTarget.FILE, operation);
	}

	static void checkLinking(String kind) {
		checkIndirect(new LinkPermission(kind));
	}

	static void checkReadLink(String path) {
		SecurityManager manager = manager();
		if (manager != null)
			new DvmQuestion(manager, new FilePermission(path, "readlink")).ask(DvmTarget.FILE, DvmOperation.READ);
	}

	/** The name is a File or a Path that is about to be made absolute. */
	public static void checkWorkingDirectory(Object name) {
		if (DvmManager.checking == null || DvmFileHooks.nameOf(name).toString().startsWith("/"))
			return;
		SecurityManager manager = direct();
		if (manager != null)
			manager.checkPropertyAccess("user.dir");
	}

	/** The steps of these methods are the JDK's own work. */
	public static void checkPath(String operation, Object path) {
		if (DvmManager.checking != null && DvmPaths.isDefault(path))
			checkFile(DvmOperation.parse(operation), path.toString());
	}

	/** A ZIP file system writes its file as the JDK's own work, when it is closed. */
	public static void archiveChanging(Object fileSystem) {
		if (DvmManager.checking != null)
			checkPath("write", DvmFields.get(fileSystem, "zfpath"));
	}

	public static void checkName(String operation, String path) {
		if (DvmManager.checking != null && path != null)
			checkFile(DvmOperation.parse(operation), path);
	}

	public static void checkDescriptor(String operation, java.io.FileDescriptor descriptor) {
		SecurityManager manager = descriptor == null ? null : direct();
		if (manager != null && operation.equals("read"))
			manager.checkRead(descriptor);
		else if (manager != null)
			manager.checkWrite(descriptor);
	}
}
