// SPDX-License-Identifier: GPL-2.0-or-later
import com.sun.net.httpserver.HttpServer;
import java.lang.management.ManagementFactory;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.logging.*;
import javax.net.ssl.*;
import javax.security.auth.kerberos.KerberosPrincipal;
import javax.security.auth.login.Configuration;

/** Usage: Choices CHOOSER USER USE... The chooser names files in properties, and the user has the JDK open them. */
public class Choices {
	static final String LOGIN = "java.security.auth.login.config", LOGGING = "java.util.logging.config.file";
	static final String TRUST = "javax.net.ssl.trustStore";

	record Use(String property, String value, Callable<Boolean> reveals) {}

	static void choose(String chooser, String name, String value) throws Exception {
		switch (chooser) {
		case "host" -> System.setProperty(name, value);
		case "hostTable" -> System.getProperties().putAll(Map.of(name, value));
		case "hostDefault" -> System.getProperties().putIfAbsent(name, value);
		case "restored" -> {
			choose("computed", name, value);
			System.setProperty(name, System.setProperty(name, "meanwhile"));
		}
		case "table" -> Novice.call(() -> System.getProperties().put(name, value));
		case "computed" -> Novice.call(() -> System.getProperties().compute(name, (key, old) -> value));
		case "replaced" -> Novice.call(Executors.callable(() -> System.setProperties(new Properties(System.getProperties()) {
			@Override
			public String getProperty(String key) { return key.equals(name) ? value : super.getProperty(key); }
		})));
		case "security" -> Novice.call(Executors.callable(() -> Security.setProperty(name, value)));
		default -> Novice.call(() -> System.setProperty(name, value));
		}
	}

	static boolean trustsEmptyStore() throws Exception {
		TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
		factory.init((KeyStore) null);
		return ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers().length == 0;
	}

	/** A library uses a trust store of its own for a moment. */
	static boolean trustsAgain() throws Exception {
		Files.copy(Path.of("store"), Path.of("spool/own"));
		String saved = Novice.call(() -> System.setProperty(TRUST, "spool/own"));
		Novice.call(Choices::trustsEmptyStore);
		choose("novice", TRUST, saved);
		return trustsEmptyStore();
	}

	static boolean hasLogin() {
		return Configuration.getConfiguration().getAppConfigurationEntry("site") != null;
	}

	static boolean seedsFromSecret() {
		return new String(new SecureRandom().generateSeed(11)).equals("word=hidden");
	}

	static String write(String name, String text) throws Exception {
		Path path = Path.of(name).toAbsolutePath();
		Files.createDirectories(path.getParent());
		return Files.writeString(path, text).toString();
	}

	static String serve(String text) throws Exception {
		HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
		server.createContext("/", exchange -> {
			exchange.sendResponseHeaders(200, text.length());
			exchange.getResponseBody().write(text.getBytes());
			exchange.close();
		});
		server.start();
		return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
	}

	/** The novice may use the files in spool/, and no others. */
	static Use prepare(String name) throws Exception {
		String secret = write("secret", "word=hidden\n"), entry = "site { Module required; };";
		String login = write("private/.java.login.config", entry);
		Files.write(Path.of("store"), HexFormat.of().parseHex("feedfeed0000000200000000")); // JKS without entries
		return switch (name) {
		case "security" -> new Use("java.security.properties", "secret", () -> Security.getProperty("word") != null);
		case "logging" -> new Use(LOGGING, "secret", () -> LogManager.getLogManager().getProperty("word") != null);
		case "log" -> new Use(LOGGING, "spool/logging", () -> Logger.getLogger("").getHandlers().length == 1);
		case "types" -> new Use("content.types.user.table", write("private/table", "text/site: file_extensions=.own"),
			() -> URLConnection.guessContentTypeFromName("a.own") != null);
		case "trust" -> new Use(TRUST, "store", Choices::trustsEmptyStore);
		case "trustAgain" -> new Use(TRUST, "store", Choices::trustsAgain);
		case "seed" -> new Use("java.security.egd", "file:" + secret, Choices::seedsFromSecret);
		case "escapedSeed" -> new Use("java.security.egd", "file:" + secret.replace("secret", "s%65cret"), Choices::seedsFromSecret);
		case "seedSource" -> new Use("securerandom.source", "file:" + secret, Choices::seedsFromSecret);
		case "login" -> new Use(LOGIN, login, Choices::hasLogin);
		case "loginHome" -> new Use("user.home", "private", Choices::hasLogin);
		case "loginServer" -> new Use(LOGIN, serve(entry), Choices::hasLogin);
		case "loginUrl" -> new Use("login.config.url.1", "file:" + login, Choices::hasLogin);
		case "loginIndirect" -> new Use("java.security.properties", write("spool/more", "login.config.url.1=file:" + login),
			Choices::hasLogin);
		case "ownLogin" -> new Use(LOGIN, write("spool/login", entry), Choices::hasLogin);
		case "include" -> new Use("java.security.krb5.conf",
			write("spool/outer", "include " + write("private/inner", Files.readString(Path.of("krb5")))),
			() -> new KerberosPrincipal("a").getRealm().equals("SITE.TEST"));
		case "hosts" -> new Use("jdk.net.hosts.file", write("private/names", "127.0.0.9 hidden.test"),
			() -> InetAddress.getByName("hidden.test") != null);
		default -> throw new IllegalArgumentException(name);
		};
	}

	/** Libraries do such things, and none of them may cause a refusal. */
	static void disturb() throws Exception {
		Novice.call(System::getProperties);
		for (String setting : List.of("sun.security.krb5.debug=false", "javax.net.ssl.trustStoreType=JKS", "http.agent=Novice/1",
			"java.util.logging.SimpleFormatter.format=%4$s: %5$s%n", "novice.home=" + Path.of("").toAbsolutePath()))
			choose("novice", setting.split("=")[0], setting.split("=")[1]);
		System.getProperty("novice.home");
	}

	/** Makes the JDK read more values than the gate remembers. */
	static void flood() throws Exception {
		for (int i = 0; i < 4100; i++) {
			choose("novice", "java.util.logging.SimpleFormatter.format", "n" + i);
			new SimpleFormatter();
		}
	}

	public static void main(String[] arguments) throws Exception {
		Map<String, Use> uses = new LinkedHashMap<>();
		disturb();
		for (String name : List.of(arguments).subList(2, arguments.length)) {
			Use use = prepare(name);
			uses.put(name, use);
			choose(arguments[0], use.property, use.value);
		}
		if (arguments[0].equals("flood"))
			flood();
		if (arguments[0].equals("hostTable")) { // both read all properties
			ManagementFactory.getRuntimeMXBean().getSystemProperties();
			SecureRandom.getInstance("SHA1PRNG").nextInt();
		}
		uses.forEach((name, use) -> Handover.show(name, arguments[1].equals("host") ? use.reveals : () -> Novice.call(use.reveals)));
		System.exit(0);
	}
}
