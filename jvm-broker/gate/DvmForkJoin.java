// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package java.util.concurrent;

/** Gives the gate access to a protected method, and gives it to no application. */
final class DvmForkJoin extends jdk.internal.misc.DvmPoolHooks {
	@Override
	protected boolean exec(ForkJoinTask<?> task) {
		return task.exec();
	}
}
