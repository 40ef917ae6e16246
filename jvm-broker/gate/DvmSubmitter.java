// SPDX-License-Identifier: GPL-2.0-or-later
package jdk.internal.misc;

import jdk.internal.misc.DvmPolicy.Group;
import jdk.internal.misc.DvmPolicy.Rights;

/**
 * The context of a task's submitter. A stack walk costs many times as much as a small task, and cannot change a decision
 * while all loaded code has the same rights. A task then gets all that code as its context. A later policy or revocation
 * may refuse it for code that had no part in it, so only a thread that submits tasks in bulk skips the walk.
 */
final class DvmSubmitter {
	private static final long WINDOW_NANOS = 100_000_000;
	private static final int WALKS_MAX = 256; // of one thread in one window

	private static volatile Verdict verdict;

	private static final class Verdict {
		final DvmPolicy policy;
		final DvmContext loaded;
		final boolean alike;

		Verdict(DvmPolicy policy, DvmContext loaded) {
			this.policy = policy;
			this.loaded = loaded;
			alike = areAlike(policy, loaded.codes);
		}
	}

	private DvmSubmitter() {}

	static DvmContext capture() {
		long now = System.nanoTime();
		DvmThread thread = DvmThread.current();
		if (thread.walks == 0 || now - thread.windowStart >= WINDOW_NANOS) {
			// A thread that has kept up the rate walks once in each window.
			boolean steady = thread.walks == WALKS_MAX && thread.tasks * WINDOW_NANOS / WALKS_MAX >= now - thread.windowStart;
			thread.walks = steady ? WALKS_MAX - 1 : 0;
			thread.tasks = 0;
			thread.windowStart = now;
		}
		thread.tasks++;
		if (thread.walks == WALKS_MAX) {
			DvmPolicy policy = DvmChannel.policy(now);
			DvmContext loaded = DvmCode.loaded();
			Verdict known = verdict;
			if (known == null || known.policy != policy || known.loaded != loaded)
				verdict = known = new Verdict(policy, loaded);
			if (known.alike)
				return loaded;
		}
		DvmContext context = DvmStack.capture();
		// The tasks that the JDK submits for itself must not get the application's rights.
		thread.walks = context.isEmpty() ? 0 : Math.min(thread.walks + 1, WALKS_MAX);
		return context;
	}

	private static boolean areAlike(DvmPolicy policy, DvmCode[] codes) {
		Group first = policy.domainOf(codes[0]);
		for (DvmCode code : codes) {
			Group domain = policy.domainOf(code);
			if (domain == null || policy.isRevoked(code) || !policy.transfers.isEmpty())
				return false;
			if (domain != first && !policy.treatsAlike(first, domain))
				return false;
		}
		boolean severalDomains = false;
		for (DvmCode code : codes)
			severalDomains |= policy.domainOf(code) != first;
		// Without a rule, code may read its own files and open the classes of its domain. Other code may not.
		for (DvmCode code : codes) {
			if (codes.length > 1 && !mayReadFiles(policy, first, code))
				return false;
			DvmTarget anyClass = new DvmTarget(DvmTarget.CLASS, "?", code.location);
			if (severalDomains && !isAllowed(policy, first, DvmOperation.REFLECT, anyClass))
				return false;
		}
		return true;
	}

	private static boolean mayReadFiles(DvmPolicy policy, Group domain, DvmCode code) {
		if (code.file == null)
			return true;
		if (!isAllowed(policy, domain, DvmOperation.READ, new DvmTarget(DvmTarget.FILE, code.file)))
			return false;
		boolean isDirectory = code.sha256 == null;
		return !isDirectory || isAllowed(policy, domain, DvmOperation.READ, new DvmTarget(DvmTarget.FILE, code.file + "/?"));
	}

	private static boolean isAllowed(DvmPolicy policy, Group domain, int operation, DvmTarget target) {
		Rights rights = policy.rights(domain, policy.typeOf(target));
		return (rights.allowed & operation) != 0;
	}
}
