// SPDX-License-Identifier: GPL-2.0-or-later
package app;

import java.util.function.Consumer;
import lib.Heirs;

/** Prints the calls whose outcome is wrong, then the number of calls. */
public class Inherits extends Heirs.Worker {
	interface Call {
		void run() throws Exception;
	}

	interface Defaults {
		Object INITIALIZED = new Object();

		static void guarded() { new Heirs.Worker().setDaemon(true); }

		static void unrelated() { new Heirs.Shell().setDaemon(true); }
	}

	static int calls;

	static void expect(boolean guarded, String name, Call call) throws Exception {
		// The second round meets the remembered decision.
		for (int round = 0; round < 2; round++) {
			boolean refused = false;
			try {
				call.run();
			} catch (SecurityException e) {
				refused = true;
			}
			if (refused != guarded)
				System.out.println(name + (refused ? " is refused" : " is not guarded"));
		}
		calls++;
	}

	void viaSuper() { super.setDaemon(true); }

	void viaThis() { setDaemon(true); }

	public static void main(String[] arguments) throws Exception {
		Heirs.Worker worker = new Heirs.Worker();
		Heirs.Cursor cursor = new Heirs.Empty();
		expect(true, "virtual", () -> worker.setDaemon(true));
		expect(true, "static", () -> Heirs.Worker.sleep(1));
		expect(true, "super", () -> new Inherits().viaSuper());
		expect(true, "this", () -> new Inherits().viaThis());
		expect(true, "subinterface", () -> cursor.forEachRemaining(s -> {}));
		expect(true, "default method", () -> new Heirs.Empty().forEachRemaining(s -> {}));
		expect(true, "bound reference", () -> ((Consumer<Boolean>) worker::setDaemon).accept(true));
		expect(true, "unbound reference", () -> ((Consumer<Heirs.Worker>) Heirs.Worker::interrupt).accept(worker));
		expect(true, "in an interface", Defaults::guarded);
		expect(true, "package pattern", () -> new Heirs.Partial().lock());
		expect(false, "final class", () -> Heirs.Shell.exit(1));
		expect(false, "same name", () -> new Heirs.Shell().setDaemon(true));
		expect(false, "same name, reference", () -> ((Consumer<Boolean>) new Heirs.Shell()::setDaemon).accept(true));
		expect(false, "same name, in an interface", Defaults::unrelated);
		expect(false, "overload", () -> worker.setDaemon(1));
		expect(false, "hidden", () -> Heirs.Hider.sleep(1));
		expect(false, "overridden", () -> new Heirs.Hider().interrupt());
		expect(false, "other method", () -> worker.getName());
		expect(false, "missing dependency", () -> new Heirs.Partial().work());
		System.out.println(calls + " calls");
	}
}
