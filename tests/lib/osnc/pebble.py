# SPDX-License-Identifier: GPL-2.0-or-later
"""Pebble, an ACME authority for tests, by default on loopback."""
import contextlib
import http.client
import http.server
import json
import os
import ssl
import subprocess
import threading

from osnc import Failure
from osnc.ports import port_allocate
from osnc.wait import wait_for


class Pebble:
	"""url is its directory. ca_file verifies that URL, and root_file the certificates that it issues.

	It looks names up at dns (ADDRESS:PORT) and sends challenges to http_port. lifetime is in seconds. prefix is a command
	that enters a network namespace. bindings has the keys of external accounts by ID, and makes them a requirement. Like a
	public authority, it refuses some nonces.
	"""

	def __init__(self, directory, dns, http_port=80, lifetime=None, prefix=(), bindings=None, host="127.0.0.1"):
		port, management = port_allocate(), port_allocate()
		base = os.path.join(directory, f"pebble-{port}")
		self.url, self.port, self.prefix, self.key_file = f"https://{host}:{port}/dir", port, prefix, f"{base}.key"
		self.ca_file, self.root_file, self.log = f"{base}-ca.pem", f"{base}-root.pem", f"{base}.log"
		subprocess.run([
			"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=pebble",
			"-addext", f"subjectAltName=IP:{host}", "-keyout", f"{base}.key", "-out", self.ca_file],
			check=True, capture_output=True)
		with open(f"{base}.json", "w", encoding="utf-8") as file:
			json.dump({"pebble": {
				"listenAddress": f"{host}:{port}", "managementListenAddress": f"{host}:{management}",
				"certificate": self.ca_file, "privateKey": f"{base}.key", "httpPort": http_port,
				"certificateValidityPeriod": lifetime or 90 * 86400,
				"externalAccountBindingRequired": bool(bindings), "externalAccountMACKeys": bindings}}, file)
		environment = {**os.environ, "PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0", "PEBBLE_WFE_NONCEREJECT": "10"}
		with open(self.log, "wb") as log:
			self.process = subprocess.Popen(
				[*prefix, "pebble", "-config", f"{base}.json", "-dnsserver", dns], env=environment, stdout=log, stderr=log)
		try:
			self.fetch(self.url, f"{base}.directory")
			self.fetch(f"https://{host}:{management}/roots/0", self.root_file)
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


class Front(http.server.ThreadingHTTPServer):
	"""Stands before Pebble, for the answers that it lacks.

	directory has further members of Pebble's. intercept(path, body) may return (status, fields, JSON) in its place.
	alter(path, JSON) sees each answer of Pebble's, and may return the same, or LOST to close the connection instead.
	"""
	LOST = None, {}, None

	class Handler(http.server.BaseHTTPRequestHandler):
		def do_POST(self):
			body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
			self.server.requests.append((self.path, body))
			if reply := self.server.intercept(self.path, body):
				status, fields, body = reply[0], reply[1], json.dumps(reply[2]).encode()
			else:
				status, fields, body = self.server.forward(self, body)
				if reply := self.server.alter(self.path, json.loads(body) if body.startswith(b"{") else {}):
					status, fields, body = reply[0], fields | reply[1], json.dumps(reply[2]).encode()
			if not status:
				return
			self.send_response(status)
			for field in {**fields, "Content-Length": len(body)}.items():
				self.send_header(*field)
			self.end_headers()
			self.wfile.write(body)

		do_GET = do_HEAD = do_POST

		def log_message(self, *arguments):
			pass

	def __init__(self, pebble):
		super().__init__(("127.0.0.1", port_allocate()), self.Handler)
		self.pebble, self.ca_file, self.root_file = pebble, pebble.ca_file, pebble.root_file
		self.origin = f"https://127.0.0.1:{self.server_port}"
		self.url, self.directory, self.requests, self.intercept = f"{self.origin}/dir", {}, [], lambda path, body: None
		self.authorizations, self.alter = set(), lambda path, document: None
		context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
		context.load_cert_chain(pebble.ca_file, pebble.key_file)
		self.socket = context.wrap_socket(self.socket, server_side=True)
		self.client = ssl.create_default_context(cafile=pebble.ca_file)
		threading.Thread(target=self.serve_forever, daemon=True).start()

	def order_is_fresh(self, order):
		"""Despite PEBBLE_AUTHZREUSE=0, one name in 100 gets its earlier authorization, and passes without a challenge."""
		is_fresh = self.authorizations.isdisjoint(order["authorizations"])
		self.authorizations.update(order["authorizations"])
		return is_fresh

	def forward(self, request, body):
		with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.pebble.port, context=self.client)) as back:
			back.request(request.command, request.path, body or None, dict(request.headers))
			reply = back.getresponse()
			body = reply.read()
		if request.path == "/dir":
			body = json.dumps(json.loads(body) | self.directory).encode()
		fields = {name: value for name, value in reply.getheaders() if name != "Transfer-Encoding"}
		if request.path == "/order-plz" and reply.status == 201 and not self.order_is_fresh(json.loads(body)):
			return 400, fields, b'{"type": "urn:ietf:params:acme:error:badNonce"}'  # the client orders again
		return reply.status, fields, body
