// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.IOException;
import java.io.Reader;
import java.io.StreamTokenizer;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.security.CodeSource;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.UnresolvedPermission;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.Properties;
import javax.security.auth.x500.X500Principal;
import sun.net.www.ParseUtil;
import sun.security.util.PolicyUtil;
import sun.security.util.PropertyExpander.ExpandException;

/** Reads a java.policy. As in Java, an entry with an undefined property or an unknown alias grants nothing. */
final class DvmGrantParser {
	private static final String X500 = X500Principal.class.getName(), ALIAS = "${{alias:";

	private final URL url;
	private final Properties properties;
	private final StreamTokenizer tokens;
	private final ArrayList<Entry> entries = new ArrayList<>();
	private final String[] keyStoreWords = new String[3]; // its URL, type and provider
	private String passwordUrl;
	private KeyStore keyStore;

	/** A grant as it is written. The key store may be named after it. */
	private static final class Entry {
		String codeBase, signers;
		/** Class, or null for an alias; name. */
		final ArrayList<String[]> principals = new ArrayList<>();
		/** Class, name, actions, signers. */
		final ArrayList<String[]> permissions = new ArrayList<>();
	}

	private DvmGrantParser(URL url, Reader text, Properties properties) {
		this.url = url;
		this.properties = properties;
		tokens = new StreamTokenizer(text);
		tokens.resetSyntax();
		tokens.whitespaceChars(0, ' ');
		for (String range : new String[] { "az", "AZ", "09", "..", "__", "$$", "\u00a0\u00ff" })
			tokens.wordChars(range.charAt(0), range.charAt(1));
		tokens.quoteChar('"');
		tokens.quoteChar('\'');
		tokens.slashSlashComments(true);
		tokens.slashStarComments(true);
	}

	/** A relative code base also counts below 'served', unless that is null. */
	static ArrayList<DvmGrant> parse(URL url, Reader text, String served, Properties properties)
		throws IOException, ParseException {
		DvmGrantParser parser = new DvmGrantParser(url, text, properties);
		parser.readFile();
		parser.openKeyStore();
		ArrayList<DvmGrant> grants = new ArrayList<>();
		for (Entry entry : parser.entries) {
			parser.resolve(entry, null, grants);
			if (served != null && entry.codeBase != null)
				parser.resolve(entry, served, grants);
		}
		return grants;
	}

	private ParseException failure(String expected) {
		return new ParseException("line " + tokens.lineno() + ": expected " + expected, tokens.lineno());
	}

	private boolean take(char mark) throws IOException {
		if (tokens.ttype != mark)
			return false;
		tokens.nextToken();
		return true;
	}

	private boolean take(String keyword) throws IOException {
		if (tokens.ttype != StreamTokenizer.TT_WORD || !tokens.sval.equalsIgnoreCase(keyword))
			return false;
		tokens.nextToken();
		return true;
	}

	private void expect(char mark) throws IOException, ParseException {
		if (!take(mark))
			throw failure("'" + mark + "'");
	}

	private String string() throws IOException, ParseException {
		String value = tokens.sval;
		if (!take('"'))
			throw failure("a quoted string");
		return value;
	}

	private String className() throws IOException, ParseException {
		String value = tokens.sval;
		if (tokens.ttype != StreamTokenizer.TT_WORD && tokens.ttype != '"')
			throw failure("the name of a class");
		tokens.nextToken();
		return value;
	}

	private void readFile() throws IOException, ParseException {
		tokens.nextToken();
		while (tokens.ttype != StreamTokenizer.TT_EOF) {
			if (take("grant")) {
				entries.add(readGrant());
			} else if (keyStoreWords[0] == null && take("keystore")) {
				for (int i = 0; i == 0 || i < keyStoreWords.length && take(','); i++)
					keyStoreWords[i] = string();
			} else if (passwordUrl == null && take("keystorePasswordURL")) {
				passwordUrl = string();
			} else if (tokens.ttype != ';') {
				throw failure("grant or keystore");
			}
			expect(';');
		}
	}

	private Entry readGrant() throws IOException, ParseException {
		Entry entry = new Entry();
		while (!take('{')) {
			if (entry.codeBase == null && take("codeBase"))
				entry.codeBase = string();
			else if (entry.signers == null && take("signedBy"))
				entry.signers = string();
			else if (take("principal"))
				entry.principals.add(readPrincipal());
			else
				throw failure("codeBase, signedBy, principal or '{'");
			take(',');
		}
		while (!take('}')) {
			if (!take("permission"))
				throw failure("permission or '}'");
			entry.permissions.add(readPermission());
			expect(';');
		}
		return entry;
	}

	private String[] readPrincipal() throws IOException, ParseException {
		if (tokens.ttype == '"')
			return new String[] { null, string() };
		if (take('*')) {
			expect('*');
			return new String[] { DvmGrant.ANY, DvmGrant.ANY };
		}
		String type = className();
		if (take('*'))
			return new String[] { type, DvmGrant.ANY };
		// A quoted asterisk is a name, which must not become the wildcard.
		String name = string();
		return new String[] { type, name.equals(DvmGrant.ANY) ? "\"*\"" : name };
	}

	private String[] readPermission() throws IOException, ParseException {
		String[] words = { className(), null, null, null };
		if (tokens.ttype == '"')
			words[1] = string();
		if (!take(','))
			return words;
		if (tokens.ttype == '"') {
			words[2] = string();
			if (!take(','))
				return words;
		}
		if (take("signedBy"))
			words[3] = string();
		return words;
	}

	private void warn(String what, Exception cause) {
		System.err.println(DvmManager.POLICY_PROPERTY + ": " + url + ": ignoring " + what + ": " + cause.getMessage());
	}

	private static boolean isAbsoluteUrl(String text) {
		try {
			return new URI(text).isAbsolute();
		} catch (URISyntaxException e) {
			return false;
		}
	}

	/** Replaces each ${property}, and leaves ${{...}}. The JDK's expander knows only the current properties. */
	private String expand(String text, boolean isUrl) throws ExpandException {
		for (int at, from = 0; text != null && (at = text.indexOf("${", from)) >= 0;) {
			boolean isKept = text.startsWith("${{", at);
			int end = text.indexOf(isKept ? "}}" : "}", at);
			if (end < 0)
				break;
			from = end;
			if (isKept)
				continue;
			String name = text.substring(at + "${".length(), end);
			String value = name.equals("/") ? "/" : properties.getProperty(name);
			if (value == null)
				throw new ExpandException("the property " + name + " is not set");
			if (isUrl && (at > 0 || !isAbsoluteUrl(value)))
				value = ParseUtil.encodePath(value);
			text = text.substring(0, at) + value + text.substring(end + 1);
			from = at + value.length();
		}
		return text;
	}

	private String expand(String text) throws ExpandException {
		return expand(text, false);
	}

	private void openKeyStore() {
		if (keyStoreWords[0] == null)
			return;
		try {
			keyStore = PolicyUtil.getKeyStore(url, expand(keyStoreWords[0], true), keyStoreWords[1],
				keyStoreWords[2], expand(passwordUrl, true), null);
		} catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
			warn("the key store", e);
		}
	}

	private Certificate certificate(String alias) throws GeneralSecurityException {
		Certificate certificate = keyStore == null ? null : keyStore.getCertificate(alias);
		if (certificate == null)
			throw new GeneralSecurityException("the key store has no certificate for " + alias);
		return certificate;
	}

	private Certificate[] certificates(String aliases) throws GeneralSecurityException {
		if (aliases == null)
			return null;
		String[] names = expand(aliases).split(",", -1);
		Certificate[] certificates = new Certificate[names.length];
		for (int i = 0; i < names.length; i++)
			certificates[i] = certificate(names[i].trim());
		return certificates;
	}

	private String subjectOf(String alias) throws GeneralSecurityException {
		return ((X509Certificate) certificate(alias)).getSubjectX500Principal().getName();
	}

	private String expandAliases(String name) throws GeneralSecurityException {
		for (int at, from = 0; name != null && (at = name.indexOf(ALIAS, from)) >= 0 && name.indexOf("}}", at) > 0;) {
			int end = name.indexOf("}}", at);
			String head = name.substring(0, at) + X500 + " \"" + subjectOf(name.substring(at + ALIAS.length(), end)) + "\"";
			name = head + name.substring(end + 2);
			from = head.length();
		}
		return name;
	}

	private void resolve(Entry entry, String base, ArrayList<DvmGrant> grants) {
		DvmGrant grant = new DvmGrant();
		try {
			URL location = entry.codeBase == null ? null : new URL(expand(entry.codeBase, true));
			if (base != null) {
				String file = DvmGrant.fileOf(location);
				if (file == null || file.startsWith("/"))
					return;
				location = new URL("file:" + ParseUtil.encodePath(base + "/" + file));
			}
			grant.source = new CodeSource(DvmGrant.canonical(location), (Certificate[]) null);
			grant.signers = certificates(entry.signers);
			for (String[] principal : entry.principals) {
				String name = expand(principal[1]);
				grant.principals.add(principal[0] == null ? new String[] { X500, subjectOf(name) }
					: new String[] { principal[0], name });
			}
		} catch (ExpandException undefined) {
			return; // policy files rely on this for optional parts
		} catch (MalformedURLException | GeneralSecurityException e) {
			warn("a grant", e);
			return;
		}
		for (String[] words : entry.permissions)
			addPermission(grant, words);
		grants.add(grant);
	}

	private void addPermission(DvmGrant grant, String[] words) {
		try {
			String name = expandAliases(expand(words[1])), actions = expand(words[2]);
			// The JDK's own classes need no signer.
			Certificate[] signers = words[0].startsWith("java.") ? null : certificates(words[3]);
			if (name != null && name.contains(DvmGrant.SELF))
				grant.personal.add(new UnresolvedPermission(words[0], name, actions, signers));
			else
				grant.permissions.addAll(DvmGrant.withOtherPath(DvmGrant.create(words[0], name, actions, signers)));
		} catch (ExpandException undefined) {
			return;
		} catch (ReflectiveOperationException | GeneralSecurityException | ClassCastException e) {
			warn("the permission " + words[0], e);
		}
	}
}
