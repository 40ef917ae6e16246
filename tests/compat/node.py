# SPDX-License-Identifier: GPL-2.0-or-later
"""A porcupined with a release's settings file, in a network namespace that has only loopback, and its clients."""
import glob
import imaplib
import json
import os
import poplib
import smtplib
import socket
import ssl
import subprocess
import sys
import time

from answers import FIXTURES
from osnc.node import Daemon, Refused
from osnc.sink import Remote

TLS = ssl._create_unverified_context()
socket.setdefaulttimeout(120)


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


def clock_at(seconds):
	"""The environment of a process whose clock starts at this Unix time. The "fix" would make timed waits spin."""
	return {"LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME_DONT_FAKE_MONOTONIC": "1",
		"FAKETIME_FORCE_MONOTONIC_FIX": "0", "FAKETIME": f"{seconds - int(time.time()):+}"}


class Node(Daemon):
	"""Runs in the directory that the settings' paths are relative to; leaving a `with` kills it."""

	def __init__(self, directory, *settings, config=FIXTURES + "/0.1.0/porcupined.conf", environment=None):
		super().__init__(directory, os.path.basename(directory))
		self.config, self.environment = config, environment or {}
		self.arguments = ["--set=" + setting for setting in settings]
		os.makedirs(directory, exist_ok=True)
		self.start(cwd=directory)

	def __enter__(self):
		return self

	def __exit__(self, *_):
		self.kill()

	def json(self, *words, stdin=""):
		return json.loads(self.ctl("--json", *words, stdin=stdin).stdout)

	def token_verify(self, token):
		"""Leaves out the time of this use."""
		return {key: value for key, value in self.ask("api_token.verify", token=token).items() if key != "last_used"}

	def add(self, address, password, *options):
		self.ctl("user", "add", "--password-file=-", *options, address, stdin=password + "\n")


def smtp(host="127.0.0.1"):
	return smtplib.SMTP(host, 2525, "client.example.net")


def submission(address, password, host="127.0.0.1"):
	client = smtplib.SMTP_SSL(host, 2465, "client.example.net", context=TLS)
	client.login(address, password)
	return client


def imap(address, password, host="127.0.0.1"):
	client = imaplib.IMAP4_SSL(host, 2993, ssl_context=TLS)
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


def smarthost_start():
	"""The smarthost of the settings."""
	return Remote("127.0.0.1", 2526)
