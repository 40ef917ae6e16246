// SPDX-License-Identifier: GPL-2.0-or-later
import com.sun.net.httpserver.HttpServer;
import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.concurrent.*;
import javax.jms.*;
import org.apache.zookeeper.*;

/** Servers and their clients: Learned$KIND PORT runs the server, and Learned$KIND PORT NAME a client. */
public class Learned {
	/** The test names a file that the learning run has not used. */
	static void announce() {
		try {
			if (System.getProperty("outside") != null)
				new File(System.getProperty("outside")).exists();
		} catch (SecurityException refused) {
			System.out.println("the file outside is refused");
		}
		System.out.println("the server is ready");
	}

	static class Queue {
		public static void main(String[] arguments) throws Exception {
			String address = "tcp://127.0.0.1:" + arguments[0];
			if (arguments.length == 1) {
				var broker = new org.apache.activemq.broker.BrokerService();
				broker.addConnector(address);
				broker.start();
				announce();
				broker.waitUntilStopped();
				return;
			}
			Connection connection = new org.apache.activemq.ActiveMQConnectionFactory(address).createConnection();
			connection.start();
			Session session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
			Destination queue = session.createQueue(arguments[1]);
			session.createProducer(queue).send(session.createTextMessage(arguments[1]));
			System.out.print(((TextMessage) session.createConsumer(queue).receive(60_000)).getText());
			connection.close();
		}
	}

	static class Keeper {
		public static void main(String[] arguments) throws Exception {
			if (arguments.length == 1) {
				var settings = new org.apache.zookeeper.server.ServerConfig();
				settings.parse("zoo.cfg");
				new org.apache.zookeeper.server.ZooKeeperServerMain() {
					@Override
					protected void serverStarted() {
						announce();
					}
				}.runFromConfig(settings);
				return;
			}
			try (ZooKeeper client = new ZooKeeper("127.0.0.1:" + arguments[0], 60_000, event -> {})) {
				String node = client.create("/" + arguments[1], arguments[1].getBytes(), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
				System.out.print(new String(client.getData(node, false, null)));
			}
		}
	}

	/** JDK 17 has no virtual threads, so there the common pool serves. */
	static class Virtual {
		public static void main(String[] arguments) throws Exception {
			if (arguments.length > 1) {
				new URL("http://127.0.0.1:" + arguments[0] + "/?" + arguments[1]).openStream().transferTo(System.out);
				return;
			}
			HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])), 0);
			server.setExecutor(Runtime.version().feature() < 21 ? ForkJoinPool.commonPool()
				: (Executor) Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null));
			server.createContext("/", exchange -> {
				Path upload = Files.writeString(Files.createTempFile("upload", ""), exchange.getRequestURI().getQuery());
				byte[] content = Files.readAllBytes(upload);
				Files.delete(upload);
				exchange.sendResponseHeaders(200, content.length);
				exchange.getResponseBody().write(content);
				exchange.close();
			});
			server.start();
			announce();
		}
	}
}
