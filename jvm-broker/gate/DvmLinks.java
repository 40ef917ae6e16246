// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.ArrayList;
import jdk.internal.misc.DvmPolicy.Group;

/**
 * Where the paths of denied types lead now. The gate names a file with its links resolved, so a pattern that passes
 * through a link matches nothing. Only deny rules follow such a link: code that can create one must gain nothing by it.
 */
final class DvmLinks {
	/** A type and one of its matchers with the links resolved, at the same index. */
	final ArrayList<Group> types = new ArrayList<>();
	final ArrayList<DvmMatcher> matchers = new ArrayList<>();
	/** Each pattern that has a link, followed by what it became. */
	private final ArrayList<String> patterns = new ArrayList<>();

	DvmLinks(ArrayList<Group> denied) {
		for (Group type : denied) {
			for (DvmMatcher matcher : type.matchers) {
				// A link in the last component is itself the target of deleting and renaming.
				add(type, matcher, true);
				add(type, matcher, false);
			}
		}
	}

	private void add(Group type, DvmMatcher matcher, boolean follow) {
		int before = patterns.size();
		DvmMatcher resolved = matcher.resolve(this, follow);
		if (patterns.size() == before)
			return;
		types.add(type);
		matchers.add(resolved);
	}

	boolean isSame(DvmLinks other) {
		return patterns.equals(other.patterns);
	}

	/** Resolves the directories before the first wildcard, as pattern_links_resolve() in jvm-broker/security does. */
	String resolve(String pattern, boolean follow) {
		int end = 0;
		while (end < pattern.length() && "*?\\".indexOf(pattern.charAt(end)) < 0)
			end++;
		if (end < pattern.length() || !follow)
			end = pattern.lastIndexOf('/', end);
		if (end <= 0 || pattern.charAt(0) != '/' || pattern.startsWith("/proc/"))
			return pattern;
		String literal = pattern.substring(0, end), path = DvmPaths.target(literal, true).path();
		if (path == null || path.equals(literal))
			return pattern;
		if (path.equals("/") && end < pattern.length())
			path = "";
		String resolved = path.replace("\\", "\\\\").replace("*", "\\*").replace("?", "\\?") + pattern.substring(end);
		patterns.add(pattern);
		patterns.add(resolved);
		return resolved;
	}
}
