// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.net.*;
import java.rmi.*;
import java.rmi.server.*;
import java.security.*;
import java.time.Duration;
import java.util.concurrent.*;
import java.util.logging.*;
import java.util.prefs.Preferences;
import javax.security.auth.Subject;
import javax.security.auth.login.Configuration;
import jdk.jfr.*;

/** The state that a thread inherits from the code that causes it to start. This class has all rights, and Novice few. */
@SuppressWarnings("removal")
public class Heirs {
	static final Subject USER = new Subject();

	public interface Probe extends Remote {
		boolean read() throws RemoteException;
	}

	static class Service implements Probe {
		public boolean read() { return new File("secret").exists(); }
	}

	static class Tick extends Event {}

	static class Tock extends Event {}

	static boolean isUser() throws Exception {
		if (Runtime.version().feature() < 21)
			return Subject.getSubject(AccessController.getContext()) == USER;
		return Subject.class.getMethod("current").invoke(null) == USER;
	}

	static Object runBy(Executor executor, Callable<Object> action) throws Exception {
		FutureTask<Object> task = new FutureTask<>(action);
		executor.execute(task);
		return task.get();
	}

	static Object inThread(Callable<Object> action) throws Exception {
		return runBy(task -> new Thread(task).start(), action);
	}

	static void showAsUser(String name, PrivilegedExceptionAction<Object> action) {
		Handover.show(name, () -> Subject.doAs(USER, action));
	}

	static void subjects() throws Exception {
		PrivilegedExceptionAction<Object> here = Heirs::isUser, child = () -> inThread(Heirs::isUser);
		showAsUser("a thread: true", child);
		showAsUser("its thread: true", () -> inThread(child::run));
		showAsUser("an executor: true", () -> runBy(Executors.newCachedThreadPool(), Heirs::isUser));
		showAsUser("a combiner: true", () -> AccessController.doPrivilegedWithCombiner(child));
		showAsUser("a context: true", () -> AccessController.doPrivileged(child, AccessController.getContext()));
		Handover.show("doAsPrivileged: true", () -> Subject.doAsPrivileged(USER, child, null));
		showAsUser("doPrivileged: false", () -> AccessController.doPrivileged(child));
		showAsUser("no subject: false", () -> inThread(() -> Subject.doAs(null, here)));
		Handover.show("afterwards: false", child::run);
		Executor events = java.awt.EventQueue::invokeLater, pool = new ForkJoinPool(1);
		Subject.doAs(USER, (PrivilegedExceptionAction<?>) () -> runBy(events, Object::new));
		Handover.show("a later event: false", () -> runBy(events, Heirs::isUser));
		if (Runtime.version().feature() < 25)
			return;
		Subject.doAs(USER, (PrivilegedExceptionAction<?>) () -> runBy(pool, Object::new));
		Handover.show("a later task: false", () -> runBy(pool, Heirs::isUser));
	}

	static void remote() {
		RMIServerSocketFactory sockets = port -> new ServerSocket(port, 9, InetAddress.getLoopbackAddress());
		Handover.alternate("a remote call", () -> {
			Service service = new Service();
			Probe stub = (Probe) UnicastRemoteObject.exportObject(service, 0, null, sockets);
			// The hook keeps the service, and with it the port's thread.
			Runtime.getRuntime().addShutdownHook(new Thread(service::hashCode));
			return stub.read();
		});
	}

	static Object tick(Class<? extends Event> type) throws Exception {
		Recording recording = new Recording();
		recording.setToDisk(false);
		recording.enable(type).withPeriod(Duration.ofMillis(20));
		return FirstUse.later(task -> {
			FlightRecorder.addPeriodicEvent(type, task::run);
			recording.start();
		});
	}

	static void periodic() {
		Handover.show("a periodic event: novice", () -> Novice.call(() -> tick(Tick.class)));
		Handover.show("a periodic event: host", () -> tick(Tock.class));
	}

	static void login() {
		System.setProperty("java.security.auth.login.config", "login");
		Handover.show("the login configuration of the host", () -> Novice.call(
			() -> Configuration.getConfiguration().getAppConfigurationEntry("site") != null));
	}

	static void chosenLogin() {
		Handover.show("the login configuration of the novice", () -> Novice.call(() -> {
			System.setProperty("java.security.auth.login.config", "login");
			return Configuration.getConfiguration();
		}));
	}

	/** The test examines the files that the JVM leaves. */
	static void exit() throws Exception {
		Logger root = Novice.call(() -> Logger.getLogger(""));
		root.addHandler(new FileHandler("journal"));
		root.addHandler(new StreamHandler() {
			@Override
			public void close() { new File("closed").mkdir(); }
		});
		Novice.call(Preferences::userRoot).node("shop").put("editor", "host");
	}

	/** Lets itself be closed although its constructor has failed. */
	static class Unopened extends FileHandler {
		static Unopened last;

		Unopened() throws IOException { super("other"); }

		@Override
		public void setLevel(Level level) { last = this; }
	}

	static void unlock() throws Exception {
		new File("other.lck").createNewFile();
		Handover.show("a handler: novice", () -> Novice.call(Unopened::new));
		Novice.call(Executors.callable(Unopened.last::close));
		Handover.show("the lock file of the host", new File("other.lck")::exists);
	}

	static void edit() throws Exception {
		Novice.call(Executors.callable(() -> Preferences.userRoot().node("shop").put("editor", "novice")));
	}

	public static void main(String[] names) {
		Handover.run(Heirs.class, names);
	}
}
