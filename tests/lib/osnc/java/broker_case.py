# SPDX-License-Identifier: GPL-2.0-or-later
"""Base class for tests that share one broker and reconfigure it by reloading."""
import io
import os
import shutil
import tempfile
import unittest
import zipfile

from osnc.java import broker
from osnc.node import settings_format
from osnc.template import template_locked, templates_are_usable


def zip_of(entries, method=zipfile.ZIP_DEFLATED):
	out = io.BytesIO()
	with zipfile.ZipFile(out, "w", method) as archive:
		for name, data in entries.items():
			archive.writestr(name, data)
	return out.getvalue()


def entries_of(data):
	with zipfile.ZipFile(io.BytesIO(data)) as archive:
		return {name: archive.read(name) for name in archive.namelist()}


def write(path, data):
	os.makedirs(os.path.dirname(path), exist_ok=True)
	with open(path, "wb") as file:
		file.write(data.encode() if isinstance(data, str) else data)
	return path


def read(path):
	with open(path, "rb") as file:
		return file.read()


def signing_key_create(directory):
	with tempfile.TemporaryDirectory() as work:
		broker.Broker(f"{work}/broker", work).start().stop()
		shutil.copytree(f"{work}/broker/signing", directory, dirs_exist_ok=True)


def signing_key_copy(home):
	"""A broker takes over a second to generate its own."""
	with template_locked("signing-key", [f"{broker.BUILD}/jvm-broker"], signing_key_create) as directory:
		for name in "c.pem", "k.pem":
			shutil.copy(directory / name, home)


class BrokerCase(unittest.TestCase):
	MODE = None  # the default

	@classmethod
	def setUpClass(cls):
		temporary = tempfile.TemporaryDirectory()
		cls.addClassCleanup(temporary.cleanup)
		cls.tmp = temporary.name
		cls.jars = f"{cls.tmp}/jars"
		os.makedirs(cls.jars)
		cls.broker = broker.Broker(f"{cls.tmp}/broker", cls.jars)
		if templates_are_usable():
			signing_key_copy(cls.broker.folder)
		cls.settings_write({})
		cls.addClassCleanup(lambda: cls.broker.process and cls.broker.process.kill())
		cls.broker.start()

	@classmethod
	def tearDownClass(cls):
		status = cls.broker.stop()
		if status or "Sanitizer" in cls.broker.log():
			raise AssertionError(f"exit status {status}: {cls.broker.log()[-6000:]}")

	@classmethod
	def settings_write(cls, changes):
		home, ports = cls.broker.folder, cls.broker.ports
		settings = {
			"serve.mode": cls.MODE,
			"user": "", "http.listen": [f"127.0.0.1:{ports['http']}"], "https.listen": [],
			"metrics.listen": f"127.0.0.1:{ports['metrics']}", "control.path": f"{home}/control",
			"cache.path": f"{home}/cache", "signing.certificate": f"{home}/c.pem", "signing.key": f"{home}/k.pem",
			"upstream.from": cls.jars, "verify.image": "", **changes}
		write(f"{home}/conf", settings_format(settings))

	def configure(self, changes):
		self.settings_write(changes)
		self.broker.reload()

	def get(self, path, status=200, headers=None):
		got, body, self.headers = self.broker.get(path, headers=headers)
		self.assertEqual(status, got, f"{path}: {body[:400]!r}")
		return body
