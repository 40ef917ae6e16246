# SPDX-License-Identifier: GPL-2.0-or-later
"""A porcupined of the checkout in the current directory, in a network namespace that has only loopback."""
import imaplib
import json
import os
import poplib
import smtplib
import socket
import ssl
import subprocess
import sys
import threading
import time

FIXTURES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "fixtures")
BIN = os.path.abspath("build/default/bin")
TLS = ssl._create_unverified_context()
socket.setdefaulttimeout(120)


class Refused(Exception):
	"""The node did not start, or a command failed."""


def isolate():
	"""Runs this program again in network and mount namespaces of its own: the ports of the settings are free there."""
	if os.environ.get("ISOLATED") != str(os.getpid()):
		os.environ["ISOLATED"] = str(os.getpid())
		os.environ["PATH"] += ":/usr/sbin:/sbin"
		unshare = ["unshare", "-nm" if os.geteuid() == 0 else "-rnm"]
		if subprocess.run([*unshare, "true"], check=False).returncode:
			print("needs root or unprivileged user namespaces")
			sys.exit(77)
		os.execvp("unshare", [*unshare, sys.executable, "-B", *sys.argv])
	subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


class Node:
	"""Runs in the directory that the settings' paths are relative to; leaving a `with` kills it."""

	def __init__(self, directory, *settings, config=FIXTURES + "/0.1.0/porcupined.conf"):
		self.directory = directory
		os.makedirs(directory, exist_ok=True)
		with open(directory + "/log.txt", "wb") as log:
			self.process = subprocess.Popen([BIN + "/porcupined", "--config", config, *("--set=" + s for s in settings)],
											cwd=directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
		until = time.monotonic() + 300
		while self.run("status").returncode:
			if self.process.poll() is not None or time.monotonic() > until:
				self.kill()
				raise Refused("no start, status %d: %s" % (self.process.returncode, self.log()[-400:]))
			time.sleep(0.05)

	def __enter__(self):
		return self

	def __exit__(self, *_):
		self.kill()

	def log(self):
		with open(self.directory + "/log.txt", errors="replace") as file:
			return file.read()

	def run(self, *words, text=""):
		return subprocess.run([BIN + "/porcupinectl", "--socket", "control", *words], cwd=self.directory, input=text,
							  capture_output=True, text=True)

	def ctl(self, *words, text=""):
		done = self.run("--json", *words, text=text)
		if done.returncode:
			raise Refused("%s: status %d: %s" % (" ".join(words), done.returncode, (done.stderr + done.stdout)[-400:]))
		return json.loads(done.stdout)

	def add(self, address, password, *options):
		self.ctl("user", "add", "--password-file=-", *options, address, text=password + "\n")

	def kill(self):
		self.process.kill()
		self.process.wait()

	def stop(self):
		self.process.terminate()
		if self.process.wait(120):
			raise Refused("no orderly stop: " + self.log()[-400:])


def smtp():
	return smtplib.SMTP("127.0.0.1", 2525, "client.example.net")


def submission(address, password):
	client = smtplib.SMTP_SSL("127.0.0.1", 2465, "client.example.net", context=TLS)
	client.login(address, password)
	return client


def imap(address, password):
	client = imaplib.IMAP4_SSL("127.0.0.1", 2993, ssl_context=TLS)
	client.login(address, password)
	return client


def pop3(address, password):
	client = poplib.POP3_SSL("127.0.0.1", 2995, context=TLS)
	client.user(address)
	client.pass_(password)
	return client


def ok(answer):
	if answer[0] != "OK":
		raise Refused(repr(answer))
	return answer[1]


class Sink:
	"""The smarthost of the settings. got: [(sender, [recipient], message)]; while not accepting it greets with 421."""

	def __init__(self):
		self.got, self.accepting = [], True
		self.socket = socket.create_server(("127.0.0.1", 2526))
		self.socket.settimeout(None)
		threading.Thread(target=self.accept, daemon=True).start()

	def accept(self):
		while True:
			threading.Thread(target=self.serve, args=(self.socket.accept()[0],), daemon=True).start()

	def serve(self, peer):
		try:
			with peer, peer.makefile("rb") as lines:
				peer.sendall(b"220 sink.example.net\r\n" if self.accepting else b"421 later\r\n")
				for line in lines if self.accepting else ():
					verb, path = line[:4].upper(), line.partition(b"<")[2].partition(b">")[0].decode()
					if verb == b"MAIL":
						sender, recipients = path, []
					elif verb == b"RCPT":
						recipients.append(path)
					elif verb == b"DATA":
						peer.sendall(b"354 go\r\n")
						text = b""
						while (line := lines.readline()) not in (b".\r\n", b""):
							text += line.removeprefix(b".")
						self.got.append((sender, recipients, text))
					peer.sendall({b"EHLO": b"250-sink.example.net\r\n250 8BITMIME\r\n",
								  b"QUIT": b"221 bye\r\n"}.get(verb, b"250 ok\r\n"))
		except OSError:
			pass
