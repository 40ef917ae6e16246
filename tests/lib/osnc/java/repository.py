# SPDX-License-Identifier: GPL-2.0-or-later
"""An upstream repository on loopback, whose responses a test sets."""
import hashlib
import http.server
import threading
import urllib.parse


def checksum(kind, data):
	return hashlib.new(kind, data).hexdigest().encode()


def response(status, body=b"", *headers):
	head = [f"HTTP/1.1 {status} X", f"Content-Length: {len(body)}", "Connection: close", *headers, "", ""]
	return "\r\n".join(head).encode() + body


def versions_xml(*versions, updated="20260101000000"):
	"""The maven-metadata.xml of org.example:a."""
	items = "".join(f"<version>{version}</version>" for version in versions)
	return (f"<metadata><groupId>org.example</groupId><artifactId>a</artifactId><versioning><versions>{items}</versions>"
		f"<lastUpdated>{updated}</lastUpdated></versioning></metadata>").encode()


class Handler(http.server.BaseHTTPRequestHandler):
	def log_message(self, *words):
		pass

	def do_GET(self):
		self.server.requests.append((self.path, self.headers))
		answer = self.server.routes.get(urllib.parse.urlsplit(self.path).path, response(404))
		self.wfile.write(answer(self) if callable(answer) else answer)


class Repository(http.server.ThreadingHTTPServer):
	"""Serves raw responses. It also acts as a proxy that answers by itself."""
	request_queue_size = 256

	def __init__(self):
		super().__init__(("127.0.0.1", 0), Handler)
		self.routes, self.requests = {}, []
		self.address = f"127.0.0.1:{self.server_port}"
		self.url = f"http://{self.address}"
		threading.Thread(target=self.serve_forever, daemon=True).start()

	def publish(self, path, data):
		self.routes[path] = response(200, data)
		self.routes[f"{path}.sha1"] = response(200, checksum("sha1", data))

	def count(self, path):
		return sum(requested == path for requested, _ in self.requests)
