# SPDX-License-Identifier: GPL-2.0-or-later
"""A site for the tests of the administrator's pages. Its DNS is empty and its smarthost is down."""
import contextlib
import tempfile

from osnc.console import console_enable
from osnc.dns import Names
from osnc.node import PASSWORD
from osnc.ports import port_allocate
from osnc.topology import Deployment

ADMIN = "admin@example.org"
MARKUP = "'\"><img src=x>"


@contextlib.contextmanager
def site_run():
	names = Names({})
	settings = {"queue.dns": [names.address], "queue.smarthost": f"127.0.0.1:{port_allocate()}"}
	with tempfile.TemporaryDirectory() as directory, Deployment(directory, settings) as site:
		for node in site.nodes:
			console_enable(node)
			node.settings["trace.path"] = f"{node.directory}/trace"
		site.names = names
		site.start()
		site.nodes[0].ask("domain.add", domain="example.org")
		staff_add(site.nodes[0], ADMIN, "administrator")
		yield site


def staff_add(node, address, role, *domains):
	node.ask("user.add", address=address, password=PASSWORD)
	if role:
		node.ask("role.set", address=address, role=role, domains=domains)


def post_hold(site, node, address, subject):
	"""Returns the id of a post that the list holds."""
	with node.smtp() as smtp:
		smtp.sendmail("guest@guest.example", [address],
			      f"From: guest@guest.example\r\nTo: {address}\r\nSubject: {subject}\r\n\r\n{subject}\r\n")
	return site.wait("a held post", lambda: [post["id"] for post in node.ask("list.held.list", address=address)["held"]
						 if post["subject"] == subject])[0]


def mail_queue(site, node, domain, count):
	"""Returns the numbers of the entries, once their first attempt has failed."""
	def deferred():
		entries = node.ask("queue.list", domain=domain)["entries"]
		settled = any(entry.get("tries") for entry in entries) and not any(entry.get("under_way") for entry in entries)
		return len(entries) == count and settled and [entry["entry"] for entry in entries]

	with node.smtp("submission") as smtp:
		smtp.login(ADMIN, PASSWORD)
		smtp.sendmail(ADMIN, [f"office{n}@{domain}" for n in range(count)],
			      f"From: {ADMIN}\r\nSubject: {MARKUP}\r\n\r\ntext\r\n")
	return site.wait("deferred mail", deferred)


def mail_delete(site, node, address, *subjects):
	for subject in subjects or ["test"]:
		node.send(address, f"From: Guest <guest@guest.example>\r\nSubject: {subject}\r\n\r\ntext\r\n".encode())
	site.wait("the messages", lambda: len(node.messages(address)) >= max(len(subjects), 1))
	with node.imap(address) as imap:
		imap.select()
		imap.store("1:*", "+FLAGS", "\\Deleted")
		imap.expunge()
