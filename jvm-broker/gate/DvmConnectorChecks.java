// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.invoke.MethodHandle;
import java.security.CodeSource;
import java.security.Principal;
import java.security.PrivilegedActionException;
import java.security.PrivilegedExceptionAction;
import java.security.ProtectionDomain;
import java.security.cert.Certificate;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import javax.security.auth.Subject;
import javax.security.auth.SubjectDomainCombiner;

/** The checks on the authenticated users of a JMX connector that JDK 24 removed. */
public final class DvmConnectorChecks {
	/** A request may run only the JDK's code, so the user gets a domain that only grants to its principals reach. */
	private static final class Combiner extends SubjectDomainCombiner {
		private static final ProtectionDomain USER = new ProtectionDomain(new CodeSource(null, (Certificate[]) null), null,
			null, null);

		Combiner(Subject user) {
			super(user);
		}

		@Override
		public ProtectionDomain[] combine(ProtectionDomain[] stack, ProtectionDomain[] assigned) {
			ProtectionDomain[] domains = stack == null ? new ProtectionDomain[1] : Arrays.copyOf(stack, stack.length + 1);
			domains[domains.length - 1] = USER;
			return super.combine(domains, assigned);
		}
	}

	private DvmConnectorChecks() {}

	/** The code that started the connector needs the user's permissions too, unless it may delegate to the user. */
	private static DvmAccess contextOf(Subject user) {
		if (user == null || !DvmManager.keepsContexts)
			return null;
		DvmAccess server = DvmAccess.current();
		for (Principal principal : user.getPrincipals().toArray(new Principal[0])) {
			String name = principal.getClass().getName() + "." + principal.getName();
			if (!server.allows(DvmChecks.create("javax.management.remote.SubjectDelegationPermission ", name)))
				return server.withCombiner(new Combiner(user));
		}
		return DvmAccess.ALL.withCombiner(new Combiner(user));
	}

	/** Replaces the call of Subject.callAs() around a request. This class must compile on JDK 17, which lacks that. */
	public static Object callAs(Subject user, Callable<Object> request) {
		DvmAccess context = contextOf(user);
		try {
			return Subject.doAs(user, new PrivilegedExceptionAction<Object>() {
				@Override
				public Object run() throws Exception {
					return context == null ? request.call() : context.call(request);
				}
			});
		} catch (PrivilegedActionException e) {
			throw new CompletionException(e.getCause());
		} catch (RuntimeException e) {
			throw new CompletionException(e);
		}
	}

	/** Wraps the deserialization of a request's arguments. */
	public static Object unwrapping(MethodHandle method, Object[] arguments) throws Throwable {
		return DvmKept.call(contextOf((Subject) DvmFields.get(arguments[0], "subject")), method, arguments);
	}

	/** A connector buffers the notifications of all MBeans, so its clients add no listener to the server. */
	public static void listening(String action, Object forwarder, Object name) throws Exception {
		if (DvmManager.checking == null)
			return;
		String type = DvmAccess.ALL.call(new Callable<String>() {
			@Override
			public String call() throws ReflectiveOperationException {
				return DvmObjectChecks.classOf(DvmFields.get(forwarder, "mbeanServer"), name);
			}
		});
		DvmObjectChecks.checkMBean(type, null, name, action);
	}

	/** Replaces the decision to forward a notification, for jmx.remote.x.check.notification.emission. */
	public static boolean emitting(boolean allowed, Object forwarder, Object name) throws Exception {
		try {
			if (allowed && DvmFields.getBoolean(forwarder, "checkNotificationEmission"))
				listening("addNotificationListener", forwarder, name);
			return allowed;
		} catch (SecurityException refused) {
			return false;
		}
	}
}
