// SPDX-License-Identifier: GPL-2.0-or-later
import java.net.URLConnection;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.logging.LogManager;
import javax.net.ssl.*;

/** Usage: Choices CHOOSER USER PROPERTY... The chooser names files in the properties, and the user has them read. */
public class Choices {
	static void choose(String chooser, String name, String value) throws Exception {
		switch (chooser) {
		case "host" -> System.setProperty(name, value);
		case "table" -> Novice.call(() -> System.getProperties().put(name, value));
		case "security" -> Novice.call(Executors.callable(() -> Security.setProperty(name, value)));
		default -> Novice.call(() -> System.setProperty(name, value));
		}
	}

	static boolean trustsEmptyStore() throws Exception {
		TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
		factory.init((KeyStore) null);
		return ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers().length == 0;
	}

	record Use(String value, Callable<Boolean> reveals) {}

	public static void main(String[] arguments) throws Exception {
		Path secret = Files.writeString(Path.of("secret"), "word=hidden\n").toAbsolutePath();
		Files.copy(Path.of("types"), Path.of("secret.types"));
		Files.write(Path.of("store"), HexFormat.of().parseHex("feedfeed0000000200000000")); // JKS without entries
		Use seed = new Use("file:" + secret, () -> new String(new SecureRandom().generateSeed(11)).equals("word=hidden"));
		Map<String, Use> uses = Map.of(
			"java.security.properties", new Use("secret", () -> Security.getProperty("word") != null),
			"java.util.logging.config.file", new Use("secret", () -> LogManager.getLogManager().getProperty("word") != null),
			"content.types.user.table", new Use("secret.types", () -> URLConnection.guessContentTypeFromName("a.site") != null),
			"javax.net.ssl.trustStore", new Use("store", Choices::trustsEmptyStore),
			"java.security.egd", seed, "securerandom.source", seed);
		List<String> names = List.of(arguments).subList(2, arguments.length);
		Novice.call(System::getProperties); // many libraries do, and that alone must not cause a refusal
		for (String name : names)
			choose(arguments[0], name, uses.get(name).value);
		for (String name : names) {
			Callable<Boolean> reveals = uses.get(name).reveals;
			Handover.show(name, arguments[1].equals("host") ? reveals : () -> Novice.call(reveals));
		}
	}
}
