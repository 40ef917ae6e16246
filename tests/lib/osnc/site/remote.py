# SPDX-License-Identifier: GPL-2.0-or-later
"""The IPv4-only mail server of remote.example. usage: python3 -m osnc.site.remote DIRECTORY"""
import os
import sys
import threading
import time

from osnc.sink import Remote
from osnc.site import plan

session = threading.local()


class Spool:
	"""Takes the place of Remote.messages, with a file for each message."""

	def append(self, message):
		sender, recipients, text, _ = message
		fields = [f"Return-Path: <{sender}>", *(f"Delivered-To: {to}" for to in recipients), f"X-Peer: {session.peer}", ""]
		path = f"{sys.argv[1]}/{time.time_ns()}-{threading.get_native_id()}"
		with open(path, "wb") as file:
			file.write("\r\n".join(fields).encode() + text)
		os.rename(path, f"{path}.eml")
		print(f"{session.peer}: {len(text)} bytes from <{sender}> to {', '.join(recipients)}", flush=True)


class Server(Remote):
	def talk(self, client):
		session.peer = client.getpeername()[0]
		self.messages = Spool()
		self.commands.clear()
		super().talk(client)


if __name__ == "__main__":
	Server(plan.REMOTE, plan.PORTS["smtp"]).acceptor.join()
