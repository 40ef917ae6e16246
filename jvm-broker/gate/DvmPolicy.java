// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;

/** One table from dvm-run. Only its caches change; their entries are immutable, so threads may race to fill them. */
final class DvmPolicy {
	final boolean enforcing, learning;
	/** The text of a java.policy, or null. The table then has no group and no rule. */
	final String javaText;
	/** The file of that text, and whether it comes from a broker. */
	final String javaFile;
	final boolean isCentral;
	final ArrayList<Rule> transfers = new ArrayList<>();
	private final ArrayList<Group> groups = new ArrayList<>();
	private final ArrayList<Rule> rules = new ArrayList<>();
	private final HashSet<String> revoked = new HashSet<>();
	/** The properties that need no rule to be read. */
	private final HashSet<String> standard = new HashSet<>();
	/** A bit for each kind of target that a type can hold. */
	private final int kinds;
	private final List<String[]> lines;
	/** The types that deny rules name. */
	private final ArrayList<Group> denied = new ArrayList<>();
	private final DvmLinks links;

	/** A domain or a type. */
	static final class Group {
		final String name;
		final int index;
		final boolean isDomain;
		final ArrayList<DvmMatcher> matchers = new ArrayList<>();
		private Rights[] rights; // of a domain, by type
		private Common common; // of a type
		/** Set for the objects of the type 'base' to which a path of the type 'linked' leads through a symbolic link. */
		private Group base, linked;
		private HashMap<Group, Group> parts; // by 'linked'

		Group(String name, int index, boolean isDomain) {
			this.name = name;
			this.index = index;
			this.isDomain = isDomain;
		}

		private int kinds() {
			int kinds = 0;
			for (DvmMatcher matcher : matchers)
				kinds |= 1 << matcher.kind;
			return kinds;
		}

		/** The operations that its objects have. */
		private int operations() {
			int operations = 0;
			for (DvmMatcher matcher : matchers)
				operations |= DvmOperation.ofKind(matcher.kind);
			return operations;
		}

		private synchronized Group part(Group linked) {
			if (parts == null)
				parts = new HashMap<>();
			Group part = parts.get(linked);
			if (part == null) {
				part = new Group(name, index, false);
				part.base = this;
				part.linked = linked;
				parts.put(linked, part);
			}
			return part;
		}
	}

	static final class Rule {
		String effect, line;
		HashSet<Group> sources, targets; // null: any
		int operations;
		Group domain; // of a transfer

		boolean hasSource(Group group) {
			return group != null && (sources == null || sources.contains(group));
		}

		boolean hasTarget(Group group) {
			return group != null && (targets == null || targets.contains(group));
		}
	}

	/** Operation masks of one domain on one type. */
	static final class Rights {
		static final Rights NONE = new Rights(0, 0, 0);
		final int allowed, audited, permissive;

		Rights(int allowed, int audited, int permissive) {
			this.allowed = allowed;
			this.audited = audited;
			this.permissive = permissive;
		}
	}

	static final class Membership {
		final DvmPolicy policy;
		final Group group;
		final boolean revoked;

		Membership(DvmPolicy policy, Group group, boolean revoked) {
			this.policy = policy;
			this.group = group;
			this.revoked = revoked;
		}
	}

	private static final class Common {
		final DvmContext code;
		final int operations;

		Common(DvmContext code, int operations) {
			this.code = code;
			this.operations = operations;
		}
	}

	DvmPolicy(List<String[]> lines) {
		Group group = null;
		DvmMatcher matcher = null;
		String[] java = null;
		StringBuilder text = new StringBuilder();
		enforcing = lines.get(0)[1].equals("enforce");
		learning = lines.get(0)[1].equals("learn");
		for (int i = 1; i < lines.size(); i++) {
			String[] fields = lines.get(i);
			switch (fields[0]) {
			case "domain", "type" -> groups.add(group = new Group(fields[1], groups.size(), fields[0].equals("domain")));
			case "match" -> group.matchers.add(matcher = new DvmMatcher(fields[1]));
			case "test" -> matcher.addTest(fields);
			case "rule" -> addRule(fields);
			case "standard" -> standard.add(fields[1]);
			case "revoked" -> revoked.add(fields[1]);
			case "java" -> java = fields;
			case "text" -> text.append(String.join("\t", Arrays.copyOfRange(fields, 1, fields.length))).append('\n');
			default -> throw new IllegalArgumentException("unknown line in the policy table: " + fields[0]);
			}
		}
		javaText = java == null ? null : text.toString();
		javaFile = java == null ? null : java[2];
		isCentral = java != null && java[1].equals("central");
		int held = 0;
		for (Group type : groups)
			held |= type.kinds();
		kinds = held;
		this.lines = lines;
		links = new DvmLinks(denied);
	}

	/** Returns this policy, or one with empty caches if a link in the path of a denied type has changed. */
	DvmPolicy refresh() {
		return denied.isEmpty() || links.isSame(new DvmLinks(denied)) ? this : new DvmPolicy(lines);
	}

	private HashSet<Group> parseGroups(String field) {
		if (field.equals("*"))
			return null;
		HashSet<Group> set = new HashSet<>();
		for (String index : field.split(","))
			set.add(groups.get(Integer.parseInt(index)));
		return set;
	}

	private void addRule(String[] fields) {
		Rule rule = new Rule();
		rule.effect = fields[1];
		rule.line = fields[2];
		rule.sources = parseGroups(fields[3]);
		rule.targets = parseGroups(fields[4]);
		if (rule.effect.equals("transfer")) {
			rule.domain = groups.get(Integer.parseInt(fields[5]));
			transfers.add(rule);
			return;
		}
		for (int i = 5; i < fields.length; i++)
			rule.operations |= DvmOperation.parse(fields[i]);
		rules.add(rule);
		if (!rule.effect.equals("deny") || rule.targets == null)
			return;
		for (Group type : groups)
			if (rule.targets.contains(type) && !denied.contains(type))
				denied.add(type);
	}

	private Group firstMatch(DvmTarget target) {
		for (int i = 0; i < groups.size(); i++) {
			Group group = groups.get(i);
			for (int j = 0; j < group.matchers.size(); j++)
				if (group.matchers.get(j).matches(target))
					return followLinks(group, target);
		}
		return null;
	}

	/** Adds the denials of the earlier types that would hold the object if their paths had no links. */
	private Group followLinks(Group type, DvmTarget target) {
		for (int i = 0; i < links.types.size(); i++)
			if (links.types.get(i).index < type.index && links.matchers.get(i).matches(target))
				type = type.part(links.types.get(i));
		return type;
	}

	private Membership membership(DvmTarget target) {
		Membership cached = target.membership;
		if (cached == null || cached.policy != this)
			target.membership = cached = new Membership(this, firstMatch(target), hasRevokedDigest(target));
		return cached;
	}

	private boolean hasRevokedDigest(DvmTarget target) {
		for (String digest : target.digests)
			if (revoked.contains(digest))
				return true;
		return false;
	}

	/** For the kinds of DvmSettingHooks. */
	boolean checks(int kind) {
		return (kinds & 1 << kind) != 0;
	}

	boolean isStandard(DvmTarget property) {
		return standard.contains(property.values[0]);
	}

	/** A target with this name for each type that can hold one of the kind. */
	ArrayList<DvmTarget> members(int kind, String name) {
		ArrayList<DvmTarget> members = new ArrayList<>();
		for (Group type : groups) {
			if ((type.kinds() & 1 << kind) == 0)
				continue;
			DvmTarget member = new DvmTarget(kind, name);
			member.membership = new Membership(this, type, false);
			members.add(member);
		}
		return members;
	}

	/** Returns null if the target has no type. */
	Group typeOf(DvmTarget target) {
		return membership(target).group;
	}

	/** Returns null if the code has no domain. */
	Group domainOf(DvmCode code) {
		if (code.permissions != null)
			return null;
		Group group = membership(code.target).group;
		return group != null && group.isDomain ? group : null;
	}

	boolean hasRevocations() {
		return !revoked.isEmpty();
	}

	boolean isRevoked(DvmCode code) {
		return membership(code.target).revoked;
	}

	Rights rights(Group domain, Group type) {
		if (domain == null || type == null)
			return Rights.NONE;
		if (type.base != null) {
			Rights base = rights(domain, type.base);
			return new Rights(base.allowed & ~mask("deny", domain, type.linked), base.audited, base.permissive);
		}
		Rights[] row = domain.rights;
		if (row == null)
			domain.rights = row = new Rights[groups.size()];
		Rights rights = row[type.index];
		if (rights == null)
			row[type.index] = rights = new Rights(mask("allow", domain, type) & ~mask("deny", domain, type),
				mask("audit", domain, type), mask("permissive", domain, type));
		return rights;
	}

	private int mask(String effect, Group domain, Group type) {
		int operations = 0;
		for (Rule rule : rules)
			if (rule.effect.equals(effect) && rule.hasSource(domain) && rule.hasTarget(type))
				operations |= rule.operations;
		return operations;
	}

	/** Whether the first domain has every right of the second. Either may be null. */
	boolean dominates(Group one, Group other) {
		for (int i = 0; one != other && i < groups.size(); i++)
			if ((rights(other, groups.get(i)).allowed & ~rights(one, groups.get(i)).allowed & groups.get(i).operations()) != 0)
				return false;
		return true;
	}

	/** Returns the line of a deny rule for the operation, or null. */
	String denyingLine(Group domain, Group type, int operation) {
		if (type != null && type.base != null) {
			String line = denyingLine(domain, type.linked, operation);
			return line != null ? line : denyingLine(domain, type.base, operation);
		}
		for (Rule rule : rules)
			if (rule.effect.equals("deny") && rule.hasSource(domain) && rule.hasTarget(type)
				&& (rule.operations & operation) != 0)
				return rule.line;
		return null;
	}

	/** The operations on the type that all code loaded so far may perform without a record. */
	int commonOperations(Group type) {
		if (type == null)
			return 0;
		DvmContext loaded = DvmCode.loaded();
		Common common = type.common;
		if (common == null || common.code != loaded) {
			int operations = DvmOperation.ALL;
			for (DvmCode code : loaded.codes) {
				Rights rights = isRevoked(code) ? Rights.NONE : rights(domainOf(code), type);
				operations &= rights.allowed & ~rights.audited;
			}
			type.common = common = new Common(loaded, operations);
		}
		return common.operations;
	}

	/** Whether the domain may connect to some port of the host, which implies the right to look it up. */
	boolean mayReach(Group domain, DvmTarget socket) {
		for (Group type : groups) {
			boolean everyPort = false;
			for (DvmMatcher matcher : type.matchers) {
				if (!matcher.matchesHost(socket))
					continue;
				if ((rights(domain, type).allowed & DvmOperation.CONNECT) != 0)
					return true;
				everyPort |= matcher.matches(socket);
			}
			if (everyPort)
				break;
		}
		return false;
	}
}
