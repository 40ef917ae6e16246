// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashMap;

/** A map with weak keys that are compared by identity, so that it calls no application code. */
final class DvmWeakMap<V> {
	private final ReferenceQueue<Object> cleared = new ReferenceQueue<>();
	private final HashMap<Key, V> map = new HashMap<>();

	private static final class Key extends WeakReference<Object> {
		private final int hash;

		Key(Object object, ReferenceQueue<Object> queue) {
			super(object, queue);
			hash = System.identityHashCode(object);
		}

		@Override
		public int hashCode() {
			return hash;
		}

		@Override
		public boolean equals(Object other) {
			Object referent = get();
			return other == this || referent != null && ((Key) other).refersTo(referent);
		}
	}

	synchronized V get(Object key) {
		return map.get(new Key(key, null));
	}

	synchronized void put(Object key, V value) {
		for (Object stale; (stale = cleared.poll()) != null;)
			map.remove(stale);
		map.put(new Key(key, cleared), value);
	}

	synchronized void remove(Object key) {
		map.remove(new Key(key, null));
	}

	synchronized ArrayList<Object> keys() {
		ArrayList<Object> keys = new ArrayList<>();
		for (Key key : map.keySet()) {
			Object referent = key.get();
			if (referent != null)
				keys.add(referent);
		}
		return keys;
	}
}
