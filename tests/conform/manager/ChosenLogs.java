// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.net.*;
import java.util.logging.*;

/** The novice changes the logging configuration, and the host opens the logs. A case's name ends with its result. */
public class ChosenLogs {
	static final String FILE = "java.util.logging.FileHandler", SOCKET = "java.util.logging.SocketHandler";

	interface Step { void run() throws Exception; }

	static InputStream stream(String text) {
		return new ByteArrayInputStream(text.getBytes());
	}

	static String logTo(String pattern) {
		return "handlers=" + FILE + "\n" + FILE + ".pattern=" + pattern;
	}

	static void read(String text) throws IOException {
		LogManager.getLogManager().readConfiguration(stream(text));
	}

	static void update(String text) throws IOException {
		LogManager.getLogManager().updateConfiguration(stream(text), key -> (old, given) -> given == null ? old : given);
	}

	static void asNovice(Step step) throws Exception {
		Novice.call(() -> {
			step.run();
			return null;
		});
	}

	static void show(String name, Step ofNovice, Step ofHost) throws Exception {
		asNovice(ofNovice);
		Handover.show(name, () -> {
			ofHost.run();
			return Logger.getLogger("").getHandlers().length;
		});
		LogManager.getLogManager().readConfiguration();
	}

	public static void main(String[] arguments) throws Exception {
		Step nothing = () -> {};
		if (arguments.length > 0) {
			show("a manager: done 0", () -> System.setProperty("java.util.logging.manager", arguments[0]), nothing);
			return;
		}
		LogManager manager = Novice.call(LogManager::getLogManager);
		show("a level: done 1", () -> update("shop.level=FINE"), nothing);
		show("a reload: done 1", manager::readConfiguration, nothing);
		show("its own log: done 1", () -> read(logTo("spool/log")), nothing);
		show("a stream: done 0", () -> read(logTo("chosenA")), nothing);
		show("an update: done 0", () -> update(logTo("chosenB ")), () -> update("shop.level=FINE"));
		show("a mapper: done 0",
			() -> manager.updateConfiguration(key -> (old, given) -> key.endsWith("pattern") ? "chosenC" : old), nothing);
		show("more files: done 0", () -> update(FILE + ".count=3"), nothing);
		show("the default pattern: done 0", () -> read("handlers=" + FILE), nothing);
		show("the host's handler: refused", () -> read(logTo("chosenD")), FileHandler::new);
		show("the host's pattern: done 0", () -> read(FILE + ".pattern=chosenE"), () -> new FileHandler("own"));
		show("the host's stream: done 1", () -> read(logTo("chosenF")), () -> read(logTo("later")));
		InetAddress loopback = InetAddress.getByName("127.0.0.1");
		try (ServerSocket first = new ServerSocket(0, 9, loopback); ServerSocket second = new ServerSocket(0, 9, loopback)) {
			String remote = "handlers=" + SOCKET + "\n" + SOCKET + ".host=127.0.0.1\n" + SOCKET + ".port=";
			show("the host's server: done 1", nothing, () -> read(remote + first.getLocalPort()));
			show("a server: done 0", () -> read(remote + second.getLocalPort()), nothing);
		}
		new File("private").mkdir();
		show("a home: refused", () -> System.setProperty("user.home", "private"), () -> new FileHandler("%h/chosenG"));
		show("a format: done 1", () -> System.setProperty("java.util.logging.SimpleFormatter.format", "%1$tm/%1$td %5$s%n"),
			() -> update(FILE + ".formatter=java.util.logging.SimpleFormatter"));
		show("a file: refused", () -> System.setProperty(Choices.LOGGING, "spool/logging"), () -> {
			manager.readConfiguration();
			new FileHandler();
		});
	}
}

class NoviceLogs {
	public static class Manager extends LogManager {
		@Override
		public String getProperty(String name) {
			return name.endsWith(".pattern") ? "chosen" : super.getProperty(name);
		}
	}
}
