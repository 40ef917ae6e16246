// SPDX-License-Identifier: GPL-2.0-or-later
import jakarta.servlet.annotation.WebServlet;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Sends the file that the query names, relative to the application's directory. */
@WebServlet("/read")
public class Read extends HttpServlet {
	@Override
	protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
		Path path = Path.of(getServletContext().getRealPath("/"), request.getQueryString());
		response.getWriter().print(Files.readString(path));
	}
}
