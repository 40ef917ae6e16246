# SPDX-License-Identifier: GPL-2.0-or-later
"""Pebble, an ACME authority for tests, on loopback."""
import json
import os
import subprocess

from osnc import Failure
from osnc.ports import port_allocate
from osnc.wait import wait_for


class Pebble:
	"""url is its directory. ca_file verifies that URL, and root_file the certificates that it issues.

	It looks names up at dns (ADDRESS:PORT) and sends challenges to http_port. lifetime is in seconds. prefix is a command
	that enters a network namespace.
	"""

	def __init__(self, directory, dns, http_port=80, lifetime=None, prefix=()):
		port, management = port_allocate(), port_allocate()
		base = os.path.join(directory, f"pebble-{port}")
		self.url, self.prefix = f"https://127.0.0.1:{port}/dir", prefix
		self.ca_file, self.root_file, self.log = f"{base}-ca.pem", f"{base}-root.pem", f"{base}.log"
		subprocess.run([
			"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=pebble",
			"-addext", "subjectAltName=IP:127.0.0.1", "-keyout", f"{base}.key", "-out", self.ca_file],
			check=True, capture_output=True)
		with open(f"{base}.json", "w", encoding="utf-8") as file:
			json.dump({"pebble": {
				"listenAddress": f"127.0.0.1:{port}", "managementListenAddress": f"127.0.0.1:{management}",
				"certificate": self.ca_file, "privateKey": f"{base}.key", "httpPort": http_port,
				"certificateValidityPeriod": lifetime or 90 * 86400}}, file)
		environment = {**os.environ, "PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0", "PEBBLE_WFE_NONCEREJECT": "0"}
		with open(self.log, "wb") as log:
			self.process = subprocess.Popen(
				[*prefix, "pebble", "-config", f"{base}.json", "-dnsserver", dns], env=environment, stdout=log, stderr=log)
		try:
			self.fetch(self.url, f"{base}.directory")
			self.fetch(f"https://127.0.0.1:{management}/roots/0", self.root_file)
		except BaseException:
			self.close()
			raise

	def fetch(self, url, path):
		def fetched():
			if self.process.poll() is not None:
				raise Failure(f"Pebble has exited: {self.logged()}")
			return not subprocess.call(
				[*self.prefix, "curl", "-sf", "--noproxy", "*", "--cacert", self.ca_file, "-o", path, url])
		wait_for("Pebble", fetched, interval=0.3)

	def logged(self):
		with open(self.log, encoding="utf-8") as log:
			return log.read()

	def close(self):
		self.process.kill()
		self.process.wait()
