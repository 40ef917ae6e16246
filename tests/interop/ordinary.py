# SPDX-License-Identifier: GPL-2.0-or-later
"""Transactions as real senders write them, which Debian's Postfix accepts with its default settings."""
import socket

PLAIN = {"hello": b"EHLO client.example\r\n", "sender": b"<a@b.example>", "recipient": b"<%s>",
	"text": b"text\r\n", "end": b"\r\n"}
LONG = b"list-bounces+" + b"x" * 400

# Changes to PLAIN. "path" and "body" are the Return-Path and body that arrive, if they are not the plain ones.
ACCEPTED = [
	{},
	*({"hello": hello} for hello in (
		b"", b"EHLO Office Printer\r\n", "EHLO BÜRO-PC\r\n".encode(), b"EHLO host.(none)\r\n", b"EHLO [::1]\r\n",
		b"HELO <a>\r\n",
		b"EHLO " + b"x" * 600 + b"\r\n", b" EHLO\ta\r\r\n", b"EHLO a\rX-Forged: 1\r\n", b"EHLO a\0\r\n",
		b"HELO a);\x1b[2J\r\n")),
	{"hello": b"HELO a\r\n", "sender": b"<a@b.example> SIZE=100 BODY=8BITMIME"},
	{"hello": b"EHLO a\n", "end": b"\n"},
	*({"sender": sender} for sender in (
		b"a@b.example", b" <a@b.example>", b"< a@b.example >", b"<<a@b.example>>", b"<Name <a@b.example>>",
		b"<a@b.example (c)>",
		b"<a@b.example.>", b"<@x.example:a@b.example>", b"<a@b.example;>", b"<a@b.example>\tSIZE=1 SIZE=2",
		b"<a@b.example> AUTH=<>",
		b"<a@b.example> RET=HDRS ENVID=a=b")),
	*({"sender": b"<" + path + b">", "path": path} for path in (
		b"x" * 65 + b"@b.example", LONG + b"@b.example", b"", b"a@b_c.example", b"a@[192.0.2.1]", b'"a b"@b.example')),
	*({"sender": b"<" + local + b"@b.example>", "path": b'"' + local + b'"@b.example'}
		for local in (b"a.", b".a", b"a..b")),
	{"sender": b"<root>", "path": b"root@ORIGIN"},
	{"sender": b"<a@host.(none)>", "path": b"a@host"},
	{"sender": "<ü@b.example>".encode(), "path": None},
	*({"recipient": recipient} for recipient in (b"%s", b" <%s.>", b"<Name <%s>>",
		b"<%s> NOTIFY=NEVER ORCPT=rfc822;a=b@c")),
	*({"text": text, "body": body} for text, body in (
		(b"a\nb\r\n", b"a\r\nb\r\n"), (b"10%\r20%\r\n", b"10% 20%\r\n"), (b"a\r\r\nb\r\n", b"a\r\nb\r\n"),
		(b"a\n..b\r\n", b"a\r\n.b\r\n"), (b"\xfc\x80\r\n", b"\xfc\x80\r\n"))),
]

# Both refuse these at MAIL.
REFUSED = [b"<a b@b.example>", b"<a@b.example", b"<a@>", b"<a@b..example>", b"<a,b@b.example>", b"Name <a@b.example>",
	   b"<a@b.example> X=1", b"<a@b.example> SIZE=x", b"<a@b.example> ENVID=a+0Ab", b"<a@b.example> RET=x"]


def transact(port, account, number, case):
	"""Returns the first negative reply, or None. The message has the subject `number`."""
	case = {**PLAIN, **case}
	lines = [b"MAIL FROM:" + case["sender"], b"RCPT TO:" + case["recipient"] % account.encode(), b"DATA"]
	steps = [case["hello"]] * bool(case["hello"]) + [line + case["end"] for line in lines]
	with socket.create_connection(("127.0.0.1", port), 300) as connection, connection.makefile("rb") as replies:
		for step in (b"", *steps, b"Subject: %d\r\n\r\n" % number + case["text"] + b".\r\n"):
			connection.sendall(step)
			while (reply := replies.readline())[3:4] == b"-":
				pass
			if reply[:1] not in (b"2", b"3"):
				return reply
	return None


def server_check(test, port, account, origin, fetch):
	"""Sends all cases. fetch(count) returns the messages that have arrived."""
	for sender in REFUSED:
		test.assertRegex(transact(port, account, 0, {"sender": sender}) or b"", b"^5", sender)
	for number, case in enumerate(ACCEPTED):
		test.assertIsNone(transact(port, account, number, case), case)
	messages = fetch(len(ACCEPTED))
	test.assertEqual(len(messages), len(ACCEPTED))
	for message in messages:
		header, _, body = message.partition(b"\r\n\r\n")
		fields = dict(line.split(b": ", 1) for line in header.split(b"\r\n") if line[:1] not in b" \t")
		case = ACCEPTED[int(fields[b"Subject"])]
		with test.subTest(case):
			test.assertEqual(body, case.get("body", PLAIN["text"]))
			test.assertNotRegex(header.replace(b"\r\n", b""), b"[\0-\x08\x0a-\x1f]")
			if (path := case.get("path", b"a@b.example")) is not None:
				test.assertEqual(fields[b"Return-Path"], b"<" + path.replace(b"ORIGIN", origin.encode()) + b">")
