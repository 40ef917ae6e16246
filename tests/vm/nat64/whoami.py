#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Web servers on port 80 of the namespaces "server" (IPv4) and "client" (IPv6) that answer with the peer's address."""
import contextlib
import select
import socket

from osnc.vm.netns import opened

listeners = [opened("server", socket.AF_INET, socket.SOCK_STREAM, bind=("", 80)),
             opened("client", socket.AF_INET6, socket.SOCK_STREAM, bind=("::", 80))]
for listener in listeners:
	listener.listen()
print("ready", flush=True)
while True:
	for listener in select.select(listeners, [], [])[0]:
		connection, peer = listener.accept()
		with connection, contextlib.suppress(OSError):
			connection.settimeout(20)
			connection.recv(4096)
			connection.sendall(f"HTTP/1.0 200 OK\r\n\r\n{peer[0]}".encode())
