// SPDX-License-Identifier: GPL-2.0-or-later
package probe;

import jakarta.servlet.*;
import jakarta.servlet.http.*;
import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.concurrent.*;
import java.util.concurrent.locks.LockSupport;

/** Answers "?do=ACTION&on=OPERAND" with "done", "refused" or the failure. For Jetty 9, the test renames the package. */
public class Probe extends HttpServlet {
	static class Late {}

	static void read(String file) throws IOException {
		new FileInputStream(file).close();
	}

	static void act(HttpServletRequest request, String operand) throws Exception {
		ServletContext context = request.getServletContext();
		switch (request.getParameter("do")) {
		case "nothing" -> {}
		case "read" -> read(operand);
		case "write" -> new FileOutputStream(operand, true).close();
		case "list" -> Files.list(Path.of(operand)).close();
		case "resource" -> context.getResourceAsStream(operand).close();
		case "class-resource" -> Probe.class.getResourceAsStream(operand).close();
		case "class" -> Class.forName(operand);
		case "temporary" -> Files.delete(Files.createTempFile(((File) context.getAttribute(ServletContext.TEMPDIR)).toPath(), "a", ""));
		case "session" -> request.getSession().setAttribute("a", "b");
		case "log" -> context.log(operand);
		case "property" -> System.getProperty(operand);
		case "set-property" -> System.setProperty(operand, "x");
		case "getenv" -> System.getenv(operand);
		case "tls" -> javax.net.ssl.HttpsURLConnection.setDefaultHostnameVerifier((host, session) -> false);
		case "connect" -> new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(operand)).close();
		case "exec" -> new ProcessBuilder("/bin/true").start().waitFor();
		case "exit" -> System.exit(1);
		case "library" -> System.loadLibrary("absent");
		case "reflect" -> HttpServlet.class.getDeclaredField("METHOD_GET").setAccessible(true);
		case "loader" -> new URLClassLoader(new URL[0]).close();
		case "xml" -> javax.xml.parsers.DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new File(operand));
		case "occupy" -> occupy(request.startAsync());
		case "thread" -> {
			FutureTask<Object> task = new FutureTask<>(() -> Files.readAllBytes(Path.of(operand)));
			new Thread(task).start();
			task.get();
		}
		default -> throw new AssertionError();
		}
	}

	public static String attempt(HttpServletRequest request) {
		try {
			act(request, request.getParameter("on"));
			return "done";
		} catch (Throwable t) {
			while (!(t instanceof SecurityException) && t.getCause() != null)
				t = t.getCause();
			System.err.println(request.getQueryString() + ": " + t);
			return t instanceof SecurityException ? "refused" : t.getClass().getName();
		}
	}

	/** Makes the server's pool start threads while this application is on the stack. */
	static void occupy(AsyncContext context) throws InterruptedException {
		CountDownLatch running = new CountDownLatch(40);
		try {
			for (long i = running.getCount(); i > 0; i--) {
				context.start(() -> {
					running.countDown();
					for (int round = 0; round < 1000 && running.getCount() > 0; round++)
						LockSupport.parkNanos(10_000_000);
				});
			}
			running.await();
		} finally {
			context.complete();
		}
	}

	@Override
	protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException, ServletException {
		if (request.getParameter("do").equals("forward"))
			request.getRequestDispatcher(request.getParameter("on")).forward(request, response);
		else
			response.getWriter().print(attempt(request));
	}
}
