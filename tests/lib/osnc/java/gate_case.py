# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests that send commands to tests/conform/gate/Commands.java on a secured JDK."""
import contextlib
import os
import signal
import subprocess
import tempfile
import unittest

from osnc.java import jdks
from osnc.java.broker_case import read, write, zip_of
from osnc.wait import wait_for

BIN = f"{jdks.BUILD}/default/bin"
QUICK = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
DOMAINS = 'policy dte; domain host = code jar="*/host.jar"; domain plugin = code jar="*/plugin.jar";\n'


class Jvm:
	def __init__(self, process, policy, log):
		self.process, self.policy, self.log = process, policy, log

	def ask(self, *words):
		print(*words, sep="\t", file=self.process.stdin, flush=True)
		return self.process.stdout.readline().strip()

	def verdicts(self, *commands):
		return [self.ask(*command).split(":")[0] for command in commands]

	def errors(self):
		return read(self.log).decode()

	def reload(self, text):
		"""Returns when dvm-run has handled the file; the JVM may take 100 ms more."""
		before = self.errors()
		write(self.policy, text)
		self.process.send_signal(signal.SIGHUP)
		wait_for("the reload", lambda: any(word in self.errors()[len(before):] for word in ("reloaded", "stays active")))


class GateCase(unittest.TestCase):
	maxDiff = None

	@classmethod
	def setUpClass(cls):
		cls.jdks = [jdks.secured(stock) for stock in jdks.stock()]
		cls.top = os.path.realpath(cls.enterClassContext(tempfile.TemporaryDirectory()))
		subprocess.run(["javac", *(f"-J{flag}" for flag in QUICK), "--release", "17", "-d", f"{cls.top}/classes",
				"tests/conform/gate/Commands.java", "tests/conform/gate/Plugin.java"], check=True)
		for jar, prefix in (("host", "Commands"), ("plugin", "Plugin")):
			write(f"{cls.top}/{jar}.jar", zip_of({name: read(f"{cls.top}/classes/{name}")
							      for name in os.listdir(f"{cls.top}/classes") if name.startswith(prefix)}))
		cls.program = [*QUICK, "-cp", f"{cls.top}/host.jar:{cls.top}/plugin.jar", "Commands"]

	def setUp(self):
		self.tmp = os.path.realpath(self.enterContext(tempfile.TemporaryDirectory()))

	def command(self, jdk, policy, *options):
		return [f"{BIN}/dvm-run", "--jdk", jdk, "--policy", write(f"{self.tmp}/policy", policy), *options, "--",
			*self.program]

	@contextlib.contextmanager
	def jvm(self, jdk, policy, *options):
		with open(f"{self.tmp}/log", "wb") as log:
			process = subprocess.Popen(self.command(jdk, policy, *options), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
						   stderr=log, text=True, cwd=self.tmp)
		jvm = Jvm(process, f"{self.tmp}/policy", f"{self.tmp}/log")
		with process:
			try:
				yield jvm
			except BaseException:
				process.terminate()
				print(jvm.errors())
				raise
