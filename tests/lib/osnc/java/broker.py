# SPDX-License-Identifier: GPL-2.0-or-later
"""A broker that a test starts, and raw requests to it."""
import http.client
import json
import os
import re
import signal
import subprocess

from osnc import BIN as BUILD, Failure
from osnc.ports import ports_allocate
from osnc.wait import wait_for

CONFIG = """user = "";
hostname = "localhost";
serve.mode = "rewrite";
log_level = "debug";
http = {{ listen = [ "127.0.0.1:{http}" ]; }};
https = {{ listen = [ "127.0.0.1:{https}" ]; certificate = "{folder}/tls/c.pem"; key = "{folder}/tls/k.pem"; }};
upstream = {{ from = "{upstream}"; {more_upstream} }};
verify = {{ image = ""; }};
signing = {{ certificate = "{folder}/signing/c.pem"; key = "{folder}/signing/k.pem"; }};
cache = {{ path = "{folder}/cache"; }};
control = {{ path = "{folder}/control"; }};
metrics = {{ listen = "127.0.0.1:{metrics}"; }};
{more}
"""


class Broker:
	"""One in rewrite mode, in a folder of its own; what it says goes to the file log there."""

	def __init__(self, folder, upstream, more_upstream="", more=""):
		os.makedirs(folder, exist_ok=True)
		self.folder = folder
		self.ports = ports_allocate(("http", "https", "metrics"))
		self.process = None
		self.options = []
		self.configure(upstream, more_upstream, more)

	def configure(self, upstream, more_upstream="", more=""):
		with open(os.path.join(self.folder, "conf"), "w", encoding="ascii") as file:
			file.write(CONFIG.format(folder=self.folder, upstream=upstream, more_upstream=more_upstream, more=more, **self.ports))

	def set(self, assignment):
		"""Over the file, at the next start"""
		self.options += ["--set", assignment]

	def start(self):
		with open(os.path.join(self.folder, "log"), "ab") as log:
			self.process = subprocess.Popen([os.path.join(BUILD, "jvm-broker"), "--config", os.path.join(self.folder, "conf"), *self.options],
							stdin=subprocess.DEVNULL, stdout=log, stderr=log)
		wait_for("the broker to start", self.is_ready, interval=0.02)
		return self

	def is_ready(self):
		if self.process.poll() is not None:
			raise Failure(f"the broker ended: {self.log()[-2000:]}")
		# It listens before it is ready, and responds only then.
		connection = http.client.HTTPConnection("127.0.0.1", self.ports["metrics"], timeout=60)
		try:
			connection.request("GET", "/health")
			connection.getresponse().read()
		except OSError:
			return False
		finally:
			connection.close()
		return True

	def reload(self, expected="settings reloaded"):
		"""Sends SIGHUP; the log must then report the expected outcome."""
		def outcomes():
			return re.findall("settings reloaded|reload refused", self.log())

		before = len(outcomes())
		self.process.send_signal(signal.SIGHUP)
		outcome = wait_for("the broker to reload", lambda: outcomes()[before:], interval=0.02)[0]
		if outcome != expected:
			raise Failure(f"{outcome}: {self.log()[-2000:]}")

	def stop(self, how=signal.SIGTERM):
		"""Its exit status"""
		self.process.send_signal(how)
		return self.process.wait(60)

	def log(self):
		with open(os.path.join(self.folder, "log"), encoding="utf-8", errors="replace") as file:
			return file.read()

	def get(self, path, method="GET", headers=None):
		"""(status, body, headers); the path goes out as it stands."""
		connection = http.client.HTTPConnection("127.0.0.1", self.ports["http"], timeout=120)
		try:
			connection.putrequest(method, path, skip_accept_encoding=True)
			for name, value in (headers or {}).items():
				connection.putheader(name, value)
			connection.endheaders()
			answer = connection.getresponse()
			return answer.status, answer.read(), dict(answer.getheaders())
		finally:
			connection.close()

	def ask(self, *words):
		"""dvmctl broker ...: (exit status, answer)"""
		done = subprocess.run([os.path.join(BUILD, "dvmctl"), "broker", *words, "--json", "--socket", os.path.join(self.folder, "control")],
				      capture_output=True, text=True, timeout=120, check=False)
		return done.returncode, json.loads(done.stdout)

	def metric(self, name):
		connection = http.client.HTTPConnection("127.0.0.1", self.ports["metrics"], timeout=30)
		connection.request("GET", "/metrics")
		text = connection.getresponse().read().decode()
		connection.close()
		return next((float(line.split()[-1]) for line in text.split("\n") if line.startswith(name + " ")), None)
