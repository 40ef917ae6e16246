// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.util.Arrays;

/** An immutable set of code. An operation in a context needs the right of every member. */
final class DvmContext {
	static final DvmContext EMPTY = new DvmContext(new DvmCode[0]);

	/** In order of addition, so that a refusal names the code nearest to the operation. */
	final DvmCode[] codes;

	private DvmContext(DvmCode[] codes) {
		this.codes = codes;
	}

	boolean isEmpty() {
		return codes.length == 0;
	}

	boolean contains(DvmCode code) {
		for (DvmCode member : codes)
			if (member == code)
				return true;
		return false;
	}

	DvmContext with(DvmCode code) {
		if (contains(code))
			return this;
		DvmCode[] more = Arrays.copyOf(codes, codes.length + 1);
		more[codes.length] = code;
		return new DvmContext(more);
	}

	/** Returns this context itself if the other, which may be null, adds nothing. */
	DvmContext with(DvmContext other) {
		if (other == null || other == this || other.isEmpty())
			return this;
		if (isEmpty())
			return other;
		DvmContext union = this;
		for (DvmCode code : other.codes)
			union = union.with(code);
		return union;
	}
}
