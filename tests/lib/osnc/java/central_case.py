# SPDX-License-Identifier: GPL-2.0-or-later
"""Base class for tests of a broker with central control and a console."""
import hashlib
import http.client
import json
import os
import re
import subprocess
import urllib.parse
import urllib.request

from osnc.java import broker
from osnc.java.broker_case import BrokerCase, write
from osnc.ports import port_allocate

ALLOW_ALL = "policy dte;\ndomain all = code;\ntype world = file, socket, library, class, jvm;\nallow all world : *;\n"
SECURED = 'DVM_MANAGER="1"\nDVM_GATE="1"\n'  # in the release file of a JDK


def sha256(data):
	return hashlib.sha256(data).hexdigest()


class CentralCase(BrokerCase):
	SETTINGS = {}

	@classmethod
	def settings_write(cls, changes):
		home, ports = cls.broker.folder, cls.broker.ports
		while ports.setdefault("console", ports["http"]) in (ports["http"], ports["https"], ports["metrics"]):
			ports["console"] = port_allocate()
		super().settings_write({
			"hostname": "localhost", "central.path": f"{home}/central",
			"console.listen": f"127.0.0.1:{ports['console']}", "console.tls": False,
			"https.certificate": f"{home}/tls.pem", "https.key": f"{home}/tls.key", **cls.SETTINGS, **changes})

	@classmethod
	def setUpClass(cls):
		super().setUpClass()
		cls.central = f"{cls.broker.folder}/central"
		cls.url = f"http://127.0.0.1:{cls.broker.ports['http']}"
		cls.enroll()

	@classmethod
	def enroll(cls, *options):
		cls.site = write(f"{cls.tmp}/site.json", cls.dvmctl("broker", "enroll", *options))
		with open(cls.site, encoding="ascii") as file:
			cls.token = json.load(file)["token"]

	@classmethod
	def dvmctl(cls, *words, status=0, text=None):
		done = subprocess.run([f"{broker.BUILD}/dvmctl", *words, "--socket", f"{cls.broker.folder}/control"],
				      input=text, capture_output=True, text=True, timeout=120, check=False)
		if done.returncode != status:
			raise AssertionError(f"dvmctl {words}: exit status {done.returncode}: {done.stderr}")
		return done.stdout + done.stderr

	@classmethod
	def publish(cls, policy, *options):
		return int(cls.dvmctl("broker", "publish", "-", *options, text=policy).split()[1])

	def ask(self, verb):
		return self.broker.ask(verb)[1]

	def send(self, name, body=None, token=None):
		"""Starts a request of the clients' protocol; the result has getresponse()."""
		connection = http.client.HTTPConnection("127.0.0.1", self.broker.ports["http"], timeout=120)
		self.addCleanup(connection.close)
		data = body if body is None or isinstance(body, bytes) else json.dumps(body)
		headers = {"Authorization": f"Bearer {self.token if token is None else token}"}
		connection.request("GET" if body is None else "POST", f"/.dvm/{name}", data, headers)
		return connection

	def call(self, name, body=None, status=204, token=None):
		response = self.send(name, body, token).getresponse()
		data = response.read()
		self.assertEqual(status, response.status, data[:400])
		return data

	def command(self, *words, url=None, cache="cache"):
		return [f"{broker.BUILD}/dvm-run", "--broker", url or self.url, "--site", self.site,
			"--cache", os.path.join(self.tmp, cache), *words]

	def launch(self, *words, status=0, **options):
		done = subprocess.run(self.command(*words, **options), stdin=subprocess.DEVNULL, capture_output=True,
				      text=True, timeout=300, check=False)
		self.assertEqual(status, done.returncode, done.stdout + done.stderr)
		return done

	@classmethod
	def jdk_write(cls, name, script="", release=""):
		"""A secured JDK with a shell script in place of java. The broker finds a new name at its next reload."""
		os.chmod(write(f"{cls.central}/jdk/{name}/bin/java", f"#!/bin/bash\n{script}\n"), 0o755)
		write(f"{cls.central}/jdk/{name}/release", release + SECURED)

	def console(self, path):
		"""A page of the console, after a login"""
		opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())

		def visit(page, form=None):
			with opener.open(f"http://127.0.0.1:{self.broker.ports['console']}{page}", form) as response:
				return response.read().decode()

		form = {"token": re.search(r"name=token value='?(\w+)", visit("/login"))[1], "user": "ada",
			"password": self.dvmctl("broker", "password", "ada").strip()}
		visit("/login", urllib.parse.urlencode(form).encode())
		return visit(path)
