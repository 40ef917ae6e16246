// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.net.SocketPermission;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.security.AllPermission;
import java.security.CodeSource;
import java.security.Permission;
import java.security.PermissionCollection;
import java.security.Permissions;
import java.security.Policy;
import java.security.Principal;
import java.security.ProtectionDomain;
import java.security.Security;
import java.security.cert.Certificate;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.Properties;
import java.util.PropertyPermission;
import sun.net.www.ParseUtil;
import sun.nio.cs.UTF_8;
import sun.security.util.PolicyUtil;
import sun.security.util.PropertyExpander;

/** The Policy of java.policy files: since JDK 24 for all of them, and on every release for a central one. */
final class DvmJavaPolicy extends Policy {
	private static final long CACHE_FIELD = DvmFields.offset(ProtectionDomain.class, DvmFields.MANAGER);
	/** All code may read these. jvm-broker/security/vocabulary.c has the same list. */
	private static final String[] STANDARD_PROPERTIES = { "file.separator", "line.separator", "path.separator", "os.arch",
		"os.name", "os.version", "java.class.version", "java.vendor", "java.vendor.url", "java.version",
		"java.specification.maintenance.version", "java.specification.name", "java.specification.vendor",
		"java.specification.version", "java.vm.name", "java.vm.vendor", "java.vm.version", "java.vm.specification.name",
		"java.vm.specification.vendor", "java.vm.specification.version" };

	/** Null: the files that the JVM's properties name. */
	private final URL file;
	private final boolean isCentral;
	private final String served;
	/** A central policy's properties are those of the start: code that may set one must not choose a grant by it. */
	private final Properties fixedProperties;
	private volatile Content content;

	private static final class Content {
		final ArrayList<DvmGrant> grants = new ArrayList<>();
		final DvmWeakMap<Granted> byDomain = new DvmWeakMap<>();
		/** A combiner copies the domains for each Subject, in Tomcat for each request. The copies share their source. */
		final DvmWeakMap<ArrayList<DvmGrant>> bySource = new DvmWeakMap<>();
		/** Identifies this object without keeping it, and so the permissions of other loaders' domains, alive. */
		final Object version = new Object();
	}

	private static final class Granted {
		final Object version;
		final Permissions permissions;

		Granted(Object version, Permissions permissions) {
			this.version = version;
			this.permissions = permissions;
		}
	}

	private static final class Inert extends URLStreamHandler {
		@Override
		protected URLConnection openConnection(URL url) throws IOException {
			throw new IOException("the URL is only for comparison");
		}
	}

	private DvmJavaPolicy(URL file, boolean isCentral, String served) {
		this.file = file;
		this.isCentral = isCentral;
		this.served = served;
		fixedProperties = isCentral ? (Properties) System.getProperties().clone() : null;
		refresh();
	}

	static DvmJavaPolicy ofConfiguration() {
		return new DvmJavaPolicy(null, false, null);
	}

	static DvmJavaPolicy ofFile(URL file) {
		return new DvmJavaPolicy(file, false, null);
	}

	static DvmJavaPolicy ofCentral(URL text, String served) {
		return new DvmJavaPolicy(text, true, served);
	}

	private static DvmGrant standardGrant() {
		DvmGrant grant = new DvmGrant();
		grant.source = new CodeSource(null, (Certificate[]) null);
		grant.permissions.add(new SocketPermission("localhost:0", "listen"));
		for (String name : STANDARD_PROPERTIES)
			grant.permissions.add(new PropertyPermission(name, "read"));
		return grant;
	}

	private void read(URL url, boolean isOptional, Content into) {
		try (InputStream input = PolicyUtil.getInputStream(url)) {
			String text = new String(input.readAllBytes(), UTF_8.INSTANCE);
			text = text.startsWith("\ufeff") ? text.substring(1) : text;
			Properties properties = isCentral ? fixedProperties : System.getProperties();
			into.grants.addAll(DvmGrantParser.parse(url, new StringReader(text), served, properties));
		} catch (IOException | ParseException e) {
			if (!isOptional || !(e instanceof FileNotFoundException))
				System.err.println(DvmManager.POLICY_PROPERTY + ": ignoring " + url + ": " + e.getMessage());
		}
	}

	/** Takes a file or a URL, which may name properties. */
	private void read(String name, boolean isOptional, Content into) {
		try {
			File local = new File(PropertyExpander.expand(name));
			boolean isUrl = !local.exists() && name.indexOf(':') > 0;
			read(isUrl ? new URL(PropertyExpander.expand(name, true)) : ParseUtil.fileToEncodedURL(local.getCanonicalFile()),
				isOptional, into);
		} catch (IOException | PropertyExpander.ExpandException e) {
			System.err.println(DvmManager.POLICY_PROPERTY + ": ignoring " + name + ": " + e.getMessage());
		}
	}

	private void readConfiguration(Content into) {
		String named = System.getProperty(DvmManager.POLICY_PROPERTY);
		String allowed = Security.getProperty("policy.allowSystemProperty");
		if (allowed != null && !allowed.equalsIgnoreCase("true"))
			named = null;
		if (named != null && named.startsWith("=")) {
			read(named.substring(1), false, into);
			return;
		}
		if (named != null)
			read(named, false, into);
		into.grants.add(standardGrant());
		if (Security.getProperty("policy.url.1") == null) {
			read("${java.home}/conf/security/java.policy", true, into);
			read("${user.home}/.java.policy", true, into);
		}
		for (int i = 1; (named = Security.getProperty("policy.url." + i)) != null; i++)
			read(named, true, into);
	}

	@Override
	public void refresh() {
		Content fresh = new Content();
		DvmThread thread = DvmThread.current();
		boolean wasTrusted = thread.trusted;
		try {
			thread.trusted = true;
			if (file == null)
				readConfiguration(fresh);
			else
				read(file, false, fresh);
			if (isCentral)
				fresh.grants.add(standardGrant());
		} finally {
			thread.trusted = wasTrusted;
		}
		content = fresh;
	}

	/** A URL's handler may be the application's, and must not run while the gate is trusted. */
	private static URL withoutHandler(URL url) {
		if (url == null || DvmClasses.isSystem(DvmFields.get(url, "handler").getClass()))
			return url;
		try {
			return new URL(url.getProtocol(), url.getHost(), url.getPort(), url.getFile(), new Inert());
		} catch (IOException e) {
			throw new SecurityException("cannot compare a location of the protocol " + url.getProtocol(), e);
		}
	}

	/** Comparing locations reads links and looks up hosts. */
	private static ArrayList<DvmGrant> select(Content from, CodeSource source) {
		ArrayList<DvmGrant> selected = new ArrayList<>();
		DvmThread thread = DvmThread.current();
		boolean wasTrusted = thread.trusted;
		URL location = source.getLocation();
		try {
			thread.trusted = true;
			CodeSource canonical = new CodeSource(DvmGrant.canonical(withoutHandler(location)), (Certificate[]) null);
			for (DvmGrant grant : from.grants)
				if (grant.source.implies(canonical))
					selected.add(grant);
		} finally {
			thread.trusted = wasTrusted;
		}
		return selected;
	}

	private static Permissions evaluate(Content from, CodeSource source, Principal[] principals) {
		Permissions granted = new Permissions();
		if (source == null)
			return granted;
		ArrayList<DvmGrant> selected = from.bySource.get(source);
		if (selected == null)
			from.bySource.put(source, selected = select(from, source));
		for (DvmGrant grant : selected)
			if (grant.admits(source.getCertificates(), principals))
				grant.addTo(granted, principals);
		return granted;
	}

	/** Before JDK 24, the modules outside the boot loader have domains that need grants. */
	private static boolean isJdk(ProtectionDomain domain) {
		URL location = DvmClasses.location(domain);
		ClassLoader loader = domain.getClassLoader();
		if (loader == DvmClasses.PLATFORM)
			return DvmClasses.isInImage(location);
		return loader == DvmClasses.APPLICATION && DvmClasses.isToolModule(location);
	}

	@Override
	public boolean implies(ProtectionDomain domain, Permission permission) {
		Content current = content;
		Granted granted = (Granted) DvmFields.get(domain, CACHE_FIELD);
		if (granted != null && granted.version == current.version)
			return granted.permissions.implies(permission);
		// The gate is at work, perhaps on this very domain. DvmVerdict lets it pass.
		if (DvmThread.current().trusted)
			return false;
		granted = current.byDomain.get(domain);
		if (granted == null) {
			granted = new Granted(current.version, evaluate(current, domain.getCodeSource(), domain.getPrincipals()));
			withOwn(granted.permissions, domain);
			if (isJdk(domain))
				granted.permissions.add(new AllPermission());
			current.byDomain.put(domain, granted);
		}
		DvmFields.set(domain, CACHE_FIELD, granted);
		return granted.permissions.implies(permission);
	}

	@Override
	public PermissionCollection getPermissions(CodeSource source) {
		return evaluate(content, source, new Principal[0]);
	}

	@Override
	public PermissionCollection getPermissions(ProtectionDomain domain) {
		if (domain == null)
			return new Permissions();
		return withOwn(evaluate(content, domain.getCodeSource(), domain.getPrincipals()), domain);
	}

	/** Adds the permissions that the domain has from its loader. */
	static PermissionCollection withOwn(PermissionCollection granted, ProtectionDomain domain) {
		PermissionCollection own = domain.getPermissions();
		Enumeration<Permission> elements = own == null ? null : own.elements();
		while (elements != null && elements.hasMoreElements())
			for (Permission permission : DvmGrant.withOtherPath(elements.nextElement()))
				granted.add(permission);
		return granted;
	}

	@Override
	public String getType() {
		return file == null || isCentral ? null : "JavaPolicy";
	}
}
