# SPDX-License-Identifier: GPL-2.0-or-later
"""An ACME authority (RFC 8555) that dates certificates by the test's clock, unlike Pebble. It validates nothing."""
import base64
import datetime
import http.server
import json
import os
import ssl
import subprocess
import threading

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

LIFETIME = datetime.timedelta(days=90)


def decode(text):
	return base64.urlsafe_b64decode(text + "==")


class Handler(http.server.BaseHTTPRequestHandler):
	def do_POST(self):
		request = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
		status, body = self.server.answer(self.path, json.loads(decode(request.get("payload", "")) or "{}"))
		self.send_response(status)
		self.send_header("Replay-Nonce", os.urandom(8).hex())
		self.send_header("Location", self.server.url + self.path)
		body = body if isinstance(body, bytes) else json.dumps(body).encode()
		self.send_header("Content-Length", len(body))
		self.end_headers()
		if self.command != "HEAD":
			self.wfile.write(body)

	do_GET = do_HEAD = do_POST

	def log_message(self, *arguments):
		pass


class Authority(http.server.ThreadingHTTPServer):
	"""issued has the certificates. While down is set, orders fail, and refusals counts them."""

	def __init__(self, directory, now):
		super().__init__(("127.0.0.1", 0), Handler)
		self.url, self.now = f"https://127.0.0.1:{self.server_port}", now
		self.issued, self.down, self.refusals = [], False, 0
		self.ca_file, key_file = (os.path.join(directory, name) for name in ("authority.pem", "authority.key"))
		subprocess.run([
			"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=years",
			"-days", "3650", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key_file, "-out", self.ca_file],
			check=True, capture_output=True)
		with open(key_file, "rb") as key, open(self.ca_file, "rb") as root:
			self.key, self.root = serialization.load_pem_private_key(key.read(), None), root.read()
		context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
		context.load_cert_chain(self.ca_file, key_file)
		self.socket = context.wrap_socket(self.socket, server_side=True)
		threading.Thread(target=self.serve_forever, daemon=True).start()

	def issue(self, request):
		start = datetime.datetime.fromtimestamp(self.now(), datetime.timezone.utc).replace(tzinfo=None)
		issuer = x509.load_pem_x509_certificate(self.root).subject
		builder = x509.CertificateBuilder(
			issuer, request.subject, request.public_key(), len(self.issued) + 1, start, start + LIFETIME, [*request.extensions])
		self.issued.append(builder.sign(self.key, hashes.SHA256()))

	def answer(self, path, payload):
		if path == "/dir":
			return 200, {name: f"{self.url}/{name}" for name in ("newNonce", "newAccount", "newOrder")}
		if path == "/newOrder" and self.down:
			self.refusals += 1
			return 503, {"type": "urn:ietf:params:acme:error:serverInternal", "detail": "closed", "status": 503}
		if path == "/newOrder":
			return 201, {**payload, "status": "ready", "authorizations": [], "finalize": f"{self.url}/finalize"}
		if path == "/finalize":
			self.issue(x509.load_der_x509_csr(decode(payload["csr"])))
			return 200, {"status": "valid", "certificate": f"{self.url}/certificate"}
		if path == "/certificate":
			return 200, self.issued[-1].public_bytes(serialization.Encoding.PEM) + self.root
		return 200, {"status": "valid"}
