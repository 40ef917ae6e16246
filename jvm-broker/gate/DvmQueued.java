// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.ref.WeakReference;

/**
 * The contexts of queued tasks that have no field for one. Wrapping them would break remove() and priority queues.
 * Unlike DvmWeakMap, it allocates one object for a task, and submitters and workers rarely wait for each other.
 */
final class DvmQueued {
	private static final int STRIPE_BITS = 5, BUCKETS_LEAST = 16;
	private static final DvmQueued[] STRIPES = new DvmQueued[1 << STRIPE_BITS];

	static {
		for (int i = 0; i < STRIPES.length; i++)
			STRIPES[i] = new DvmQueued();
	}

	private Entry[] buckets = new Entry[BUCKETS_LEAST];
	private int size;

	/** One Runnable may be queued several times; until all have started, it has the contexts of all. */
	private static final class Entry extends WeakReference<Object> {
		final int hash;
		DvmContext context;
		int count = 1;
		Entry next;

		Entry(Object task, int hash, DvmContext context, Entry next) {
			super(task);
			this.hash = hash;
			this.context = context;
			this.next = next;
		}
	}

	private DvmQueued() {}

	static void add(Object task, DvmContext context) {
		int hash = System.identityHashCode(task);
		STRIPES[hash & STRIPES.length - 1].add(task, hash >>> STRIPE_BITS, context);
	}

	/** Returns the context of a task that starts, or null if it was not submitted. */
	static DvmContext take(Object task, boolean repeats) {
		int hash = System.identityHashCode(task);
		return STRIPES[hash & STRIPES.length - 1].take(task, hash >>> STRIPE_BITS, repeats);
	}

	private synchronized void add(Object task, int hash, DvmContext context) {
		if (size >= buckets.length)
			rebuild();
		int bucket = hash & buckets.length - 1;
		for (Entry entry = buckets[bucket]; entry != null; entry = entry.next) {
			if (entry.hash == hash && entry.refersTo(task)) {
				entry.context = context.with(entry.context);
				entry.count++;
				return;
			}
		}
		buckets[bucket] = new Entry(task, hash, context, buckets[bucket]);
		size++;
	}

	private synchronized DvmContext take(Object task, int hash, boolean repeats) {
		int bucket = hash & buckets.length - 1;
		for (Entry entry = buckets[bucket], previous = null; entry != null; previous = entry, entry = entry.next) {
			if (entry.hash != hash || !entry.refersTo(task))
				continue;
			if (repeats || --entry.count > 0)
				return entry.context;
			if (previous == null)
				buckets[bucket] = entry.next;
			else
				previous.next = entry.next;
			size--;
			return entry.context;
		}
		return null;
	}

	/** Drops the tasks that were collected without having run, and makes room for as many again as remain. */
	private void rebuild() {
		for (int i = 0; i < buckets.length; i++) {
			for (Entry entry = buckets[i], previous = null; entry != null; entry = entry.next) {
				if (!entry.refersTo(null)) {
					previous = entry;
					continue;
				}
				if (previous == null)
					buckets[i] = entry.next;
				else
					previous.next = entry.next;
				size--;
			}
		}
		if (size < buckets.length / 2)
			return;
		// No call from here on: a stack overflow halfway would lose contexts.
		Entry[] larger = new Entry[2 * buckets.length];
		for (Entry entry : buckets) {
			while (entry != null) {
				Entry next = entry.next;
				entry.next = larger[entry.hash & larger.length - 1];
				larger[entry.hash & larger.length - 1] = entry;
				entry = next;
			}
		}
		buckets = larger;
	}
}
