// SPDX-License-Identifier: GPL-2.0-or-later
import java.awt.image.BufferedImage;
import java.io.*;
import java.lang.management.ManagementFactory;
import java.net.*;
import java.nio.file.*;
import java.util.*;
import java.util.logging.*;
import java.util.prefs.Preferences;
import javax.imageio.ImageIO;
import javax.security.auth.login.Configuration;
import jdk.jfr.Recording;
import jdk.jfr.consumer.EventStream;

/** Calls for which the JDK opens files of its own, and attempts to turn those to other files. */
public class Chores extends Tenant {
	void cases() throws Throwable {
		logging();
		BufferedImage image = new BufferedImage(40, 40, BufferedImage.TYPE_INT_RGB);
		ByteArrayOutputStream png = new ByteArrayOutputStream();
		done("ImageIO.write", () -> ImageIO.write(image, "png", png));
		done("JPEG", () -> ImageIO.write(image, "jpeg", new ByteArrayOutputStream()));
		done("ImageIO.read", () -> ImageIO.read(new ByteArrayInputStream(png.toByteArray())).getWidth());
		refused("ImageIO's cache file", () -> new javax.imageio.stream.FileCacheImageOutputStream(png, null));
		done("drawString", () -> image.createGraphics().drawString("a", 1, 20));
		refused("a font file", () -> java.awt.Font.createFont(java.awt.Font.TRUETYPE_FONT, new File(other)));
		done("preferences", () -> Preferences.userRoot().node("n").get("a", "b"));
		refused("the directory of preferences", () -> Files.list(Path.of("host/.java/.userPrefs")));
		done("login configuration", () -> Configuration.getConfiguration().getAppConfigurationEntry("entry").clone());
		refused("another login configuration", () -> Configuration.getInstance("JavaLoginConfig",
			new java.security.URIParameter(URI.create("file:" + System.getProperty("user.dir") + "/host/other.config"))));
		done("getFileStore", () -> Files.getFileStore(Path.of(own)));
		refused("getFileStore, other file", () -> Files.getFileStore(Path.of(other)));
		done("getLocalHost", () -> {
			try {
				InetAddress.getLocalHost();
			} catch (UnknownHostException unconfigured) {
			}
		});
		done("the JVM's name", () -> ManagementFactory.getRuntimeMXBean().getName());
		done("manifests", () -> {
			for (URL url : Collections.list(getClass().getClassLoader().getResources("META-INF/MANIFEST.MF")))
				url.openStream().close();
		});
		refused("the other tenant's JAR", () -> new URL("jar:file:" + other.charAt(0) + ".jar!/Tenant.class").openStream());
		recordings();
	}

	void logging() throws Exception {
		done("the host's log", () -> {
			for (int i = 0; i < 40; i++)
				Server.LOG.info("line " + i);
		});
		// The second generation is in a directory that is not the tenant's.
		FileHandler handler = new FileHandler(name + "/%g/log", 1, 2, true);
		refused("rotation to another directory", () -> rotate(handler));
		FileHandler nesting = new FileHandler(name + "/%g/nesting", 1, 2, true);
		nesting.setFormatter(new SimpleFormatter() {
			public String getTail(Handler handler) {
				Server.LOG.info("x".repeat(1000));
				return "";
			}
		});
		refused("rotation around the host's", () -> rotate(nesting));
	}

	/** JDK 25 reports the refusal to the handler's error manager. */
	static void rotate(FileHandler handler) throws Exception {
		Exception[] failure = { null };
		handler.setErrorManager(new ErrorManager() {
			public void error(String message, Exception cause, int code) {
				failure[0] = cause;
			}
		});
		handler.publish(new LogRecord(Level.INFO, "text"));
		if (failure[0] != null)
			throw failure[0];
	}

	void recordings() {
		done("recording", () -> {
			try (Recording recording = new Recording()) {
				recording.start();
				recording.stop();
				recording.dump(Path.of(name, "own.jfr"));
				refused("recording to another file", () -> recording.dump(Path.of("host/stolen.jfr")));
				refused("another destination", () -> recording.setDestination(Path.of("host/stolen.jfr")));
			}
		});
		refused("another process's recordings", () -> {
			try (EventStream stream = EventStream.openRepository(Path.of("tmp/2026_01_01_00_00_00_0"))) {
				stream.start();
			}
		});
		done("recording until the exit", () -> {
			Recording recording = new Recording();
			recording.setDestination(Path.of(name, "exit.jfr"));
			recording.start();
			Recording unnamed = new Recording();
			unnamed.setDumpOnExit(true);
			unnamed.start();
		});
	}
}
