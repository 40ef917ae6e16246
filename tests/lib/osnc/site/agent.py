# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs shell commands in the router, over a link that only the supervisor's namespace has. It stands in for ssh.

usage: agent.py --serve   (in the router)
       agent.py COMMAND...
"""
import json
import os
import shlex
import socket
import subprocess
import sys
import tempfile
import threading

DEVICE, ADDRESS = b"eth2", ("10.64.0.2", 2222)
ROUTER_SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "router.sh")


def command_run(text, limit=None):
	"""Returns the status, the output and the error output. Raises OSError if the router is down or exceeds the limit."""
	with socket.create_connection(ADDRESS, 30) as connection:
		connection.settimeout(limit)
		connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
		for option, value in (socket.TCP_KEEPIDLE, 2), (socket.TCP_KEEPINTVL, 2), (socket.TCP_USER_TIMEOUT, 30000):
			connection.setsockopt(socket.IPPROTO_TCP, option, value)
		connection.sendall(json.dumps(text).encode() + b"\n")
		with connection.makefile() as file:
			answer = file.readline()
	if not answer:
		raise ConnectionResetError("the router closed the connection")
	return json.loads(answer)


def client_serve(connection):
	# Files, since a background process would keep a pipe open.
	with connection, connection.makefile() as file, tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as error:
		text = f". {shlex.quote(ROUTER_SCRIPT)}; set +eu +o pipefail\n{json.loads(file.readline())}"
		answer = [subprocess.run(["bash", "-c", text], stdout=out, stderr=error).returncode]
		for stream in out, error:
			stream.seek(0)
			answer.append(stream.read().decode(errors="replace"))
		connection.sendall(json.dumps(answer).encode() + b"\n")


def serve():
	with socket.create_server(ADDRESS) as listener:
		listener.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, DEVICE)
		print("ready", flush=True)
		while True:
			threading.Thread(target=client_serve, args=(listener.accept()[0],), daemon=True).start()


def command_relay(words):
	try:
		status, out, error = command_run(shlex.join(words))
	except OSError as failure:
		sys.exit(f"cannot reach the router: {failure}")
	sys.stdout.write(out)
	sys.stderr.write(error)
	sys.exit(status)


if __name__ == "__main__":
	if sys.argv[1:] == ["--serve"]:
		serve()
	command_relay(sys.argv[1:])
