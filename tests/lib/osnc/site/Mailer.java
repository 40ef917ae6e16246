// SPDX-License-Identifier: GPL-2.0-or-later
import jakarta.mail.Flags;
import jakarta.mail.Folder;
import jakarta.mail.Message;
import jakarta.mail.Session;
import jakarta.mail.Store;
import jakarta.mail.Transport;
import jakarta.mail.internet.MimeMessage;
import jakarta.mail.search.SubjectTerm;
import java.io.FileInputStream;
import java.net.Socket;
import java.util.Properties;
import java.util.Scanner;
import java.util.UUID;

/**
 * Mailer ACCOUNT SERVER... sends the account a message at the first server that is up, reads it and deletes it.
 * The password is on standard input.
 * Mailer ACCOUNT --try TARGET... opens each /FILE or HOST:PORT, and prints the outcome.
 */
public class Mailer {
	public static void main(String[] args) throws Exception {
		if (!args[1].equals("--try")) {
			int server = 1;
			while (server < args.length - 1 && !open(args[server] + ":993").equals("opened"))
				server++;
			roundTrip(args[0], new Scanner(System.in).nextLine(), args[server]);
			return;
		}
		for (int i = 2; i < args.length; i++)
			System.out.println(args[i] + " " + open(args[i]));
	}

	static String open(String target) {
		int colon = target.lastIndexOf(':');
		try {
			if (target.startsWith("/"))
				new FileInputStream(target).close();
			else
				new Socket(target.substring(0, colon), Integer.parseInt(target.substring(colon + 1))).close();
			return "opened";
		} catch (Exception e) {
			return e.toString();
		}
	}

	static void roundTrip(String account, String password, String server) throws Exception {
		Properties settings = new Properties();
		for (String protocol : new String[] { "smtp", "imap" }) {
			settings.put("mail." + protocol + ".host", server);
			settings.put("mail." + protocol + ".ssl.enable", "true");
			settings.put("mail." + protocol + ".ssl.checkserveridentity", "true");
			settings.put("mail." + protocol + ".timeout", "120000");
		}
		Session session = Session.getInstance(settings);
		String subject = "Jakarta Mail " + UUID.randomUUID();
		String text = "Gr\u00fc\u00dfe from Java";

		MimeMessage message = new MimeMessage(session);
		message.setFrom(account);
		message.setRecipients(Message.RecipientType.TO, account);
		message.setSubject(subject);
		message.setText(text, "UTF-8");
		Transport.send(message, account, password);
		System.out.println("sent: " + subject);

		try (Store store = session.getStore("imap")) {
			store.connect(account, password);
			Folder inbox = store.getFolder("INBOX");
			inbox.open(Folder.READ_WRITE);
			Message[] found = inbox.search(new SubjectTerm(subject));
			if (found.length != 1 || !found[0].getContent().toString().strip().equals(text))
				throw new IllegalStateException("the message is missing or altered; copies: " + found.length);
			System.out.println("read: " + found[0].getSubject());
			found[0].setFlag(Flags.Flag.DELETED, true);
			inbox.close(true);
		}
	}
}
