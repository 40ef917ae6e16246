// SPDX-License-Identifier: GPL-2.0-or-later
import java.net.*;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.ContextHandlerCollection;
import org.eclipse.jetty.webapp.WebAppContext;

/** Serves two applications below jetty.base on the port in the variable PORT. Debian's own launcher is a service. */
public class JettyMain {
	public static void main(String[] arguments) throws Exception {
		String base = System.getProperty("jetty.base");
		Server server = new Server(new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(System.getenv("PORT"))));
		ContextHandlerCollection applications = new ContextHandlerCollection();
		for (String name : new String[] { "shop", "blog" }) {
			WebAppContext application = new WebAppContext(applications, base + "/webapps/" + name, "/" + name);
			application.setTempDirectory(new java.io.File(base + "/temp/" + name));
		}
		server.setHandler(applications);
		server.start();
		System.out.println("ready");
	}
}
