// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.ref.WeakReference;
import java.security.AllPermission;
import java.security.ProtectionDomain;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The links of each protection domain to other classes. As on JDK 17, a link to a restricted package is checked until it
 * has passed once. The lock of this class guards the table, and is never held while a manager runs.
 */
public final class DvmLinkTable {
	private static final int FIRST_SWEEP = 64;

	private static final class State {
		static final DvmWeakMap<Links> byDomain = new DvmWeakMap<>();
		static final ArrayDeque<Integer> freeIndexes = new ArrayDeque<>();
		static ArrayList<Links> all = new ArrayList<>();
		static int count, nextSweep = FIRST_SWEEP;
		static volatile Link[] byIndex = new Link[16];
	}

	private static final class Links {
		/** A class that holds an index keeps its domain alive. */
		final WeakReference<ProtectionDomain> domain;
		/** By the name of a class, or by that of a package and a dot. */
		final HashMap<String, Link> checked = new HashMap<>();
		/** By package: the first class that was defined with a link to it, and without a check. */
		final HashMap<String, Unchecked> unchecked = new HashMap<>();

		Links(ProtectionDomain domain) {
			this.domain = new WeakReference<>(domain);
		}
	}

	private static final class Link {
		final Links owner;
		final String packageName;
		final int index;
		boolean passed;

		Link(Links owner, String packageName, int index) {
			this.owner = owner;
			this.packageName = packageName;
			this.index = index;
		}
	}

	private static final class Unchecked {
		final Links owner;
		final String packageName, className;
		final boolean isCached;

		Unchecked(Links owner, String packageName, String className, boolean isCached) {
			this.owner = owner;
			this.packageName = packageName;
			this.className = className;
			this.isCached = isCached;
		}
	}

	private DvmLinkTable() {}

	/** The body of System.dvm$link(). An archive may hold a class with an index from another run. */
	public static void link(int index) {
		Link[] links = State.byIndex;
		Link link = index >= 0 && index < links.length ? links[index] : null;
		if (link != null && !link.passed)
			check(link);
	}

	private static void check(Link link) {
		ProtectionDomain domain = link.owner.domain.get();
		if (DvmManager.checking == null || domain != null && DvmPackageChecks.checkDomain(domain, link.packageName))
			link.passed = true;
	}

	/** Frees the indexes of the domains whose classes are gone. */
	private static void sweep() {
		ArrayList<Links> alive = new ArrayList<>();
		for (Links links : State.all) {
			if (!links.domain.refersTo(null)) {
				alive.add(links);
				continue;
			}
			for (Link link : links.checked.values()) {
				State.byIndex[link.index] = null;
				State.freeIndexes.add(link.index);
			}
		}
		State.all = alive;
		State.nextSweep = FIRST_SWEEP + 2 * alive.size();
	}

	private static Links linksOf(ProtectionDomain domain) {
		Links links = State.byDomain.get(domain);
		if (links != null)
			return links;
		if (State.all.size() >= State.nextSweep)
			sweep();
		links = new Links(domain);
		State.byDomain.put(domain, links);
		State.all.add(links);
		return links;
	}

	private static synchronized Link linkOf(ProtectionDomain domain, String target) {
		Links links = linksOf(domain);
		Link link = links.checked.get(target);
		if (link != null)
			return link;
		int index = State.freeIndexes.isEmpty() ? State.count++ : State.freeIndexes.remove();
		Link[] byIndex = index < State.byIndex.length ? State.byIndex : Arrays.copyOf(State.byIndex, 2 * index);
		link = byIndex[index] = new Link(links, DvmPackageChecks.packageOf(target), index);
		State.byIndex = byIndex;
		links.checked.put(target, link);
		return link;
	}

	private static void record(Links links, String target, String className, boolean isCached) {
		String name = DvmPackageChecks.packageOf(target);
		if (!links.unchecked.containsKey(name))
			links.unchecked.put(name, new Unchecked(links, name, className, isCached));
	}

	/** Returns the targets that need a check, and records the packages of the others. */
	private static synchronized ArrayList<String> select(ProtectionDomain domain, String className, Set<String> targets) {
		Links links = linksOf(domain);
		ArrayList<String> selected = new ArrayList<>();
		for (String target : targets) {
			if (DvmPackageChecks.concerns(DvmPackageChecks.packageOf(target)))
				selected.add(target);
			else
				record(links, target, className, false);
		}
		return selected;
	}

	private static boolean hasAllPermission(ProtectionDomain domain) {
		return DvmAccess.ALL.withDomain(domain).allows(new AllPermission());
	}

	/** An application's manager or Policy is not asked in advance: it could need the class that is being defined. */
	static boolean isTrusted(ProtectionDomain domain) {
		SecurityManager manager = DvmChecks.manager();
		return manager != null && DvmManager.isPlain(manager) && !DvmThread.current().decides && hasAllPermission(domain);
	}

	/** Takes the classes that a new class links to. Returns the argument of link() for each that needs a check. */
	static Map<String, Integer> classDefining(ProtectionDomain domain, String className, Set<String> targets) {
		ArrayList<String> selected = select(domain, className, targets);
		// A server restricts its own packages. One check for each of them leaves most of its classes unchanged.
		boolean byPackage = !selected.isEmpty() && isTrusted(domain);
		Map<String, Integer> indexes = new HashMap<>();
		for (String target : selected) {
			Link link = linkOf(domain, byPackage ? DvmPackageChecks.packageOf(target).concat(".") : target);
			if (!link.passed)
				indexes.put(target, link.index);
		}
		return indexes;
	}

	/** The class was defined without checks: it comes from an AOT cache, or from before the gate kept contexts. */
	static synchronized void classDefined(ProtectionDomain domain, String className, Set<String> targets, boolean isCached) {
		Links links = linksOf(domain);
		for (String target : targets)
			record(links, target, className, isCached);
	}

	/** The JVM has linked a class of the domain to the target, and no instruction took part. */
	static void linked(ProtectionDomain domain, String target) {
		link(linkOf(domain, target).index);
	}

	private static synchronized ArrayList<Unchecked> findRestricted() {
		ArrayList<Unchecked> found = new ArrayList<>();
		for (Links links : State.all)
			for (Unchecked link : links.unchecked.values())
				if (DvmPackageChecks.concerns(link.packageName))
					found.add(link);
		return found;
	}

	private static synchronized void forget(Unchecked link) {
		link.owner.unchecked.remove(link.packageName);
	}

	private static SecurityException explain(Unchecked link, SecurityException refused) {
		String origin = link.isCached ? " from the AOT cache" : ", which is already loaded,";
		String remedy = link.isCached ? "start without the cache" : "restrict the package before the class is loaded";
		return new SecurityException(link.className + origin + " links to a restricted package, " + link.packageName
			+ ", and cannot be kept from it: " + refused.getMessage() + "; grant the permission, or " + remedy, refused);
	}

	/**
	 * The manager or package.access has changed. A class that is already defined cannot get checks, so its links to the
	 * newly restricted packages are checked now, and the author of the change gets the refusal.
	 */
	static void restrictionsChanged() {
		if (DvmChecks.manager() == null)
			return;
		for (Unchecked link : findRestricted()) {
			ProtectionDomain domain = link.owner.domain.get();
			if (domain == null || !DvmPackageChecks.overrulesPolicy(domain) && hasAllPermission(domain))
				continue;
			try {
				if (DvmPackageChecks.checkDomain(domain, link.packageName))
					forget(link);
			} catch (SecurityException refused) {
				throw explain(link, refused);
			}
		}
	}
}
