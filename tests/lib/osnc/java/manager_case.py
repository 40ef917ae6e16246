# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests that run the programs of tests/conform/manager, under JDK 17's SecurityManager and on secured JDKs."""
import contextlib
import glob
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from unittest import mock

from osnc import TOP
from osnc.java import jdks
from osnc.java.broker_case import read, write, zip_of
from osnc.java.gate_case import BIN, QUICK, Jvm

REFERENCE = next((home for home in jdks.installed() if jdks.release(home) == 17), "")
CONTROL = ("-cp", "host.jar:guest.jar:assistant.jar", "Control")
EVERYTHING = "{ permission java.security.AllPermission; };\n"


class ManagerCase(unittest.TestCase):
	maxDiff = None
	sources: tuple[str, ...] = ()
	classes: str

	@classmethod
	def setUpClass(cls) -> None:
		cls.classes = cls.enterClassContext(tempfile.TemporaryDirectory())
		subprocess.run([f"{REFERENCE or jdks.DEFAULT}/bin/javac", *(f"-J{flag}" for flag in QUICK), "-nowarn",
				"-Xlint:-removal", "-XDignore.symbol.file",
				"-d", cls.classes, *(f"{TOP}/tests/conform/manager/{name}.java" for name in cls.sources)], check=True)

	def directory(self, **jars: str) -> str:
		"""A new directory with a JAR of each name, which holds the classes that match its pattern."""
		top = os.path.realpath(self.enterContext(tempfile.TemporaryDirectory()))
		for name, pattern in jars.items():
			files = {os.path.basename(path): read(path) for path in glob.glob(f"{self.classes}/{pattern}.class")}
			write(f"{top}/{name}.jar", zip_of(files))
		return top

	def copy(self, pattern: str, directory: str) -> None:
		os.makedirs(directory, exist_ok=True)
		for path in glob.glob(f"{self.classes}/{pattern}.class"):
			shutil.copy(path, directory)

	@staticmethod
	def launcher(stock: str | None, policy: str, *options: str) -> list[str]:
		"""The start of a command line. None stands for JDK 17's SecurityManager."""
		if stock is None:
			return [f"{REFERENCE}/bin/java", "-Djava.security.manager", f"-Djava.security.policy={policy}", *QUICK]
		return [f"{BIN}/dvm-run", "--jdk", jdks.secured(stock), "--policy", policy, *options, "--", *QUICK]

	def execute(self, top: str, *command: str, status: int = 0, **variables: str) -> subprocess.CompletedProcess[str]:
		done = subprocess.run(command, cwd=top, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL,
				      timeout=600,
				      env={**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", **variables})
		self.assertEqual(status, done.returncode, done.stdout[-2000:] + done.stderr[-6000:])
		return done

	def verdicts(self, top: str, *command: str) -> dict[str, str]:
		"""Runs a program that prints lines "case TAB verdict"."""
		done = self.execute(top, *command)
		print(done.stderr[-20000:])
		return dict(line.split("\t", 1) for line in done.stdout.splitlines() if "\t" in line)

	def control(self) -> str:
		"""A directory for Control.java, which CONTROL starts."""
		top = self.directory(host="[CH]o*", guest="Guest*", assistant="Assistant")
		self.copy("Script", top)
		write(f"{top}/secret", "x")
		return top

	@contextlib.contextmanager
	def running(self, top: str, *command: str, **variables: str) -> Iterator[Jvm]:
		with open(f"{top}/log", "wb") as log:
			process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, cwd=top,
						   env={**os.environ, **variables})
		with process:
			try:
				yield Jvm(process, f"{top}/policy", f"{top}/log")
			except BaseException:
				process.terminate()
				print(read(f"{top}/log").decode())
				raise

	def start_display(self) -> None:
		"""Gives the rest of the test an X server."""
		command = ["Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-noreset"]
		server = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
		self.addCleanup(server.terminate)
		assert server.stdout
		self.enterContext(mock.patch.dict(os.environ, DISPLAY=":" + server.stdout.readline().strip()))

	@staticmethod
	def listed(name: str, paragraph: int | None = None) -> set[str]:
		"""Each "class#method" of a list in tests/conform/manager, or of one of its paragraphs."""
		text = read(f"{TOP}/tests/conform/manager/{name}").decode()
		if paragraph is not None:
			text = text.split("\n\n")[paragraph]
		words = re.findall(r"(\S+)#(\S+)", re.sub(r"(?m)^#.*", "", text))
		return {f"{owner}#{method}" for owner, methods in words for method in methods.split(",")}

	@staticmethod
	def differences(reference: dict[str, str], verdicts: dict[str, str]) -> dict[str, tuple[str, str | None]]:
		return {name: (verdict, verdicts.get(name)) for name, verdict in reference.items() if verdict != verdicts.get(name)}
