// SPDX-License-Identifier: GPL-2.0-or-later
import java.util.concurrent.*;

/** A plugin of Host that reads only through the shared library. */
public class Guest {
	public static String read(String way, String file) throws Exception {
		return switch (way) {
		case "pool" -> Host.POOL.submit(Host.reader(file)).get();
		case "fork" -> ForkJoinPool.commonPool().submit(Host.reader(file)).get();
		case "service" -> Host.service(file);
		default -> Host.reader(file).call();
		};
	}
}
