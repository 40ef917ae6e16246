// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.security.AccessControlContext;
import java.security.AllPermission;
import java.security.Permission;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.Set;
import javax.security.auth.AuthPermission;
import javax.security.auth.PrivateCredentialPermission;
import javax.security.auth.Subject;
import javax.security.auth.SubjectDomainCombiner;

/** The checks on subjects, loggers, beans and MBeans that JDK 24 removed. */
public final class DvmObjectChecks {
	/** The values of Subject.SecureSet.which. */
	private static final int PRINCIPALS = 1, PUBLIC_CREDENTIALS = 2, PRIVATE_CREDENTIALS = 3;
	/** The constants of GSSCredential. */
	private static final int INITIATE_ONLY = 1, ACCEPT_ONLY = 2;

	private DvmObjectChecks() {}

	/** The body of Subject.getSubject(). */
	public static Subject subjectOf(AccessControlContext context) {
		if (!DvmManager.enabled)
			throw new UnsupportedOperationException("getSubject is not supported");
		DvmChecks.check("javax.security.auth.AuthPermission getSubject");
		if (!DvmManager.keepsContexts)
			return Subject.class.cast(currentSubject());
		Object combiner = DvmAccess.of(java.util.Objects.requireNonNull(context)).combiner;
		return combiner instanceof SubjectDomainCombiner ? ((SubjectDomainCombiner) combiner).getSubject() : null;
	}

	/** Replaces the result of Subject.current(), whose scoped value reaches no new thread or task. */
	public static Subject subjectInherited(Subject bound) {
		if (bound != null)
			return bound;
		if (!DvmManager.keepsContexts)
			return DvmGate.active ? DvmSubjects.current() : null;
		if (!(DvmAccess.current().combiner instanceof SubjectDomainCombiner combiner))
			return null;
		DvmChecks.check("javax.security.auth.AuthPermission getSubject");
		return combiner.getSubject();
	}

	private static Object currentSubject() {
		try {
			return Subject.class.getMethod("current").invoke(null);
		} catch (ReflectiveOperationException e) {
			throw new InternalError(e);
		}
	}

	public static void setChanging(Object set) {
		if (DvmManager.checking == null)
			return;
		DvmChecks.checkIndirect(new AuthPermission(switch (DvmFields.getInt(set, "which")) {
		case PRINCIPALS -> "modifyPrincipals";
		case PUBLIC_CREDENTIALS -> "modifyPublicCredentials";
		default -> "modifyPrivateCredentials";
		}));
	}

	public static void elementRemoving(Object iterator) {
		if (DvmManager.checking != null)
			setChanging(DvmFields.get(iterator, "this$0"));
	}

	private static void checkCredential(Object credential, Subject subject) throws ReflectiveOperationException {
		Constructor<PrivateCredentialPermission> create =
			PrivateCredentialPermission.class.getDeclaredConstructor(String.class, Set.class);
		create.setAccessible(true);
		DvmChecks.checkIndirect(create.newInstance(credential.getClass().getName(), subject.getPrincipals()));
	}

	public static void elementRevealed(Object element, Object iterator) throws ReflectiveOperationException {
		Object set = DvmManager.checking == null ? null : DvmFields.get(iterator, "this$0");
		if (set != null && DvmFields.getInt(set, "which") == PRIVATE_CREDENTIALS)
			checkCredential(element, (Subject) DvmFields.get(set, "subject"));
	}

	/** The set hands out all its elements at once. Its iterator makes the checks. */
	public static void setRevealing(Object set) {
		if (DvmManager.checking == null || DvmFields.getInt(set, "which") != PRIVATE_CREDENTIALS)
			return;
		for (Iterator<?> each = ((Set<?>) set).iterator(); each.hasNext();)
			each.next();
	}

	/** A name without a realm gets the default one. */
	public static void principalCreated(Object principal, String name) throws ReflectiveOperationException {
		if (DvmManager.checking == null || name.indexOf('@') >= 0)
			return;
		String realm = "@" + property(principal, "getRealm");
		try {
			DvmChecks.checkIndirect(DvmChecks.create("javax.security.auth.kerberos.ServicePermission  -", realm));
		} catch (SecurityException naming) {
			throw new SecurityException("cannot read the default Kerberos realm without a ServicePermission for it");
		}
	}

	public static void credentialsRevealed(Set<Object> credentials, Object subject) throws ReflectiveOperationException {
		if (DvmManager.checking != null)
			for (Object credential : credentials)
				checkCredential(credential, (Subject) subject);
	}

	/** A caller that brings its own configuration needs no permission. */
	public static void loginStarting(Object context, String name) {
		if (DvmManager.checking != null && name != null && DvmFields.get(context, "config") == null)
			DvmChecks.checkIndirect(new AuthPermission("createLoginContext." + name));
	}

	/** The principal is not known yet, so the permission must cover all. */
	public static void credentialAcquiring(int usage) {
		if (usage != ACCEPT_ONLY)
			DvmChecks.checkAlways("javax.security.auth.kerberos.ServicePermission * initiate");
		if (usage != INITIATE_ONLY)
			DvmChecks.checkAlways("javax.security.auth.kerberos.ServicePermission * accept");
	}

	private static Object property(Object object, String getter) throws ReflectiveOperationException {
		Method method = object.getClass().getMethod(getter);
		method.setAccessible(true);
		return method.invoke(object);
	}

	/** A Kerberos client is about to forward its ticket-granting ticket to the service. */
	public static void ticketForwarding(Object serviceTicket) throws ReflectiveOperationException {
		SecurityManager manager = DvmChecks.manager();
		if (manager == null)
			return;
		Object server = property(serviceTicket, "getServer"), realm = property(server, "getRealmAsString");
		String names = "\"" + property(server, "getName") + "\" \"krbtgt/" + realm + "@" + realm + "\"";
		manager.checkPermission(DvmChecks.create("javax.security.auth.kerberos.DelegationPermission ", names));
	}

	/** A native library does not show the names that a DelegationPermission needs. */
	public static void nativeTokenBuilding(Object context) throws ReflectiveOperationException {
		SecurityManager manager = DvmChecks.manager();
		if (manager != null && (Boolean) property(context, "getCredDelegState"))
			manager.checkPermission(new AllPermission());
	}

	/** Under a manager, an expression cannot call the functions of a resolver. */
	public static void xpathFactoryCreated(Object factory) {
		if (DvmManager.checking != null)
			DvmFields.setBoolean(factory, "_isNotSecureProcessing", false);
	}

	/** Any code may configure an anonymous logger. */
	public static void loggerChanging(Object logger) {
		if (DvmManager.checking != null && !DvmFields.getBoolean(logger, "anonymous"))
			DvmChecks.check("java.util.logging.LoggingPermission control ");
	}

	/** Logger.getLogger() gives a bundle to a logger that has none, also to one of the JDK. */
	public static void bundleNamed(Object logger, String name, Module caller) {
		if (DvmManager.checking == null || name == null || caller == null || !DvmFields.getBoolean(logger, "isSystemLogger"))
			return;
		ClassLoader loader = caller.getClassLoader();
		boolean hasBundle = DvmFields.get(DvmFields.get(logger, "loggerBundle"), "resourceBundleName") != null;
		if (!hasBundle && loader != null && loader != DvmClasses.PLATFORM)
			DvmChecks.checkAlways("java.util.logging.LoggingPermission control ");
	}

	/** A Statement or an XMLDecoder calls any method, so a creator that no longer takes part needs every permission. */
	public static void statementRunning(Object statement) throws Exception {
		SecurityManager manager = DvmChecks.manager();
		DvmAccess creator = manager == null ? null : DvmAccess.keptIn(statement);
		if (creator != null)
			creator.without(DvmAccess.current()).check(new AllPermission(), manager);
	}

	/** The gate is part of java.base, which does not read java.management. */
	private static Class<?> management(String name) throws ClassNotFoundException {
		return Class.forName("javax.management." + name, false, null);
	}

	static void checkMBean(String type, Object member, Object name, String action)
		throws ReflectiveOperationException {
		DvmChecks.checkIndirect((Permission) management("MBeanPermission")
			.getConstructor(String.class, String.class, management("ObjectName"), String.class)
			.newInstance(type, member, name, action));
	}

	/** Returns null if no such MBean is registered, which the server goes on to report. */
	static String classOf(Object interceptor, Object name) throws ReflectiveOperationException {
		try {
			Object instance = management("MBeanServer").getMethod("getObjectInstance", management("ObjectName"))
				.invoke(interceptor, name);
			return (String) management("ObjectInstance").getMethod("getClassName").invoke(instance);
		} catch (InvocationTargetException absent) {
			return null;
		}
	}

	/** The member is a name or an Attribute. */
	public static void mbeanMember(String action, Object server, Object name, Object member)
		throws ReflectiveOperationException {
		if (DvmManager.checking == null)
			return;
		if (member instanceof java.util.List<?> members) {
			for (Object each : members.toArray())
				mbeanMember(action, server, name, each);
			return;
		}
		if (member != null && !(member instanceof String))
			member = management("Attribute").getMethod("getName").invoke(member);
		checkMBean(classOf(DvmFields.get(server, "mbsInterceptor"), name), member, name, action);
	}

	/** Replaces the argument of getAttributes(), which skips the attributes that the caller may not read. */
	public static String[] attributesReading(String[] attributes, Object server, Object name)
		throws ReflectiveOperationException {
		if (DvmManager.checking == null || attributes == null)
			return attributes;
		mbean("getAttribute", server, name);
		ArrayList<String> readable = new ArrayList<>();
		for (String attribute : attributes) {
			try {
				mbeanMember("getAttribute", server, name, attribute);
				readable.add(attribute);
			} catch (SecurityException refused) {
				continue;
			}
		}
		return readable.toArray(new String[0]);
	}

	public static void mbean(String action, Object server, Object name) throws ReflectiveOperationException {
		mbeanMember(action, server, name, null);
	}

	/** Takes the MBeans that match a pattern, before the caller's query sees them. Removes those that it may not see. */
	public static void mbeansFound(Set<Object> found, String action, Object interceptor)
		throws ReflectiveOperationException {
		if (DvmManager.checking == null)
			return;
		for (Iterator<Object> each = found.iterator(); each.hasNext();) {
			Object name = property(each.next(), "getName");
			try {
				checkMBean(classOf(interceptor, name), null, name, action);
			} catch (SecurityException refused) {
				each.remove();
			}
		}
	}

	/** Replaces the result of getDomains(). */
	public static String[] domainsFound(String[] domains) throws ReflectiveOperationException {
		if (DvmManager.checking == null)
			return domains;
		ArrayList<String> visible = new ArrayList<>();
		for (String domain : domains) {
			Object name = management("ObjectName").getConstructor(String.class).newInstance(domain + ":x=x");
			try {
				checkMBean(null, null, name, "getDomains");
				visible.add(domain);
			} catch (SecurityException refused) {
				continue;
			}
		}
		return visible.toArray(new String[0]);
	}

	public static void mbeanServer(String action) throws ReflectiveOperationException {
		if (DvmManager.checking != null)
			checkMBean(null, null, null, action);
	}

	public static void mbeanClass(String action, String type) throws ReflectiveOperationException {
		if (DvmManager.checking != null)
			checkMBean(type, null, null, action);
	}

	/** The class is the one that the MBeanInfo names, which for a StandardMBean is the class that it wraps. */
	public static void mbeanRegistering(String type, Object name) throws ReflectiveOperationException {
		if (DvmChecks.manager() != null && type != null)
			checkMBean(type, null, name, "registerMBean");
	}

	/** An MBean may choose another name than the one that its registration was checked for. */
	public static void mbeanNamed(Object chosen, Object mbean, Object given) throws ReflectiveOperationException {
		if (DvmChecks.manager() == null || chosen == given)
			return;
		Object info = management("DynamicMBean").getMethod("getMBeanInfo").invoke(mbean);
		checkMBean((String) management("MBeanInfo").getMethod("getClassName").invoke(info), null, chosen, "registerMBean");
	}

	/** An MBean runs on behalf of other code, so its class needs a permission of its own. */
	public static void mbeanAdding(Object mbean) {
		if (DvmChecks.manager() == null)
			return;
		Permission trust = DvmChecks.constant("javax.management.MBeanTrustPermission register");
		DvmAccess own = DvmAccess.ALL.withDomain(DvmClasses.checkedDomain(mbean.getClass()));
		DvmChecks.manager().checkPermission(trust, own.toContext());
	}
}
