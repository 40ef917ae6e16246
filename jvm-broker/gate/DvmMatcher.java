// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.ArrayList;

/** One alternative of a domain or type. It matches as tools/lib/policy/match.c does. */
final class DvmMatcher {
	final int kind;
	private final ArrayList<Test> tests = new ArrayList<>();

	/** A pattern, or with pattern null a range. */
	private static final class Value {
		final String pattern;
		final long least, most;
		/** Keeps "10.*" from matching the name 10.example.org. */
		final boolean addressOnly;

		Value(String field) {
			int comma = field.indexOf(',');
			pattern = field.charAt(0) == 'p' ? field.substring(1) : null;
			least = pattern == null ? Long.parseLong(field.substring(1, comma)) : 0;
			most = pattern == null ? Long.parseLong(field.substring(comma + 1)) : 0;
			addressOnly = pattern == null || pattern.indexOf(':') >= 0 || isNumeric(pattern);
		}

		private static boolean isNumeric(String pattern) {
			for (int i = 0; i < pattern.length(); i++)
				if ("0123456789.*?".indexOf(pattern.charAt(i)) < 0)
					return false;
			return !pattern.equals("*");
		}

		boolean matches(String text) {
			if (text == null)
				return false;
			if (pattern != null)
				return glob(pattern, text);
			if (text.isEmpty() || text.length() > 18)
				return false;
			for (int i = 0; i < text.length(); i++)
				if (text.charAt(i) < '0' || text.charAt(i) > '9')
					return false;
			long number = Long.parseLong(text);
			return number >= least && number <= most;
		}
	}

	private static final class Test {
		int attribute;
		boolean differs;
		Value[] values;

		boolean passes(DvmTarget target) {
			String name = attribute == DvmTarget.HOST ? target.hostName : null;
			for (Value value : values)
				if (value.matches(target.values[attribute]) || !value.addressOnly && value.matches(name))
					return !differs;
			for (int i = 0; attribute == DvmTarget.SHA256 && i < target.digests.length; i++)
				for (Value value : values)
					if (value.matches(target.digests[i]))
						return !differs;
			return differs;
		}
	}

	DvmMatcher(String kindName) {
		kind = DvmTarget.indexOf(DvmTarget.KINDS, kindName);
	}

	private DvmMatcher(int kind) {
		this.kind = kind;
	}

	/** A copy in which the paths have their symbolic links resolved. */
	DvmMatcher resolve(DvmLinks links, boolean follow) {
		DvmMatcher copy = new DvmMatcher(kind);
		for (Test test : tests) {
			Test resolved = new Test();
			resolved.attribute = test.attribute;
			resolved.differs = test.differs;
			resolved.values = test.values.clone();
			boolean isPath = DvmTarget.ATTRIBUTES[kind][test.attribute].equals("path");
			for (int i = 0; isPath && i < test.values.length; i++)
				if (test.values[i].pattern != null)
					resolved.values[i] = new Value("p" + links.resolve(test.values[i].pattern, follow));
			copy.tests.add(resolved);
		}
		return copy;
	}

	/** Takes the fields of a table line: test, attribute, operator, values. */
	void addTest(String[] fields) {
		Test test = new Test();
		test.attribute = DvmTarget.indexOf(DvmTarget.ATTRIBUTES[kind], fields[1]);
		test.differs = fields[2].equals("!=");
		test.values = new Value[fields.length - 3];
		for (int i = 0; i < test.values.length; i++)
			test.values[i] = new Value(fields[i + 3]);
		tests.add(test);
	}

	boolean matches(DvmTarget target) {
		if (target.kind != kind)
			return false;
		for (int i = 0; i < tests.size(); i++)
			if (!tests.get(i).passes(target))
				return false;
		return true;
	}

	/** Whether the socket's host matches with some port. */
	boolean matchesHost(DvmTarget socket) {
		if (kind != DvmTarget.SOCKET)
			return false;
		for (Test test : tests)
			if (!DvmTarget.ATTRIBUTES[kind][test.attribute].equals("port") && !test.passes(socket))
				return false;
		return true;
	}

	/** Only the last '*' is retried, so the time is bounded by the product of the lengths. */
	static boolean glob(String pattern, String text) {
		int at = 0, star = -1, retry = 0, end = pattern.length();
		for (int i = 0; i < text.length();) {
			if (at < end) {
				char c = pattern.charAt(at);
				if (c == '*') {
					star = ++at;
					retry = i;
					if (at == end)
						return true;
					continue;
				}
				int escape = c == '\\' && at + 1 < end ? 1 : 0;
				if (c == '?' || pattern.charAt(at + escape) == text.charAt(i)) {
					at += 1 + escape;
					i++;
					continue;
				}
			}
			if (star < 0)
				return false;
			at = star;
			i = ++retry;
		}
		while (at < end && pattern.charAt(at) == '*')
			at++;
		return at == end;
	}
}
