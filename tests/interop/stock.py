# SPDX-License-Identifier: GPL-2.0-or-later
"""What tests with stock mail clients share: the messages, and how programs are run."""
import os
import pty
import select
import signal
import smtplib
import subprocess
import termios
import time

import server
from osnc import Failure, require

ANNA = f"anna@{server.DOMAIN}"


def run(*command, status=0, text=None, env=None):
	"""A program's output."""
	done = subprocess.run(command, input=text, capture_output=True, check=False, timeout=120, env=dict(os.environ, **(env or {})))
	output = done.stdout.decode("utf-8", "replace") + done.stderr.decode("utf-8", "replace")
	require(done.returncode == status, f"{' '.join(command)}: status {done.returncode}\n{output}")
	return done.stdout


def message(number, body=()):
	lines = [b"From: <a@client.example>", b"To: <" + ANNA.encode() + b">", b"Subject: %d" % number,
		 b"Date: Tue, 24 Nov 2026 02:36:05 +0000", b"Message-ID: <%d@client.example>" % number, b"MIME-Version: 1.0",
		 b"Content-Type: multipart/mixed; boundary=b", b"", b"--b", b"Content-Type: text/plain; charset=utf-8",
		 b"Content-Transfer-Encoding: 8bit", b"", b".", b"..", b".dot", "Grüße".encode(), *body, b"--b",
		 b"Content-Type: application/octet-stream", b"Content-Transfer-Encoding: base64", b"", b"AAECAwQFBgcICQ==" * 4, b"--b--", b""]
	return b"\r\n".join(lines)


SENT = [message(1), message(2, [b"x" * 900] * 20), message(3, [b"", b".", b""])]


def deliver(node):
	with smtplib.SMTP("127.0.0.1", node.ports["smtp"], local_hostname="client.example", timeout=60) as client:
		for text in SENT:
			client.sendmail("a@client.example", [ANNA], text, mail_options=["BODY=8BITMIME"])


def unix(text):
	return text.replace(b"\r\n", b"\n")


def in_terminal(command, seconds=60):
	"""Runs a program that wants a terminal; its status."""
	pid, terminal = pty.fork()
	if pid == 0:
		termios.tcsetwinsize(0, (24, 80))  # Debian 13's mutt does not start without a size
		os.environ.update(TERM="xterm", LC_ALL="C.UTF-8", LINES="24", COLUMNS="80")
		os.execvp(command[0], command)
	shown = b""
	until = time.monotonic() + seconds
	try:
		while time.monotonic() < until:
			if select.select([terminal], [], [], 1)[0]:
				try:
					part = os.read(terminal, 65536)
				except OSError:
					break
				if not part:
					break
				shown += part
		else:
			os.kill(pid, signal.SIGKILL)
			raise Failure(f"{command[0]} does not end:\n{shown[-1500:].decode('utf-8', 'replace')}")
	finally:
		os.close(terminal)
		status = os.waitpid(pid, 0)[1]
	return os.waitstatus_to_exitcode(status), shown
