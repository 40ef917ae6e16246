# SPDX-License-Identifier: GPL-2.0-or-later
"""OpenLDAP's server with the organisation of tools/lib/lab/slapd, whose header lists the entries."""
import os
import signal
import subprocess

from osnc import TOP, require
from osnc.node import DOMAIN, PASSWORD
from osnc.ports import port_listens, ports_allocate
from osnc.wait import LIMIT, wait_for

SCRIPT = os.path.join(TOP, "tools/lib/lab/slapd")


def domain_base(domain):
	return ",".join(f"dc={label}" for label in domain.split("."))


def person_format(uid, domain=DOMAIN, addresses=None, password=PASSWORD):
	"""Returns the LDIF of a person, whose address is UID@DOMAIN unless others are given."""
	mail = "".join(f"mail: {address}\n" for address in addresses or [f"{uid}@{domain}"])
	return (f"dn: uid={uid},ou=people,{domain_base(domain)}\nobjectClass: inetOrgPerson\n"
		f"uid: {uid}\ncn: {uid}\nsn: {uid}\nuserPassword: {password}\n{mail}\n")


def group_format(name, uids, domain=DOMAIN):
	base = domain_base(domain)
	members = "".join(f"member: uid={uid},ou=people,{base}\n" for uid in uids)
	return (f"dn: cn={name},ou=groups,{base}\nobjectClass: groupOfNames\nobjectClass: extensibleObject\n"
		f"cn: {name}\nmail: {name}@{domain}\n{members}\n")


class Slapd:
	"""Runs inside a with statement. ldif holds further entries.

	A server with an original, which must be idle, starts as its copy: with the same CA, entries and entryUUIDs.
	"""

	def __init__(self, directory, domain=DOMAIN, ldif="", original=None):
		self.directory, self.domain, self.base = str(directory), domain, domain_base(domain)
		self.ca, self.log = (os.path.join(directory, leaf) for leaf in ("ca.pem", "log"))
		self.reader = f"cn=porcupine,{self.base}"
		self.ports = ports_allocate(("ldap", "ldaps"))
		self.url, self.starttls_url = (f"{scheme}://127.0.0.1:{self.ports[scheme]}" for scheme in ("ldaps", "ldap"))
		self.process, self.environment = None, {}
		subprocess.run([SCRIPT, "create", directory, domain, "-"], input=ldif, text=True, check=True)
		if original:
			for leaf in ("ca.pem", "certificate.pem", "key.pem", "data/data.mdb"):
				# Unlike shutil, cp keeps the database sparse.
				subprocess.run(["cp", *(os.path.join(top, leaf) for top in (original.directory, directory))], check=True)

	def __enter__(self):
		self.start()
		return self

	def __exit__(self, kind, error, trace):
		self.kill()

	def listens(self):
		require(self.process.poll() is None, f"slapd exited:\n{self.logged()}")
		return all(map(port_listens, self.ports.values()))

	def start(self):
		with open(self.log, "ab") as log:
			self.process = subprocess.Popen([SCRIPT, "run", self.directory, *map(str, self.ports.values())],
							stdin=subprocess.DEVNULL, stdout=log, stderr=log,
							env={**os.environ, **self.environment})
		wait_for("slapd to start", self.listens, interval=0.01)

	def kill(self):
		if self.process:
			self.process.kill()
			self.process.wait()
		self.process = None

	def pause(self):
		"""The kernel still accepts connections, which get no answer."""
		self.process.send_signal(signal.SIGSTOP)

	def resume(self):
		self.process.send_signal(signal.SIGCONT)

	def logged(self):
		"""Has a line for each connection, bind and search, with its filter."""
		with open(self.log, encoding="utf-8", errors="replace") as file:
			return file.read()

	def client_run(self, program, *words, stdin=""):
		"""Runs a program of ldap-utils as the administrator, and returns its output."""
		done = subprocess.run([program, "-x", "-H", self.url, "-D", f"cn=admin,{self.base}", "-w", PASSWORD, *words],
				      env={**os.environ, "LDAPTLS_CACERT": self.ca}, input=stdin, capture_output=True,
				      text=True, timeout=5 * LIMIT)
		require(not done.returncode, f"{program}: {done.stderr}")
		return done.stdout

	def modify(self, ldif):
		"""A record without a changetype is added."""
		self.client_run("ldapmodify", "-a", stdin=ldif)

	def person_dn(self, uid):
		return f"uid={uid},ou=people,{self.base}"

	def group_dn(self, name):
		return f"cn={name},ou=groups,{self.base}"

	def replace(self, dn, attribute, *values):
		"""Without values, removes the attribute."""
		lines = "".join(f"{attribute}: {value}\n" for value in values)
		self.modify(f"dn: {dn}\nchangetype: modify\nreplace: {attribute}\n{lines}")

	def delete(self, *dns):
		self.client_run("ldapdelete", *dns)
