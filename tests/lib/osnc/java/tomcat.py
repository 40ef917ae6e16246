# SPDX-License-Identifier: GPL-2.0-or-later
"""An instance of Debian's Tomcat with its default configuration, on a free port of loopback."""
import contextlib
import http.client
import os
import shutil
import subprocess

from osnc.java.broker_case import read, write
from osnc.ports import port_allocate
from osnc.wait import wait_for

HOME = "/usr/share/tomcat10"


class Tomcat:
	def __init__(self, base):
		self.base, self.port = base, port_allocate()
		shutil.copytree(f"{HOME}/skel/conf", f"{base}/conf")
		for name in ("logs", "temp", "webapps", "work"):
			os.mkdir(f"{base}/{name}")
		settings = read(f"{base}/conf/server.xml").decode()
		write(f"{base}/conf/server.xml", settings.replace('port="8080"', f'address="127.0.0.1" port="{self.port}"'))

	def log(self):
		return read(f"{self.base}.log").decode(errors="replace")

	def has_started(self, process):
		if process.poll() is not None:
			raise AssertionError(f"Tomcat exited with status {process.returncode}: {self.log()[-4000:]}")
		return "Server startup in" in self.log()

	@contextlib.contextmanager
	def running(self, command, environment=None):
		"""Runs the command until the block ends."""
		with open(f"{self.base}.log", "wb") as log:
			process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.base,
						   env={**os.environ, **(environment or {})})
		try:
			wait_for("Tomcat to start", lambda: self.has_started(process), limit=600)
			yield
		finally:
			process.terminate()
			process.wait()

	def get(self, path):
		with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=300)) as connection:
			connection.request("GET", path)
			response = connection.getresponse()
			return response.status, response.read().decode()
