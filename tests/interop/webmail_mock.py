# SPDX-License-Identifier: GPL-2.0-or-later
"""Stands in for the webmail's web server, on the socket to which a node tunnels."""
import http.server
import os
import socketserver
import threading

BIG = 40 << 20


class Handler(http.server.BaseHTTPRequestHandler):
	protocol_version = "HTTP/1.1"

	def log_message(self, *arguments):
		pass

	def do_GET(self):
		body = self.rfile.read(int(self.headers.get("Content-Length", 0))) or b"mock"
		if self.path == "/crash":
			self.close_connection = True
			return
		if self.path == "/think":
			self.server.may_answer.wait()
		if self.path == "/big":
			body = bytes(BIG)
		self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

	do_POST = do_GET


class Server(socketserver.ThreadingUnixStreamServer):
	daemon_threads, block_on_close, request_queue_size = True, False, 128

	def __init__(self, directory):
		super().__init__(str(directory / "http"), Handler)
		self.may_answer = threading.Event()
		threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

	def handle_error(self, request, client_address):
		pass

	def server_close(self):
		self.shutdown()
		super().server_close()
		os.unlink(self.server_address)
