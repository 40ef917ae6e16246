// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.sql.*;

/** Prints "done", "refused" or the failure for each line of its input: a statement, or "connect NAME". */
public class DerbyClient {
	public static void main(String[] arguments) throws Exception {
		BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
		Connection connection = null;
		for (String line; (line = input.readLine()) != null;) {
			try {
				if (line.startsWith("connect ")) {
					connection = DriverManager.getConnection("jdbc:derby://127.0.0.1:" + arguments[0] + "/" + line.substring(8));
				} else {
					Statement statement = connection.createStatement();
					if (statement.execute(line))
						statement.getResultSet().next();
				}
				System.out.println("done");
			} catch (SQLException e) {
				StringBuilder causes = new StringBuilder();
				for (Throwable cause : e)
					causes.append(cause.getMessage()).append(' ');
				System.err.println(line + ": " + causes);
				boolean refused = causes.indexOf("access denied") >= 0 || causes.indexOf(" may not ") >= 0;
				System.out.println(refused ? "refused" : "failed: " + e.getSQLState());
			}
		}
	}
}
