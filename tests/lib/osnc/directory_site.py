# SPDX-License-Identifier: GPL-2.0-or-later
"""The base of tests whose accounts come from OpenLDAP's server."""
import imaplib
import os
import smtplib
import tempfile
import unittest

from osnc.node import DOMAIN, PASSWORD
from osnc.slapd import Slapd, person_format
from osnc.topology import Deployment

SETTINGS = {"queue.smarthost": "127.0.0.1:1", "auth.default_domain": DOMAIN, "directory.interval": 0,
	    "directory.timeout": "60s", "limits.guesses_per_client": 5, "imap.acl": True}


def at(name):
	return f"{name}@{DOMAIN}"


class Site(unittest.TestCase):
	"""The cases share a site and a directory, and each has people of its own."""
	ldif = ""
	extra = {}

	@classmethod
	def setUpClass(cls):
		cls.top = cls.enterClassContext(tempfile.TemporaryDirectory())
		cls.slapd = cls.enterClassContext(Slapd(os.path.join(cls.top, "slapd"), ldif=cls.ldif))
		cls.cluster = cls.enterClassContext(Deployment(cls.top, SETTINGS | cls.extra))
		cls.admin, cls.other = cls.cluster.start().nodes[0], cls.cluster.nodes[-1]
		cls.admin.ask("domain.add", domain=DOMAIN)
		cls.settings = {"base": cls.slapd.base, "bind_dn": cls.slapd.reader, "bind_password": PASSWORD,
				"ca_file": cls.slapd.ca, "servers": cls.slapd.url}
		for name, value in cls.settings.items():
			cls.admin.ask("cluster.set", name=f"directory.{name}", value=value)
		cls.first = cls.admin.ask("directory.sync")
		cls.addClassCleanup(cls.cluster.stop)

	def set(self, **values):
		"""Until the end of the case."""
		for name, value in values.items():
			self.admin.ask("cluster.set", name=f"directory.{name}", value=value)
			if name in self.settings:
				self.addCleanup(self.admin.ask, "cluster.set", name=f"directory.{name}", value=self.settings[name])
			else:
				self.addCleanup(self.admin.ask, "cluster.unset", name=f"directory.{name}")

	def sync(self, **options):
		"""Returns (action, local part) of the changes; without options, after checking that a dry run agrees."""
		def rows(answer):
			self.assertTrue(answer["passed"], answer)
			return sorted((row["action"], row["address"].partition("@")[0]) for row in answer["changes"]
				      if row["action"] != "skip")

		planned = rows(self.other.ask("directory.sync", dry_run=True, **options))
		done = rows(self.admin.ask("directory.sync", **options))
		self.assertEqual([row for row in done if row[0] != "alias-change"],
				 [row for row in planned if row[0] != "alias-change"])
		self.assertEqual(rows(self.other.ask("directory.sync", dry_run=True)), [])
		return done

	def skipped(self, address):
		return "\n".join(row["why"] for row in self.admin.ask("directory.sync", dry_run=True)["changes"]
				 if (row["action"], row["address"]) == ("skip", address))

	def hire(self, *uids):
		"""A person's password is the uid."""
		self.slapd.modify("".join(person_format(uid, password=uid) for uid in uids))
		self.assertEqual(self.sync(), sorted(("create", uid) for uid in uids))

	def readdress(self, uid, *names):
		self.slapd.replace(self.slapd.person_dn(uid), "mail", *map(at, names))

	def users(self):
		return {row["address"]: row for row in self.admin.ask("user.list")["users"]}

	def targets(self, name):
		rows = [row for row in self.admin.ask("alias.list")["aliases"] if row["address"] == at(name)]
		return [target.partition("@")[0] for target in rows[0]["targets"]] if rows else None

	def login(self, name, password=PASSWORD, node=None):
		"""Returns OK or the response code."""
		with (node or self.other).imap() as session:
			try:
				return session.authenticate("PLAIN", lambda _: f"\0{name}\0{password}".encode())[0]
			except imaplib.IMAP4.error as error:
				return str(error).partition("[")[2].partition("]")[0] or str(error)

	def count(self, name):
		self.cluster.wait_handed_over()
		return self.users()[at(name)]["messages"]

	def refuses_mail(self, name):
		with self.assertRaisesRegex(smtplib.SMTPRecipientsRefused, "550"):
			self.other.send(at(name))
