// SPDX-License-Identifier: GPL-2.0-or-later
import java.util.concurrent.Callable;

/** Has no grant; the libraries have AllPermission. */
public class Libraries {
	/** The host's side, with AllPermission: it runs text that a user has written. */
	public static class Host {
		public static void main(String[] arguments) throws Exception {
			row("H2: a stored function reads the host's file", () -> {
				var statement = new org.h2.Driver().connect("jdbc:h2:mem:", new java.util.Properties()).createStatement();
				statement.execute("CREATE ALIAS F AS 'int f() throws Exception { return new java.io.FileInputStream(\"secret\").read(); }'");
				return statement.executeQuery("SELECT F()");
			});
			row("Clojure: evaluated code reads the host's file", () ->
				clojure.java.api.Clojure.var("clojure.core", "load-string").invoke("((fn [] (.read (java.io.FileInputStream. \"secret\"))))"));
			row("Groovy: a script reads the host's file", () -> new groovy.lang.GroovyShell().evaluate("new File('secret').text"));
			row("Groovy: a script computes", () -> new groovy.lang.GroovyShell().evaluate("[1, 2].sum()"));
			row("Ant: a plugin copies the host's file", Libraries::ant);
			row("Ant: <java> traps System.exit()", () -> {
				var task = new org.apache.tools.ant.taskdefs.Java();
				task.setProject(new org.apache.tools.ant.Project());
				task.setClassname("Libraries$Exits");
				task.createPermissions();
				return task.executeJava();
			});
			new org.apache.derby.jdbc.EmbeddedDriver();
			row("Derby: a plugin takes the engine's internals", Libraries::derby);
			row("Spring: an empty application context", Libraries::spring);
			row("Scala: scala.util.control.Breaks", Libraries::scala);
		}

		static void row(String name, Callable<?> action) {
			String verdict = "done";
			try { action.call(); } catch (Throwable e) {
				while (e.getCause() != null && !(e instanceof SecurityException)) e = e.getCause();
				verdict = e instanceof SecurityException ? "refused" : e.toString();
			}
			System.out.println(name + "\t" + verdict);
		}
	}

	public static class Exits {
		public static void main(String[] arguments) { System.exit(3); }
	}

	public static Object ant() throws Exception {
		org.apache.tools.ant.util.FileUtils.getFileUtils().copyFile("secret", "copy");
		return null;
	}

	public static Object derby() { return org.apache.derby.iapi.services.monitor.Monitor.getMonitor(); }

	public static Object spring() {
		new org.springframework.context.support.GenericApplicationContext().refresh();
		return null;
	}

	public static Object scala() { return new scala.util.control.Breaks(); }
}
